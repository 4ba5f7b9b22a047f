package dev.mqttdq.verify;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the manual's command against a default mosquitto, and against the manual's own file. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class FirstHopIT {

    @TempDir
    Path directory;

    private final ScriptedPeer remote = ScriptedPeer.started();

    @AfterEach
    void close() {
        remote.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"v5", "v4"})
    void namesTheSettingsThatADefaultMosquittoLacks(String version) {
        try (Mosquitto local = Mosquitto.builder()
                .lines("max_queued_messages 1000")
                .acl("topic readwrite mqtt-dq/#")
                .build()) {
            local.start();
            try (ServiceProcess service =
                    start(builder(local.port(), "local.proto_ver = " + version).inside())) {
                assertThat(verify(service, "mqtt-dq/verify", ExitCode.INVALID))
                        .contains(
                                "kept 0 of 100 QoS 0",
                                "queue_qos0_messages",
                                "kept 1000 of 2500 QoS 1",
                                "max_queued_messages")
                        .doesNotContain("--no-qos0");
                assertThat(local.log().lines().filter(line -> line.matches(".* as dq-\\w+-verify-.*")))
                        .last()
                        .asString()
                        .as("a clean start ends the session")
                        .contains("c1,")
                        .doesNotContain("p (");
                assertThat(verify(service, "denied", ExitCode.INVALID))
                        .contains("subscribe below 'denied'")
                        .doesNotContain("max_queued_messages");
                assertThat(service.bridge("to-cloud").path("enqueue").asLong()).isZero();
            }
        }
    }

    @Test
    void theDropsOfTheProbeAreNotThoseOfTheSite() {
        try (Mosquitto local = Mosquitto.builder()
                .lines("max_queued_messages 1000", "sys_interval 1", "log_type all")
                .build()) {
            local.start();
            try (ServiceProcess service = start(builder(local.port(), "").inside())) {
                assertThat(verify(service, "mqtt-dq/verify", ExitCode.INVALID)).contains("kept 1000 of 2500 QoS 1");

                // The broker logs each UNSUBSCRIBE of a poll. The second one follows a counter that has the drops.
                long polls = counterPolls(local);
                await().until(() -> {
                    Publisher.publishAll(local, 1, 1, "a");
                    return counterPolls(local) >= polls + 2;
                });

                assertThat(service.bridge("to-cloud").toString()).doesNotContain("counted over all its clients");
            }
        }
    }

    private static long counterPolls(Mosquitto local) {
        return local.log()
                .lines()
                .filter(line -> line.contains("Received UNSUBSCRIBE from") && line.contains("to-cloud"))
                .count();
    }

    @Test
    void theManualsFileKeepsMessagesAcrossARestartOfTheServiceAndAKillOfTheBroker() throws Exception {
        int port = Ports.free();
        Path file = debianFile(port, settings("mosquitto") + settings("QoS 0"));
        ServiceProcess.Builder builder = builder(port, "");
        Process broker = startBroker(file, port);
        try {
            int sent = 0;
            try (ServiceProcess service = start(builder);
                    Publisher device = Publisher.to("tcp://127.0.0.1:" + port)) {
                assertThat(verify(service, "mqtt-dq/verify", ExitCode.OK)).containsPattern("1 +2500 +2500");
                CompletableFuture<Integer> exit = CompletableFuture.supplyAsync(service::terminate);
                for (; !exit.isDone() || sent < 1_500; sent++) {
                    device.publish("a", 0);
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
                }
                device.publish("b", 1);
                device.awaitAcknowledged();
            }
            try (ServiceProcess service = start(builder.inside())) {
                assertThat(remote.awaitReceived(MqttMessageType.PUBLISH, sent + 1))
                        .hasSize(sent + 1);
                service.terminate();
            }
            try (Publisher device = Publisher.to("tcp://127.0.0.1:" + port)) {
                device.publish("saved-message", 1);
                device.awaitAcknowledged();
            }
            // Starts the save that autosave_interval would start within five minutes.
            assertThat(new ProcessBuilder("sh", "-c", "kill -USR1 " + broker.pid())
                            .start()
                            .waitFor())
                    .isZero();
            await().ignoreExceptions()
                    .until(() -> Files.readString(directory.resolve("mosquitto.db"), StandardCharsets.ISO_8859_1)
                            .contains("saved-message"));
            broker.destroyForcibly().waitFor();
            broker = startBroker(file, port);

            try (ServiceProcess service = start(builder)) {
                assertThat(remote.awaitReceived(MqttMessageType.PUBLISH, sent + 2))
                        .hasSize(sent + 2);
                assertThat(service.bridge("to-cloud").path("sessions_lost").asInt())
                        .isZero();
            }
        } finally {
            broker.destroyForcibly().waitFor();
        }
    }

    @Test
    void theManualsFileWithoutQos0PassesWithTheOptionThatTheFailureNames() throws Exception {
        int port = Ports.free();
        Process broker = startBroker(debianFile(port, settings("mosquitto")), port);
        try (ServiceProcess service = start(builder(port, "").inside())) {
            assertThat(verify(service, "mqtt-dq/verify", ExitCode.INVALID))
                    .contains("kept 0 of 100 QoS 0", "Only QoS 0 is affected", "--no-qos0");
            assertThat(warnings(service)).contains("first_hop_failed");

            assertThat(verify(service, "mqtt-dq/verify --no-qos0", ExitCode.OK))
                    .containsPattern("KEPT\\s+1 +2500 +2500");
            assertThat(warnings(service)).doesNotContain("first_hop_failed");
        } finally {
            broker.destroyForcibly().waitFor();
        }
    }

    @Test
    void aFailureStaysAWarningThroughARebuildUntilTheSourceChanges() {
        try (Mosquitto local = Mosquitto.started();
                ServiceProcess service = start(builder(local.port(), "").inside())) {
            verify(service, "mqtt-dq/verify --count 10", ExitCode.INVALID);

            edit(service, "{\"bridges\": {\"to-cloud\": {\"buffer_pool_size\": 8}}}");
            service.status().awaitOk("to-cloud");
            assertThat(warnings(service)).contains("first_hop_failed");

            edit(service, "{\"local\": {\"server\": \"localhost:%d\"}}".formatted(local.port()));
            await().untilAsserted(() -> assertThat(warnings(service)).doesNotContain("first_hop_failed"));
        }
    }

    @Test
    void saysThatItHasNotTestedAQueueOfTheBroker() {
        try (Mosquitto local =
                Mosquitto.builder().lines("queue_qos0_messages true").build()) {
            local.start();
            try (ServiceProcess service =
                    start(builder(local.port(), "bridges.to-cloud.filter_topic = \"$queue/q/a/#\""))) {
                assertThat(verify(service, "mqtt-dq/verify", ExitCode.REMAINS))
                        .contains("Not verified", "was not tested", "mq.auto_create.lastvalue = false");
            }
        }
    }

    private static String settings(String section) {
        return ManualPage.read(Path.of("docs/install/local-broker.md"))
                .section(section)
                .blocks("conf")
                .get(0);
    }

    /** A main file like Debian's, on a free port, with these settings in its {@code conf.d}. */
    private Path debianFile(int port, String settings) throws IOException {
        Path included = Files.createDirectory(directory.resolve("conf.d"));
        Files.writeString(included.resolve("mqtt-dq.conf"), settings);
        return Files.writeString(directory.resolve("mosquitto.conf"), """
                user %s
                listener %d 127.0.0.1
                allow_anonymous true
                persistence true
                persistence_location %s/
                include_dir %s
                """.formatted(
                        System.getProperty("user.name"), port, directory, included));
    }

    private static List<String> warnings(ServiceProcess service) {
        return service.bridge("to-cloud").path("warnings").findValuesAsString("kind");
    }

    private static void edit(ServiceProcess service, String patch) {
        HttpResponse<String> response = service.exchange(service.authorized(service.restRequest("/config"))
                .header("Content-Type", "application/json")
                .method("PATCH", BodyPublishers.ofString(patch)));
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }

    private Process startBroker(Path file, int port) throws IOException {
        Process broker = new ProcessBuilder(Programs.require("mosquitto").toString(), "-c", file.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("mosquitto.log").toFile())
                .start();
        await().until(() -> Ports.accepts(port));
        return broker;
    }

    private ServiceProcess.Builder builder(int port, String setting) {
        return ServiceProcess.builder("first-hop", directory.resolve("data"))
                .config("""
                local.server = "127.0.0.1:%d"
                remotes.cloud.server = "%s"
                bridges.to-cloud { remote = cloud, filter_topic = "#", remote_topic = "${topic}" }
                %s
                """.formatted(port, remote.address(), setting));
    }

    private static ServiceProcess start(ServiceProcess.Builder builder) {
        return builder.start().awaitReady();
    }

    private static String verify(ServiceProcess service, String topic, int exitCode) {
        await().until(() -> service.bridge("to-cloud").path("status").asString().equals("ok"));
        String command = ManualPage.read(Path.of("docs/operations/monitoring.md")).blocks("sh").stream()
                .filter(block -> block.contains("--first-hop"))
                .findFirst()
                .orElseThrow()
                .strip()
                .replace("mqtt-dq/verify", topic)
                .substring("mqtt-dq ".length());
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        Map<String, String> environment = Map.of(
                "MQTT_DQ_URL",
                "http://127.0.0.1:" + service.port(),
                "SPRING_SECURITY_USER_NAME",
                StatusApi.USERNAME,
                "SPRING_SECURITY_USER_PASSWORD",
                StatusApi.PASSWORD);

        int exit = new CommandLine(InputStream.nullInputStream(), out, out, environment::get)
                .run((command + " --timeout 45").split(" "));

        assertThat(exit).as(output.toString(UTF_8)).isEqualTo(exitCode);
        return output.toString(UTF_8);
    }
}
