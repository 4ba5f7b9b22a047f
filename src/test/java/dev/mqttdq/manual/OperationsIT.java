package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.UserShell;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the documented commands for looking into a service, against one instance that has secrets and traffic. */
@RequiresPrograms({"bash", "mosquitto"})
@Tag("slow")
@Tag("ci")
class OperationsIT {

    private static final String SECRET = "s3cr3t";
    private static final String PAYLOAD = "confidential-reading";

    @TempDir
    static Path directory;

    private static Mosquitto local;
    private static Mosquitto remote;
    private static ServiceProcess service;
    private static UserShell shell;

    @BeforeAll
    static void start() {
        local = Mosquitto.started();
        remote = Mosquitto.builder().user("site", "remote-" + SECRET).build();
        remote.start();
        service = ServiceProcess.builder("operations", directory.resolve("data"))
                .config("""
                        local.server = "%s"
                        remotes.cloud { server = "%s", username = site, password = "remote-%3$s" }
                        remotes.spare { server = "127.0.0.1:1", proxy = "http://site:proxy-%3$s@127.0.0.1:1" }
                        bridges.to-cloud { remote = cloud, filter_topic = "devices/#", remote_topic = "up/${topic}" }
                        traffic.count_topics = true
                        queues.listener { enabled = false, users.worker = "{noop}worker-%3$s" }
                        queues.declare.jobs { topic_filter = "devices/#", is_lastvalue = true, key_expression = "message.topic" }
                        """.formatted(local.address(), remote.address(), SECRET))
                .property("mqtt-dq.cluster.secret", "cluster-" + SECRET)
                .property("mqtt-dq.viewer.username", "guest")
                .property("mqtt-dq.viewer.password", "viewer-" + SECRET)
                .inside()
                .start()
                .awaitReady();
        service.status().awaitOk("to-cloud");
        shell = new UserShell(
                directory,
                Map.of(
                        "SERVER_PORT", "" + service.port(),
                        "SPRING_SECURITY_USER_NAME", StatusApi.USERNAME,
                        "SPRING_SECURITY_USER_PASSWORD", StatusApi.PASSWORD));
    }

    @AfterAll
    static void stop() {
        shell.close();
        service.close();
        remote.close();
        local.close();
    }

    @Test
    void diagnosticsHaveNoSecretsOrPayloads() throws Exception {
        try (Publisher publisher = Publisher.to(local)) {
            publisher.publish(
                    "devices/7/temp", PAYLOAD.getBytes(StandardCharsets.UTF_8), 1, false, new MqttProperties());
            publisher.awaitAcknowledged();
        }
        service.status().await("to-cloud", bridge -> bridge.publish() > 0);
        ManualPage page = ManualPage.read(Path.of("docs/troubleshooting.md"));
        String command = block(page, "sh", " diagnostics ");

        assertThat(shell.run(command)).endsWith(block(page, "text", "Wrote "));

        Map<String, String> files = new HashMap<>();
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(directory.resolve("diagnostics.zip")))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                files.put(entry.getName(), new String(zip.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        assertThat(files.values())
                .allSatisfy(text -> assertThat(text).doesNotContain(SECRET, PAYLOAD, StatusApi.PASSWORD));
        assertThat(files.get("configuration.json")).contains("devices/#", "******");
        assertThat(files.get("status.json")).contains("to-cloud");
        assertThat(files.get("queues.json")).contains("jobs");
        assertThat(files.get("metrics.txt")).contains("mqtt_dq_build_info");
        assertThat(files.get("threads.txt")).contains("mqtt-io", "\tat ");
        assertThat(files.get("log.txt")).contains("Web UI and REST API at");
        assertThat(files.get("version.json")).contains("commit", "java");
    }

    @Test
    void topListsTheHeaviestTopics() throws Exception {
        try (Publisher publisher = Publisher.to(local)) {
            publisher.publishEach(30, 1, "devices/7/vibration");
            publisher.payloadBytes(100_000).publishEach(2, 1, "devices/3/camera");
            publisher.awaitAcknowledged();
        }
        await().until(() ->
                service.json("/bridges/to-cloud/top").at("/topics/0/bytes").asLong(0) == 200_032);

        assertThat(shell.run(block(ManualPage.read(Path.of("docs/operations/monitoring.md")), "sh", " top ")))
                .containsPattern(
                        "BYTES +SHARE +PER-DAY +MESSAGES +TOPIC\\n195.3KB +\\d+% +\\S+ +2 +devices/3/camera\\n");
    }

    @Test
    void tailPrintsMatchingMessages() throws Exception {
        String command = block(ManualPage.read(Path.of("docs/operations/monitoring.md")), "sh", " tail ");
        FutureTask<String> tail = new FutureTask<>(() -> shell.run(command));
        new Thread(tail).start();
        try (Publisher publisher = Publisher.to(local)) {
            await().atMost(Duration.ofMinutes(2)).until(() -> {
                publisher.publish("devices/7/other", 0);
                publisher.publish(
                        "devices/7/temp",
                        "21.5\u001b[2J".getBytes(StandardCharsets.UTF_8),
                        0,
                        false,
                        new MqttProperties());
                return tail.isDone();
            });
        }

        assertThat(tail.get().lines().filter(line -> line.contains("devices")))
                .hasSize(2)
                .allMatch(line -> line.endsWith("Z devices/7/temp 21.5?[2J"));
    }

    private static String block(ManualPage page, String language, String part) {
        return page.blocks(language).stream()
                .filter(block -> block.contains(part))
                .findFirst()
                .orElseThrow();
    }
}
