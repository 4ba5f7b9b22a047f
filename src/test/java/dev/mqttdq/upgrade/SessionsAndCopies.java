package dev.mqttdq.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.util.List;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;

/**
 * Writes and verifies the data that disk format 4 and Kafka format 2 added: ungranted filters, protocol versions, the
 * members of a shared session, and restored retained copies.
 */
public final class SessionsAndCopies implements AutoCloseable {

    private static final List<String> SUBSCRIBERS = List.of("first", "second");

    private final TestBroker local;
    private final TestBroker remote;
    private final TcpProxy link;
    private final boolean sharedSession;

    /** @param sharedSession false for the Kafka engine, which does not allow an exact client ID */
    public SessionsAndCopies(TestBroker local, TestBroker remote, boolean sharedSession) {
        this.local = local;
        this.remote = remote;
        this.sharedSession = sharedSession;
        link = TcpProxy.to(remote);
    }

    /** The remotes and bridges. */
    public String config() {
        return """
                remotes.cloud { server = "%1$s", max_reconnect_delay_s = 1 }
                remotes.device { server = "%1$s", max_reconnect_delay_s = 1, proto_ver = v4, %2$s }
                bridges.state { remote = cloud, proto_ver = v5, filter_topic = "state/#", remote_topic = "${topic}"
                  restore_retained = true, queue.keep = latest, pool_size = 1, buffer_pool_size = 1 }
                bridges.first { source = device, remote = local, filter_topic = "first/#", remote_topic = "${topic}"
                  pool_size = 1, buffer_pool_size = 1 }
                bridges.second { source = device, remote = local, filter_topic = "second/#", remote_topic = "${topic}"
                  pool_size = 1, buffer_pool_size = 1 }
                """.formatted(link.address(), sharedSession ? "clientid = device" : "clientid_prefix = mqtt-dq-");
    }

    /** Queues a new value ahead of the restored copy of an old one, and leaves the remote sessions disconnected. */
    public void fill(ServiceProcess service) {
        SUBSCRIBERS.forEach(service.status()::awaitOk);
        service.status().awaitOk("state");
        publish(local, true, "old", "state/a", "state/z");
        service.status().await("state", stats -> stats.publish() == 2);
        control(service, "pause");
        publish(local, false, "new", "state/a");
        service.status().await("state", stats -> stats.enqueue() == 3);
        link.cut();
        service.status().await("state", stats -> stats.enqueue() == 5);
        SUBSCRIBERS.forEach(service.status()::awaitOk);
        link.refuse();
        SUBSCRIBERS.forEach(bridge ->
                service.status().await(bridge, stats -> !stats.status().equals("ok")));
    }

    /** Sessions are stored with their broker's address, and the test brokers have new ports. */
    public String withCurrentPorts(String sessions) {
        return sessions.replaceAll("(127.0.0.1\\\\:)\\d+(\\\\nstate)", "$1" + local.port() + "$2")
                .replaceAll("(127.0.0.1\\\\:)\\d+(\\\\n(first|second))", "$1" + link.port() + "$2");
    }

    /**
     * The broker then reports the sessions as present, so only the stored entries show that they have no subscriptions.
     */
    public void createEmptySessions() {
        for (String clientId :
                sharedSession ? List.of("device") : List.of("mqtt-dq-device.first", "mqtt-dq-device.second")) {
            WireClient.connected(
                            remote.port(),
                            connect -> connect.protocolVersion(MqttVersion.MQTT_3_1_1)
                                    .clientId(clientId)
                                    .cleanSession(false))
                    .close();
        }
    }

    /** Verifies that the ungranted filters are subscribed again. */
    public void verifySessions(ServiceProcess service) {
        SUBSCRIBERS.forEach(service.status()::awaitOk);
        try (Subscriber site = Subscriber.to(local, "first/#", "second/#")) {
            publish(remote, false, "command", "first/a", "second/a");
            assertThat(site.awaitSize(2).arrivals())
                    .extracting(Arrival::topic)
                    .containsExactlyInAnyOrder("first/a", "second/a");
        }
    }

    /**
     * Verifies that the outdated copy neither replaces nor follows the new value, and that the other copy is delivered.
     *
     * @param atRemote must have been subscribed before the start
     */
    public void verifyCopies(ServiceProcess service, MessageLog atRemote) {
        control(service, "resume");
        await().until(() -> !atRemote.arrivals("state/z").isEmpty());
        assertThat(atRemote.arrivals("state/a")).extracting(Arrival::text).containsExactly("new");
        assertThat(atRemote.arrivals("state/z")).extracting(Arrival::text).containsExactly("old");
    }

    private static void control(ServiceProcess service, String action) {
        String path = "/plugin_api/emqx_bridge_mqtt_dq/bridges/state/" + action;
        assertThat(service.queues().send("POST", path, "").statusCode()).isEqualTo(204);
    }

    private static void publish(TestBroker broker, boolean retain, String value, String... topics) {
        try (Publisher publisher = Publisher.to(broker)) {
            for (String topic : topics) {
                publisher.publish(topic, value.getBytes(UTF_8), 1, retain, new MqttProperties());
            }
            assertThat(publisher.awaitAcknowledged()).isZero();
        }
    }

    @Override
    public void close() {
        link.close();
    }
}
