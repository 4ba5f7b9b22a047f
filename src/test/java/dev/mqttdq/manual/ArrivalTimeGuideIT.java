package dev.mqttdq.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.NodeRedAndInfluxDb;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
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

    private static final int READINGS = 20_000;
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
            receiver.start(PAGE.blocks("json")
                    .get(0)
                    .replaceAll("cloud.example.com|localhost", "127.0.0.1")
                    .replace("\"1883\"", "\"" + cloud.port() + "\"")
                    .replace("\"8086\"", "\"" + receiver.databasePort() + "\""));
            ServiceProcess.Builder site = ServiceProcess.builder("arrival-time", directory.resolve("data"))
                    .packaged()
                    .config(PAGE.blocks("hocon")
                            .get(0)
                            .replace("localhost:1883", local.address())
                            .replace("cloud.example.com:1883", cloud.address()));

            try (ServiceProcess service = site.start().awaitReady()) {
                service.status().awaitOk("up");
                // The broker loses Node-RED's session, and Node-RED reconnects only every 15 s.
                cloud.kill();
                publishUpTo(READINGS / 2, sensors, service);
                service.kill();
            }
            IntStream.range(0, WHILE_KILLED).forEach(index -> publish(sensors, 0));
            sensors.awaitAcknowledged();
            try (ServiceProcess service = site.start().awaitReady()) {
                service.status().await("up", stats -> stats.enqueue() >= published);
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
