package dev.mqttdq.listener.consume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.MessageQueueSettings.TopicForm;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.ingress.direct.ClientProblems;
import dev.mqttdq.listener.FakeQueues;
import dev.mqttdq.listener.access.AccessControl;
import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.access.ConnectRequest;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.consume.QueueSubscription.Filter;
import dev.mqttdq.listener.consume.QueueSubscription.Options;
import dev.mqttdq.listener.consume.QueueSubscription.Selection;
import dev.mqttdq.listener.report.ClientReports;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Packet identifiers (MQTT 5.0 section 2.2.1), and the Subscription Identifiers of a delivery. */
class DeliveryWindowTest {

    private static final AccessControl NOBODY = new AccessControl(
            TestSettings.listener(Switch.ON, null, 0, 0, false, null, Duration.ZERO, Map.of(), List.of()),
            new Secret("among us"));

    private final FakeQueues queues = new FakeQueues();
    private final SerialLoop loop = new SerialLoop("unused", () -> 0);
    private final ConsumerContext context = new ConsumerContext(
            queues,
            () -> NOBODY,
            new UnsentBytes(Limits.DEFAULT.allUnsentBytes()),
            new ClientReports(new ClientProblems(), new SimpleMeterRegistry(), () -> 0),
            loop,
            Limits.DEFAULT);
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final DeliveryWindow window = new DeliveryWindow(
            null,
            channel,
            new ConnectRequest(MqttMessageBuilders.connect()
                    .protocolVersion(MqttVersion.MQTT_5)
                    .clientId("c")
                    .build()),
            new ClientName(PeerListenerEndpoint.USERNAMES + "peer", "c"),
            new PacketIds(0, 0),
            Map.of(),
            context);
    private final QueueSubscription subscription = new QueueSubscription(
            window,
            new Resolution.Resolved(QueueTopic.parse("$queue/orders").orElseThrow(), false),
            new Options(0, false, false),
            Set.of());

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
        queues.close();
        loop.close();
    }

    private OfferResult send() {
        return window.send(subscription, new Options(0, false, false), delivery(), () -> {});
    }

    private static Delivery delivery() {
        return new Delivery(
                1,
                "id",
                TopicForm.ORIGINAL,
                FakeQueues.message("t", new byte[0], MessageProperties.NONE),
                1,
                consumed -> {});
    }

    /** The packet identifier of the next message. */
    private int sentId() {
        assertThat(send()).isEqualTo(OfferResult.SENT);
        MqttPublishMessage publish = channel.readOutbound();
        publish.release();
        return publish.variableHeader().packetId();
    }

    @Test
    void wrapsAroundAndSkipsIdentifiersInUse() {
        for (int id = 1; id <= DeliveryWindow.LARGEST; id++) {
            assertThat(sentId()).isEqualTo(id);
        }
        assertThat(send()).isEqualTo(OfferResult.NO_ROOM);

        window.acknowledged(7, 0);
        assertThat(sentId()).isEqualTo(7);

        window.acknowledged(3, 0);
        window.acknowledged(DeliveryWindow.LARGEST, 0);
        assertThat(sentId()).isEqualTo(DeliveryWindow.LARGEST);
        assertThat(sentId()).isEqualTo(3);
        assertThat(send()).isEqualTo(OfferResult.NO_ROOM);
    }

    @Test
    void ignoresAnAcknowledgementWithAnUnknownIdentifier() {
        int id = sentId();
        window.acknowledged(4711, 0);
        window.acknowledged(id, 0);
        window.acknowledged(id, 0);

        assertThat(sentId()).isEqualTo(2);
    }

    @Test
    void repeatsASubscriptionIdentifierThatSeveralFiltersShare() {
        subscription.change(new Selection(
                new Options(0, false, false), List.of(filter("t", 7), filter("+", 7), filter("#", 8)), true));

        subscription.offer(delivery(), () -> {});

        MqttPublishMessage publish = channel.readOutbound();
        publish.release();
        assertThat(publish.variableHeader().properties().getProperties(MqttProperties.SUBSCRIPTION_IDENTIFIER))
                .extracting(property -> (Integer) property.value())
                .containsExactly(7, 7, 8);
    }

    private static Filter filter(String topics, int identifier) {
        return new Filter(new TopicFilter(topics), new Options(identifier, false, false));
    }
}
