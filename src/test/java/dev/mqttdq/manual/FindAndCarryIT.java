package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.UserShell;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Follows the recipe for carrying a backlog from a site without a link to a second service. */
@RequiresPrograms({"bash", "mosquitto"})
@Tag("slow")
class FindAndCarryIT {

    private static final ManualPage PAGE = ManualPage.read(Path.of("docs/operations/find-and-carry.md"));
    private static final ManualPage RECIPE = PAGE.section("Carry a backlog to another machine");
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final int READINGS = 3_000;

    /** Gives the file several parts. */
    private static final String PADDING = "x".repeat(1_000);

    private final Mosquitto local = Mosquitto.started();
    private final Mosquitto cloud = Mosquitto.started();
    private final TcpProxy link = TcpProxy.to(cloud);
    private final Publisher device = Publisher.to(local);
    private final AtomicInteger readings = new AtomicInteger();

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        device.close();
        link.close();
        cloud.close();
        local.close();
    }

    @Test
    void everyReadingArrivesWithItsTime() throws Exception {
        try (Subscriber receiver = Subscriber.to(cloud, "ship-7/devices/#");
                Subscriber commands = Subscriber.to(local, "commands/#");
                ServiceProcess site = startSite()) {
            publishReading();
            receiver.awaitSize(1);
            link.refuse();
            link.cut();
            site.status().await("to-cloud", bridge -> bridge.status().equals("disconnected"));
            while (readings.get() < READINGS) {
                publishReading();
            }
            site.status().await("to-cloud", bridge -> bridge.enqueue() == READINGS);
            Publisher.publishAll(cloud, 1, 1, "commands/valve");
            assertThat(run(site, PAGE.blocks("sh").get(0)))
                    .startsWith("TIME ")
                    .containsPattern("(?s)devices/7/temp +delivered +20.*devices/7/temp +waiting +- +\\{\"temp\":");

            Map<Integer, Instant> exported = exportWhileReceiving(site);
            try (Publisher newer = Publisher.to(cloud)) {
                newer.publish("ship-7/devices/7/temp", bytes("{\"temp\":-1}"), 1, true, new MqttProperties());
                newer.awaitAcknowledged();
            }
            try (ServiceProcess shore = importWithAKill()) {
                await().atMost(PATIENCE).until(() -> times(receiver).keySet().containsAll(exported.keySet()));
                assertThat(times(receiver)).containsAllEntriesOf(exported);
                try (Subscriber late = Subscriber.to(cloud, "ship-7/devices/#")) {
                    assertThat(late.awaitSize(1).arrivals().stream().filter(Arrival::retain))
                            .extracting(Arrival::text)
                            .containsExactly("{\"temp\":-1}");
                }
                assertThat(shore.get("/audit").body()).contains("POST /bridges/to-cloud/messages/import");

                link.accept();
                site.status().operate("to-cloud", "retry");
                site.status().operate("commands", "retry");
                assertThat(commands.awaitSize(1).arrivals("commands/valve")).hasSize(1);
                await().atMost(PATIENCE).until(() -> times(receiver).size() == readings.get());
            }
            assertThat(site.status().awaitClosed("to-cloud").publish()).isEqualTo(readings.get() - exported.size());
        }
    }

    private ServiceProcess startSite() {
        ServiceProcess site = ServiceProcess.builder("carry-site", directory.resolve("site"))
                .property("mqtt-dq.node-name", "ship-7")
                .config("""
                        local.server = "%s"
                        remotes.cloud.server = "%s"
                        bridges.to-cloud {
                          remote = cloud, filter_topic = "devices/#", arrival_field = time
                          remote_topic = "${node}/${topic}"
                          queue.keep_delivered = 1h, connect_on_demand = false
                        }
                        bridges.commands { source = cloud, remote = local, filter_topic = "commands/#" }
                        """.formatted(local.address(), link.address()))
                .start()
                .awaitReady();
        site.status().awaitOk("to-cloud");
        site.status().awaitOk("commands");
        return site;
    }

    /** Returns the arrival time of each exported reading. */
    private Map<Integer, Instant> exportWhileReceiving(ServiceProcess site) throws Exception {
        FutureTask<String> export =
                new FutureTask<>(() -> run(site, RECIPE.blocks("sh").get(0)));
        new Thread(export).start();
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(10)).until(() -> {
            publishReading();
            return export.isDone();
        });
        Map<Integer, Instant> exported;
        try (InputStream file = new GZIPInputStream(Files.newInputStream(directory.resolve("backlog.ndjson.gz")))) {
            exported = new String(file.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .map(JsonMapper.shared()::readTree)
                    .collect(Collectors.toMap(
                            line -> JsonMapper.shared()
                                    .readTree(line.path("payload").asString())
                                    .path("temp")
                                    .asInt(),
                            FindAndCarryIT::time));
        }
        assertThat(exported.size()).isBetween(READINGS - 1, readings.get() - 2);
        assertThat(export.get()).endsWith(onStick(RECIPE.blocks("text").get(0)).replace("30000", "" + exported.size()));
        await().until(() ->
                site.bridge("to-cloud").at("/drop_by_reason/exported").asInt(0) == exported.size());
        assertThat(site.get("/audit").body()).contains("exported=true");
        return exported;
    }

    private ServiceProcess importWithAKill() throws Exception {
        ServiceProcess.Builder builder = ServiceProcess.builder("carry-shore", directory.resolve("shore"))
                .config(RECIPE.blocks("hocon").get(0).replace("broker.example.com:1883", cloud.address())
                        + "listener.port = " + Ports.free());
        String command = RECIPE.blocks("sh").get(1).strip();
        String stopped;
        try (ServiceProcess shore = builder.start().awaitReady()) {
            // The first progress line follows the first stored part.
            stopped = run(shore, """
                    { %s || echo "exit code $?"; } 2>&1 | while read -r line; do
                      case $line in Importing:*) kill -KILL %d || true;; esac
                      echo "$line"
                    done
                    """.formatted(command, shore.pid()));
        }
        assertThat(stopped).containsPattern("--from-line=\\d{3,}\nexit code 4");
        ServiceProcess shore = builder.start().awaitReady();
        assertThat(run(shore, command + stopped.replaceFirst("(?s).*( --from-line=\\d+).*", "$1")))
                .containsPattern("Imported (\\d+) of \\1 messages");
        return shore;
    }

    @Test
    @Tag("ci")
    void anImportStopsAtEachLimitAndContinuesWithoutADuplicate() throws Exception {
        String line = "{\"topic\":\"t/%d/x\",\"time\":\"" + Instant.now() + "\",\"qos\":1,\"payload\":\"%d " + PADDING
                + "\",\"encoding\":\"text\"}\n";
        StringBuilder lines = new StringBuilder();
        for (int number = 0; number < 2_000; number++) {
            lines.append(line.formatted(number % 2, number));
        }
        String file = Files.writeString(directory.resolve("export"), lines).toString();
        try (ServiceProcess service = ServiceProcess.builder("carry-limits", directory.resolve("data"))
                .config("""
                        local.server = "%s"
                        remotes.away.server = "127.0.0.1:%d"
                        listener.port = %d
                        bridges.small {
                          remote = away, filter_topic = "t/#", buffer_pool_size = 1
                          queue { max_total_bytes = 1MB, seg_bytes = 128KB, compress = false }
                        }
                        queues.declare {
                          counted { topic_filter = "t/#", limits.max_message_count = 1200 }
                          sized { topic_filter = "t/#", limits.max_message_bytes = 1200KB }
                          grouped { topic_filter = "t/#", group_levels = 2, limits.max_group_message_count = 600 }
                          brief { topic_filter = "t/#", data_retention_period = 1s }
                        }
                        """.formatted(local.address(), Ports.free(), Ports.free()))
                .inside()
                .start()
                .awaitReady()) {
            for (String name : new String[] {"small", "counted", "sized", "grouped"}) {
                StringBuilder stored = new StringBuilder();
                String result = Commands.run(service, "messages", "import", name, file);
                assertThat(result).contains("Stopped before " + name + " would drop messages");
                while (result.contains("--from-line")) {
                    stored.append(Commands.run(service, "messages", "export", name));
                    Commands.run(service, "messages", "delete", name, "--topic=#");
                    result = Commands.run(
                            service,
                            "messages",
                            "import",
                            name,
                            file,
                            result.replaceFirst("(?s).*(--from-line=\\d+).*", "$1"));
                }
                stored.append(Commands.run(service, "messages", "export", name));
                assertThat(stored.toString()
                                .lines()
                                .filter(one -> one.startsWith("{"))
                                .map(one -> JsonMapper.shared().readTree(one).path("payload")))
                        .as(name)
                        .hasSize(2_000)
                        .doesNotHaveDuplicates();
            }
            await().untilAsserted(() -> assertThat(Commands.run(service, "messages", "import", "brief", file))
                    .contains("Imported 0 of 2000", "Skipped 2000"));
        }
    }

    private void publishReading() {
        String payload = "{\"temp\":" + readings.getAndIncrement() + ",\"note\":\"" + PADDING + "\"}";
        device.publish("devices/7/temp", bytes(payload), 1, true, new MqttProperties());
        if (readings.get() % 100 == 0) {
            device.awaitAcknowledged();
        }
    }

    /** By reading. A duplicate must repeat the time. */
    private static Map<Integer, Instant> times(Subscriber receiver) {
        return receiver.log().arrivals().stream()
                .map(arrival -> JsonMapper.shared().readTree(arrival.payload()))
                .filter(reading -> reading.has("time"))
                .map(reading -> Map.entry(reading.path("temp").asInt(), time(reading)))
                .distinct()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private static Instant time(JsonNode object) {
        return Instant.parse(object.path("time").asString());
    }

    private String onStick(String text) {
        return text.replace("/media/stick", directory.toString());
    }

    private String run(ServiceProcess service, String script) throws IOException, InterruptedException {
        try (UserShell shell = new UserShell(
                directory,
                Map.of(
                        "SERVER_PORT", "" + service.port(),
                        "SPRING_SECURITY_USER_NAME", StatusApi.USERNAME,
                        "SPRING_SECURITY_USER_PASSWORD", StatusApi.PASSWORD))) {
            return shell.run(onStick(script));
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
