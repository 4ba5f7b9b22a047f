package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.ServiceProcess;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The sources run before the web server starts and after it stops. */
@Tag("slow")
@Tag("ci")
class StartOrderIT {

    private final ScriptedPeer local = ScriptedPeer.started();
    private final ScriptedPeer remote = ScriptedPeer.started();
    private ServiceProcess.Builder builder;

    @BeforeEach
    void configure(@TempDir Path directory) {
        builder = ServiceProcess.builder("start-order", directory.resolve("data"))
                .config("""
                local.server = "%s"
                remotes.cloud.server = "%s"
                bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
                queues { listener.enabled = false, declare.jobs.topic_filter = "a/#" }
                """.formatted(local.address(), remote.address()));
    }

    @AfterEach
    void close() {
        local.close();
        remote.close();
    }

    @Test
    void messagesFlowBeforeTheWebServerStartsAndSessionsEndAfterIt() {
        List<Boolean> webServerOpen = new CopyOnWriteArrayList<>();
        Reaction record = exchange -> webServerOpen.add(Ports.accepts(builder.port()));
        // A QoS 1 message for the topic "a", as from a resumed session.
        local.on(
                MqttMessageType.CONNECT,
                Reaction.ANSWER.andThen(Reaction.bytes(HexFormat.of().parseHex("3206000161000100"))));
        local.on(MqttMessageType.PUBACK, record);
        remote.on(MqttMessageType.PUBLISH, record.andThen(Reaction.ANSWER));
        local.on(MqttMessageType.DISCONNECT, record.andThen(Reaction.HANG_UP));

        try (ServiceProcess service = builder.start().awaitReady()) {
            service.terminate();
            assertThat(service.log()).doesNotContain("ERROR", "reconnected");
        }

        await().untilAsserted(() -> assertThat(webServerOpen)
                .as("two acknowledgements, one delivery and two disconnects")
                .hasSize(5)
                .containsOnly(false));
    }

    @Test
    void anEditDuringTheStartIsAppliedAfterIt() {
        try (ServiceProcess service = builder.start()) {
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> !local.received(MqttMessageType.CONNECT).isEmpty());
            builder.config("bridges {}\nlistener.enabled = false\nlocal.server = \"" + local.address() + "\"");
            service.awaitReady();

            await().untilAsserted(() -> assertThat(service.log()).contains("configuration generation 2"));
            assertThat(service.log()).doesNotContain("Cannot reload");
        }
    }

    @Test
    void anInstanceWhosePortIsInUseTakesOverNoSession() {
        try (ServiceProcess service =
                builder.property("server.port", Integer.toString(remote.port())).start()) {
            assertThat(service.awaitExit()).isOne();
            assertThat(service.log()).contains("already in use");
            assertThat(local.received(MqttMessageType.CONNECT)).isEmpty();
        }
    }

    @Test
    void aFailedWebServerStopsTheSourcesAndEndsTheProcess() {
        try (ServiceProcess service =
                builder.property("server.tomcat.threads.max", "many").start()) {
            assertThat(service.awaitExit()).isOne();
            assertThat(service.log())
                    .contains("messages on disk: up", "server.tomcat.threads.max")
                    .doesNotContain("did not stop");
        }
    }
}
