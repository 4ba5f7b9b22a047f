package dev.mqttdq.ingress;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBACK;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.Hops;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.mqtt.SessionMarker;
import dev.mqttdq.testkit.LocalSide;
import dev.mqttdq.testkit.MemoryQueue;
import dev.mqttdq.testkit.ScriptedPeer;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LoopedMessagesIT {

    private final MemoryQueue queue = new MemoryQueue();

    @Test
    void aMessageOverTheHopLimitIsAcknowledgedAndNotStored() {
        try (ScriptedPeer broker = ScriptedPeer.started();
                LocalSide side = LocalSide.at(broker.port()).maxHops(2).start(queue)) {
            side.awaitSubscribed();
            assertThat(side.state().problem()).isNull();

            broker.publish("t", "once".getBytes(UTF_8), 1, false, 1, forwarded(1));
            broker.publish("t", "twice".getBytes(UTF_8), 1, false, 2, forwarded(2));
            broker.publish("t", "never".getBytes(UTF_8), 1, false, 3, MqttProperties.NO_PROPERTIES);

            broker.awaitReceived(PUBACK, 3);
            assertThat(queue.texts()).containsExactly("once", "never");
            assertThat(side.state().problem()).contains("messages come back");
            assertThat(side.state().subscribed()).isTrue();
        }
    }

    @Test
    void skipsMessagesThatThisSiteForwarded() {
        try (ScriptedPeer broker = ScriptedPeer.started();
                LocalSide side = LocalSide.at(broker.port()).site("here").start(queue)) {
            side.awaitSubscribed();

            broker.publish("t", "echo".getBytes(UTF_8), 1, false, 1, through("there", "here"));
            broker.publish("t", "of others".getBytes(UTF_8), 1, false, 2, through("there"));

            broker.awaitReceived(PUBACK, 2);
            assertThat(queue.texts()).containsExactly("of others");
            assertThat(side.state().problem()).isNull();
        }
    }

    @Test
    void forwardsAReplyThatCopiesThePropertiesOfItsRequest() {
        byte[] request = "request".getBytes(UTF_8);
        MqttProperties copied = new MqttProperties();
        Hops.through("here", null, "request", MessageProperties.NONE, request)
                .userProperties()
                .forEach(property -> copied.add(new MqttProperties.UserProperty(property.key(), property.value())));
        try (ScriptedPeer broker = ScriptedPeer.started();
                LocalSide side = LocalSide.at(broker.port()).site("here").start(queue)) {
            side.awaitSubscribed();

            broker.publish("mounted/request", request, 1, false, 1, copied);
            broker.publish("reply", "reply".getBytes(UTF_8), 1, false, 2, copied);

            broker.awaitReceived(PUBACK, 2);
            assertThat(queue.texts()).containsExactly("reply");
            assertThat(side.echoes()).isOne();
        }
    }

    @Test
    void skipsOnlySessionMarkersBelowTheirPrefix() {
        String marker = SessionMarker.unreserved(
                SessionMarker.expecting(null, 0, new Random(1)).fresh());
        try (ScriptedPeer broker = ScriptedPeer.started();
                LocalSide side = LocalSide.at(broker.port()).start(queue)) {
            side.awaitSubscribed();

            broker.publish(marker, new byte[0], 1, false, 1, MqttProperties.NO_PROPERTIES);
            broker.publish("mqtt-dq/session/report", new byte[0], 1, false, 2, MqttProperties.NO_PROPERTIES);
            broker.publish(marker, "payload".getBytes(UTF_8), 1, false, 3, MqttProperties.NO_PROPERTIES);

            broker.awaitReceived(PUBACK, 3);
            assertThat(queue.texts()).containsExactly("", "payload");
        }
    }

    private static MqttProperties through(String... sites) {
        MqttProperties properties = new MqttProperties();
        for (String site : sites) {
            properties.add(new MqttProperties.UserProperty(Hops.SITE, site));
        }
        return properties;
    }

    private static MqttProperties forwarded(int times) {
        MqttProperties properties = new MqttProperties();
        properties.add(new MqttProperties.UserProperty(Hops.PROPERTY, Integer.toString(times)));
        return properties;
    }
}
