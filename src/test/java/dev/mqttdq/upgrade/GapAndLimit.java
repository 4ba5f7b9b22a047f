package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A site with a gap in its kept messages, a stored {@code single_connection}, and the name of its node. */
final class GapAndLimit implements AutoCloseable {

    private static final String GAP = "bridge.gaps/up.properties";
    private static final String LIMIT = "local-sessions.properties.exclusive";

    final ServiceProcess.Builder service;

    private final Path data;
    private final int port = Ports.free();
    private final Mosquitto local = Mosquitto.started();
    private final Mosquitto remote = Mosquitto.builder()
            .lines("listener " + port + " 127.0.0.1", "use_username_as_clientid true")
            .build();

    GapAndLimit(String name, Path data) {
        this.data = data;
        remote.start();
        service = ServiceProcess.builder(name, data).property("mqtt-dq.node-name", "gateway");
        keepDelivered("0");
    }

    private void keepDelivered(String period) {
        service.config("""
                defaults = v2
                local.server = "%s"
                remotes.cloud { server = "127.0.0.1:%d", username = site, max_reconnect_delay_s = 2 }
                bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
                bridges.up.queue.keep_delivered = %s
                bridges.down { source = cloud, remote = local, filter_topic = "cmd/#", remote_topic = "${topic}" }
                """.formatted(local.address(), port, period));
    }

    /** Delivers ten messages without a copy, and then five with one. */
    void fill(ServiceProcess old) {
        await("the limit is stored").until(() -> Files.exists(data.resolve(LIMIT)));
        old.status().awaitOk("up");
        Publisher.publishAll(local, 10, 1, "a/1");
        old.status().await("up", stats -> stats.publish() == 10);
        keepDelivered("36500d");
        await("the gap is stored").until(() -> Files.exists(data.resolve(GAP)));
        old.status().awaitOk("up");
        Publisher.publishAll(local, 5, 1, "a/1");
        await().until(() -> old.json("/bridges/up/replay").path("kept_messages").asInt() == 5);
    }

    void startAndVerify() throws IOException {
        // Sessions are stored with their broker's address, and the test brokers have new ports.
        for (String name : List.of(LIMIT, "local-sessions.properties")) {
            Path file = data.resolve(name);
            Files.writeString(
                    file,
                    Files.readString(file)
                            .replaceAll("(127.0.0.1\\\\:)\\d+", "$1" + port)
                            .replaceAll("(127.0.0.1\\\\:)\\d+(\\\\nup)", "$1" + local.port() + "$2"));
        }
        // Only release 0.5.0 writes the first of these.
        Path nameFile = data.resolve(Files.exists(data.resolve("site-id.node")) ? "site-id.node" : "site.json");
        String siteId = Files.readString(data.resolve("site-id"));
        keepDelivered("36500d");
        // The commands survive only if no publisher connects with a clean session first.
        try (WireClient session = WireClient.connected(
                port,
                connect -> connect.protocolVersion(MqttVersion.MQTT_3_1_1)
                        .clientId("site")
                        .username("site")
                        .cleanSession(false))) {
            session.subscribe("cmd/#");
        }
        Publisher.publishAll(remote, 20, 1, "cmd/1");

        try (Subscriber commands = Subscriber.to(local, "cmd/#");
                Subscriber cloud = Subscriber.to(remote, "a/#");
                ServiceProcess upgraded = service.inside().start().awaitReady()) {
            commands.awaitDistinct(20);
            assertThat(upgraded.json("/bridges").toString()).contains("single_connection");

            upgraded.status().post("/bridges/up/replay?from=2020-01-01T00:00:00Z", "");
            cloud.awaitDistinct(5);
            await("the period before the gap is incomplete")
                    .untilAsserted(
                            () -> assertThat(upgraded.json("/bridges/up/replay").findValuesAsString("state"))
                                    .containsExactly("failed"));
        }
        assertThat(data.resolve("site-id")).hasContent(siteId);
        assertThat(nameFile).content().contains("gateway");
    }

    @Override
    public void close() {
        remote.close();
        local.close();
    }
}
