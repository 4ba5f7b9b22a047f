package dev.mqttdq.bridge;

import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static io.netty.handler.codec.mqtt.MqttMessageType.SUBSCRIBE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A site that bridges in both directions while the remote restarts without persistence. */
@Tag("slow")
@Tag("ci")
class RemoteRestartIT {

    private static final String CONFIG = """
            local { server = "%s" }
            remotes.cloud { server = "%s", %s }
            bridges {
              up { remote = cloud, filter_topic = "up/#", remote_topic = "${topic}", restore_retained = true }
              down { source = cloud, remote = local, filter_topic = "down/#", remote_topic = "${topic}", enable = %s }
            }
            """;

    @TempDir
    Path directory;

    @Test
    void anExactClientIdServesBothDirectionsAndKeepsItsSession() {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto cloud = Mosquitto.started();
                TcpProxy link = TcpProxy.to(cloud);
                Subscriber commands = Subscriber.to(local, "down/#");
                Subscriber readings = Subscriber.to(cloud, "up/#")) {
            String config = CONFIG.formatted(local.address(), link.address(), "clientid = pump-17", true);
            try (InProcessService service = InProcessService.start(directory, config)) {
                service.status().awaitOk("down");
                service.status().awaitOk("up");
                link.refuse();
                Publisher.publishAll(local, 20, 2, "up/a");
                Publisher.publishAll(cloud, 20, 2, "down/a");
                link.accept();
                readings.awaitDistinct(20);
                commands.awaitDistinct(20);
                await().until(() -> link.open() == 1);
            }
            Publisher.publishAll(cloud, 20, 1, "down/b");
            try (InProcessService service = InProcessService.start(directory, config)) {
                assertThat(commands.awaitDistinct(40).outOfOrder()).isEmpty();
                service.status().awaitOk("down");

                service.reconfigure(CONFIG.formatted(local.address(), link.address(), "clientid = pump-17", false));
                Publisher.publishAll(local, 20, 1, "up/b");
                assertThat(readings.awaitDistinct(40).outOfOrder()).isEmpty();
            }
            assertThat(cloud.log()).contains("as pump-17 ").doesNotContain("as dq-");
        }
    }

    @Test
    void subscribesBeforeSendingAndRestoresRetainedMessages() {
        try (Mosquitto local = Mosquitto.started();
                ScriptedPeer cloud = ScriptedPeer.started();
                Publisher publisher = Publisher.to(local)) {
            publisher.publish("up/state", 1, true, new org.eclipse.paho.mqttv5.common.packet.MqttProperties());
            publisher.awaitAcknowledged();
            try (InProcessService service = InProcessService.start(
                    directory, CONFIG.formatted(local.address(), cloud.address(), "session_expiry_s = 0", true))) {
                service.status().await("up", stats -> stats.publish() == 1);
                cloud.refuse();
                int before = cloud.received().size();
                publisher.publish("up/request", 1);
                service.status().await("up", stats -> stats.enqueue() == 2);
                service.status().await("down", stats -> !stats.status().equals("ok"));
                cloud.listen();

                assertThat(cloud.awaitReceived(PUBLISH, 3))
                        .filteredOn(Packet::retain)
                        .extracting(Packet::topic)
                        .containsExactly("up/state", "up/state");
                assertThat(cloud.received().stream()
                                .skip(before)
                                .map(Packet::type)
                                .filter(type -> type != CONNECT))
                        .startsWith(SUBSCRIBE);
                service.status().awaitOk("down");
            }
        }
    }
}
