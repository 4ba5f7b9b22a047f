package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.ServiceProcess;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.node.ObjectNode;

/** An edit, a save or a restart never undoes what the operator meant. */
@Tag("slow")
class EditsAcrossRestartsIT {

    private static final String REVOKED = "  users.former = \"{noop}b\"\n";

    @AutoClose
    private final ScriptedPeer broker = ScriptedPeer.started();

    private final int port = Ports.free();
    private final String good = """
            local.server = "%1$s"
            remotes.cloud.server = "%1$s"
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "up/${topic}" }
            queues.listener.address = "127.0.0.1"
            listener {
              enabled = true
              port = %2$d # agreed with the electrician
              users.pump = "{noop}a"
            %3$s}
            """.formatted(broker.address(), port, REVOKED);

    private ServiceProcess.Builder site;
    private Path file;

    @BeforeEach
    void configure(@TempDir Path directory) {
        site = ServiceProcess.builder("edits", directory.resolve("data")).config(good);
        file = directory.resolve("edits-config/bridges.conf");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "listener.ssl.bundle = typo",
                "listener.port = HTTP",
                "listener.port = BUSY",
                "listener.ssl { certfile = no.crt, keyfile = no.key }"
            })
    void aListenerThatCannotOpenIsRejected(String edit) {
        try (ServiceProcess service = site.start().awaitReady()) {
            site.config(
                    good + edit.replace("HTTP", "" + service.managementPort()).replace("BUSY", "" + broker.port()));
            awaitRejection(service);
        }
        try (ServiceProcess service = site.start().awaitReady()) {
            awaitRejection(service);
        }
    }

    private void awaitRejection(ServiceProcess service) {
        await().until(() -> service.json("/status").has("config"));
        assertThat(Ports.accepts(port)).isTrue();
    }

    @Test
    void theBridgesStartIfTheLastGoodFileGivesTheListenerAnHttpPort() {
        site.config(good + "listener.port = " + site.port());
        for (int start = 0; start < 2; start++) {
            int subscriptions = broker.received(MqttMessageType.SUBSCRIBE).size();
            try (ServiceProcess service = site.start().awaitReady()) {
                await().until(() -> broker.received(MqttMessageType.SUBSCRIBE).size() > subscriptions);
                assertThat(service.json("/listener").path("problem").asString()).contains("port");
            }
        }
    }

    @Test
    void aSaveNeitherRestoresARevokedUserNorRemovesASetting() {
        site.start().awaitReady().close();
        String revoked = good.replace(REVOKED, "");
        site.config(revoked + "listener.address = localhost");
        try (ServiceProcess service = site.start().awaitReady()) {
            assertThat(addUser(service)).isEqualTo(412);
            assertThat(Commands.run(service, "status")).contains("users and passwords", "on line 4", "on line 10");

            site.config(revoked);
            await().until(() -> !service.json("/status").has("config"));
            assertThat(addUser(service)).isEqualTo(200);
        }
        try (ServiceProcess service = site.start().awaitReady()) {
            assertThat(service.json("/config").at("/queues/listener/users").propertyNames())
                    .containsOnly("pump", "valve");
            assertThat(file).content().containsSubsequence(revoked.lines().toList());
        }
    }

    /** As the web UI does. */
    private static int addUser(ServiceProcess service) {
        HttpResponse<String> shown = service.exchange(service.authorized(service.restRequest("/config")));
        ObjectNode body = (ObjectNode) ServiceProcess.parse(shown);
        body.remove("queues");
        body.withObject("/listener/users").put("valve", "{noop}c");
        return service.exchange(service.authorized(service.restRequest("/config?merge=true"))
                        .header("If-Match", shown.headers().firstValue("ETag").orElseThrow())
                        .header("Content-Type", "application/json")
                        .PUT(HttpRequest.BodyPublishers.ofString(body.toString())))
                .statusCode();
    }
}
