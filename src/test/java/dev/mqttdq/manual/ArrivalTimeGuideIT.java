package dev.mqttdq.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.NodeRedAndInfluxDb;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The bridge and the Node-RED flow of the page on arrival times, behind a mosquitto with its default limits. */
@Tag("system")
@RequiresPrograms({"mosquitto", "node", "influxd"})
class ArrivalTimeGuideIT {

    private static final ManualPage PAGE = ManualPage.read(Path.of("docs/bridges/arrival-time.md"));

    private static final int READINGS = 2_000;
    private static final int OLD_READINGS = 20_000;
    private static final int SENSORS = 20;
    private static final int ROUND = 100;

    /** One sensor publishes these while the service is down. They fit into the local broker's default queue. */
    private static final int WHILE_KILLED = 900;

    /** A reading is published after {@code from}, and stored before {@code to}. */
    private record Period(long from, long to) {}

    /** For each reading that arrived while the service ran. */
    private final Map<Integer, Period> periods = new HashMap<>();

    private int published;

    @Test
    @Timeout(900)
    void anOutageWithKillsReachesTheDatabaseWithTheRightTimes(@TempDir Path directory) throws Exception {
        try (NodeRedAndInfluxDb receiver =
                        new NodeRedAndInfluxDb(Files.createDirectory(directory.resolve("receiver")));
                Mosquitto local = Mosquitto.started();
                Mosquitto cloud = Mosquitto.started();
                Publisher sensors = Publisher.to(local)) {
            startFlow(receiver, cloud.port());
            ServiceProcess.Builder site = ServiceProcess.builder("arrival-time", directory.resolve("data"))
                    .packaged()
                    .config(PAGE.blocks("hocon")
                            .get(0)
                            .replace("localhost:1883", local.address())
                            .replace("cloud.example.com:1883", cloud.address()));

            try (ServiceProcess service = site.start().awaitReady()) {
                service.status().awaitOk("up");
                publishUpTo(ROUND, sensors, service);
                await().until(() -> firstTimes(receiver).size() == ROUND);
                // The broker loses Node-RED's session, and Node-RED reconnects only every 15 s.
                cloud.kill();
                publishUpTo(READINGS / 2, sensors, service);
                service.kill();
            }
            IntStream.range(0, WHILE_KILLED).forEach(index -> publish(sensors, 0));
            sensors.awaitAcknowledged();
            try (ServiceProcess service = site.start().awaitReady()) {
                service.status().await("up", stats -> stats.enqueue() >= published - ROUND);
                publishUpTo(READINGS, sensors, service);
                cloud.start();
                await().atMost(Duration.ofMinutes(5))
                        .until(() -> service.bridge("up").path("publish").asInt() > READINGS / 4);
                service.kill();
            }

            try (ServiceProcess service = site.start().awaitReady()) {
                await().atMost(Duration.ofMinutes(5))
                        .pollInterval(Duration.ofSeconds(1))
                        .until(() -> service.status().bridge("up").queued() == 0);
                await().pollInterval(Duration.ofSeconds(1))
                        .untilAsserted(() -> assertThat(firstTimes(receiver).size())
                                .as(receiver.flowLog())
                                .isEqualTo(READINGS));
            }
            Map<Integer, Long> times = firstTimes(receiver);
            assertThat(periods).hasSize(READINGS - WHILE_KILLED);
            periods.forEach((reading, period) ->
                    assertThat(times.get(reading)).as("reading %d", reading).isBetween(period.from, period.to + 1_000));
        }
    }

    @Test
    @Timeout(900)
    void withTheShortestFileAnOldBacklogReachesASubscriberThatReturnsLate(@TempDir Path directory) throws Exception {
        try (NodeRedAndInfluxDb receiver =
                        new NodeRedAndInfluxDb(Files.createDirectory(directory.resolve("receiver")));
                Mosquitto local = Mosquitto.started();
                Mosquitto cloud = Mosquitto.started();
                TcpProxy toCloud = TcpProxy.to(cloud);
                Publisher sensors = Publisher.to(local)) {
            startFlow(receiver, toCloud.port());
            Path data = directory.resolve("data");
            ServiceProcess.Builder site = ServiceProcess.builder("shortest-file", data)
                    .packaged()
                    .property("mqtt-dq.local.server", local.address())
                    .config("""
                            remotes.cloud { server = "%s" }
                            bridges.up { remote = cloud, filter_topic = "sensors/#" }
                            """.formatted(cloud.address()));
            try (ServiceProcess service = site.start().awaitReady()) {
                service.status().awaitOk("up");
                publishStamped(ROUND, sensors, service);
                await().until(() -> firstTimes(receiver).size() == ROUND);
                toCloud.refuse();
                cloud.kill();
                publishStamped(OLD_READINGS, sensors, service);
                await().until(() -> Files.exists(data.resolve("bridge.subscribers/up.properties")));
                service.kill();
            }
            addDowntime(data, Duration.ofHours(33));
            cloud.start();

            try (ServiceProcess service = site.start().awaitReady()) {
                await().during(Duration.ofSeconds(15))
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> service.bridge("up").toString().contains("awaiting_subscriber"));
                assertThat(service.bridge("up").path("oldest_age_ms").asLong())
                        .isGreaterThan(Duration.ofHours(32).toMillis());
                toCloud.accept();

                await().atMost(Duration.ofMinutes(5))
                        .pollInterval(Duration.ofSeconds(1))
                        .until(() -> service.status().bridge("up").queued() == 0);
                await().pollInterval(Duration.ofSeconds(1))
                        .untilAsserted(() -> assertThat(firstTimes(receiver).size())
                                .as(receiver.flowLog())
                                .isEqualTo(published));
            }
        }
    }

    @Test
    @Timeout(900)
    void withLiveFirstTheChartIsCurrentAtOnceAndWholeAfterwards(@TempDir Path directory) throws Exception {
        try (NodeRedAndInfluxDb receiver =
                        new NodeRedAndInfluxDb(Files.createDirectory(directory.resolve("receiver")));
                Mosquitto local = Mosquitto.started();
                Mosquitto cloud = Mosquitto.started();
                TcpProxy link = TcpProxy.to(cloud);
                Publisher sensors = Publisher.to(local)) {
            startFlow(receiver, cloud.port());
            String settings = """
                    local.server = "%s"
                    remotes.cloud { server = "%s", max_reconnect_delay_s = 1 }
                    bridges.up { remote = cloud, filter_topic = "sensors/#", live_first = true, max_publish_rate = 100 }
                    """.formatted(local.address(), link.address());
            try (ServiceProcess service = ServiceProcess.builder("live-first", directory.resolve("data"))
                    .packaged()
                    .config(settings)
                    .start()
                    .awaitReady()) {
                service.status().awaitOk("up");
                publishStamped(ROUND, sensors, service);
                await().until(() -> firstTimes(receiver).size() == ROUND);
                link.refuse();
                publishStamped(2 * READINGS, sensors, service);
                link.accept();
                service.status().await("up", stats -> stats.publish() > 4 * ROUND);

                int newest = published;
                publishStamped(1, sensors, service);

                await().until(() -> firstTimes(receiver).containsKey(newest));
                // The burst is recent, so its last readings count as new too, and may have arrived already.
                assertThat(firstTimes(receiver))
                        .as("most of the backlog still waits")
                        .hasSizeLessThan(READINGS);
                await().atMost(Duration.ofMinutes(5))
                        .pollInterval(Duration.ofSeconds(1))
                        .until(() -> firstTimes(receiver).size() == published);
            }
        }
    }

    private static void startFlow(NodeRedAndInfluxDb receiver, int brokerPort) throws Exception {
        receiver.start(PAGE.blocks("json")
                .get(0)
                .replaceAll("cloud.example.com|localhost", "127.0.0.1")
                .replace("\"1883\"", "\"" + brokerPort + "\"")
                .replace("\"8086\"", "\"" + receiver.databasePort() + "\""));
    }

    /** The sensors write the time themselves. Each round fits into the local broker's default queue. */
    private void publishStamped(int count, Publisher sensors, ServiceProcess service) {
        for (int index = 1; index <= count; index++) {
            String payload = "{\"arrived_at\":%d,\"n\":%d}".formatted(1_700_000_000_000L + published, published);
            sensors.publish(
                    "sensors/" + published++ % SENSORS, payload.getBytes(UTF_8), 1, false, new MqttProperties());
            if (index % 500 == 0 || index == count) {
                service.status().await("up", stats -> stats.enqueue() >= published);
            }
        }
    }

    /** Advances the clock of message ages for the next start. */
    private static void addDowntime(Path data, Duration downtime) throws IOException {
        Path clock = data.resolve("clock.properties");
        String state = Files.readString(clock);
        assertThat(state).contains("offset=0");
        // With the offset alone, the last run would seem to predate the build, and its clock would count as wrong.
        String later = Pattern.compile("(?m)^(offset|reached)=(\\d+)")
                .matcher(state)
                .replaceAll(time -> time.group(1) + "=" + (Long.parseLong(time.group(2)) + downtime.toMillis()));
        Files.writeString(clock, later);
    }

    private void publishUpTo(int total, Publisher sensors, ServiceProcess service) {
        while (published < total) {
            long stored = service.status().bridge("up").enqueue();
            int first = published;
            long from = System.currentTimeMillis();
            IntStream.range(0, ROUND).forEach(index -> publish(sensors, index % SENSORS));
            service.status().await("up", stats -> stats.enqueue() >= stored + ROUND);
            Period period = new Period(from, System.currentTimeMillis());
            IntStream.range(first, published).forEach(reading -> periods.put(reading, period));
        }
    }

    private void publish(Publisher sensors, int sensor) {
        byte[] payload = ("{\"n\":" + published++ + ",\"t\":21.5}").getBytes(UTF_8);
        sensors.publish("sensors/" + sensor, payload, 1, false, new MqttProperties());
    }

    /** By reading. One that the local broker has redelivered after a kill has a second, later point. */
    private static Map<Integer, Long> firstTimes(NodeRedAndInfluxDb receiver) throws Exception {
        Map<Integer, Long> times = new HashMap<>();
        for (JsonNode row : receiver.query("SELECT n FROM readings")) {
            times.merge(row.get(1).intValue(), row.get(0).longValue(), Math::min);
        }
        return times;
    }
}
