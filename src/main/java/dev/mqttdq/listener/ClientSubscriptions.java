package dev.mqttdq.listener;

import dev.mqttdq.listener.QueueSubscription.Options;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.queues.dispatch.QueueTopic;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageIdAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.StringProperty;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodes.SubAck;
import io.netty.handler.codec.mqtt.MqttReasonCodes.UnsubAck;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import io.netty.handler.codec.mqtt.MqttSubAckPayload;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The subscriptions of one client, by the topic of the SUBSCRIBE. Confined to the event loop of its connection. */
final class ClientSubscriptions {

    /**
     * The size of a SUBACK without its codes and reason string. The reason is omitted if it exceeds the client's packet
     * size limit.
     */
    private static final int SUBACK_BYTES = 16;

    private final Session session;
    private final ClientName client;
    private final boolean mqtt5;
    private final long maxReasonBytes;
    private final DeliveryWindow window;
    private final ListenerContext context;
    private final Map<String, QueueSubscription> subscriptions = new LinkedHashMap<>();

    ClientSubscriptions(Session session, ConnectRequest connect, DeliveryWindow window, ListenerContext context) {
        this.session = session;
        client = session.name();
        this.window = window;
        this.context = context;
        mqtt5 = connect.mqtt5();
        maxReasonBytes = connect.wantsReasons() ? connect.maximumPacketSize() - SUBACK_BYTES : 0;
    }

    private enum Rejection {
        NO_QUEUE(
                SubAck.TOPIC_FILTER_INVALID,
                "this listener serves only message queues; subscribe to $queue/<name>",
                "Connect this client to a broker, or store the topic in a queue"),
        INVALID(SubAck.TOPIC_FILTER_INVALID, "invalid queue name or topic filter", "Subscribe to $queue/<name>"),
        NOT_ALLOWED(SubAck.NOT_AUTHORIZED, "denied by the listener's ACL rules", "Allow the queue in listener.rules"),
        TOO_MANY(SubAck.QUOTA_EXCEEDED, "too many subscriptions", "Spread them over several connections");

        private final SubAck code;
        private final String reason;
        private final String advice;

        Rejection(SubAck code, String reason, String advice) {
            this.code = code;
            this.reason = reason;
            this.advice = advice;
        }
    }

    /**
     * Grants the allowed subscriptions. Call {@link #makeMissing} next, and {@link #attachNew} once the SUBACK is sent.
     * The requested QoS and Retain Handling are ignored.
     *
     * @param identifier the Subscription Identifier; 0 if there is none
     * @return the SUBACK, with the reason for the first rejection if the client requested problem information
     */
    MqttMessage subscribe(int packetId, List<MqttTopicSubscription> topics, int identifier) {
        List<Integer> codes = new ArrayList<>();
        String reason = null;
        for (MqttTopicSubscription asked : topics) {
            String topic = asked.topicFilter();
            Rejection rejection = subscribe(
                    topic,
                    new Options(
                            identifier,
                            asked.option().isRetainAsPublished(),
                            asked.option().isNoLocal()));
            SubAck code = SubAck.GRANTED_QOS_1;
            if (rejection != null) {
                context.reports().refusedSubscription(client, topic, rejection.reason);
                if (!isLockedOut(topic)) {
                    context.clients().refusedSubscription(client.toString(), topic, rejection.reason, rejection.advice);
                }
                session.refused(topic, rejection.reason);
                reason = reason == null ? rejection.reason : reason;
                // MQTT 3.1.1 has only one failure code (section 3.9.3).
                code = mqtt5 ? rejection.code : SubAck.UNSPECIFIED_ERROR;
            }
            codes.add(Byte.toUnsignedInt(code.byteValue()));
        }
        MqttProperties properties = new MqttProperties();
        if (reason != null && codes.size() + reason.length() <= maxReasonBytes) {
            properties.add(new StringProperty(MqttProperties.REASON_STRING, reason));
        }
        return new MqttSubAckMessage(
                new MqttFixedHeader(MqttMessageType.SUBACK, false, MqttQoS.AT_MOST_ONCE, false, 0),
                new MqttMessageIdAndPropertiesVariableHeader(packetId, properties),
                new MqttSubAckPayload(codes));
    }

    private @Nullable Rejection subscribe(String asked, Options options) {
        Optional<QueueTopic> topic = QueueTopic.parse(asked);
        if (topic.isEmpty()) {
            return asked.matches("(?s)\\$(queue|q|share)/.*") ? Rejection.INVALID : Rejection.NO_QUEUE;
        }
        if (!context.access().get().allows(client, topic.get().ruled())) {
            return Rejection.NOT_ALLOWED;
        }
        QueueSubscription known = subscriptions.get(asked);
        if (known != null) {
            // The subscription stays attached to its queue (3.8.4).
            known.change(options);
        } else if (subscriptions.size() < context.limits().subscriptions()) {
            subscriptions.put(asked, new QueueSubscription(window, topic.get(), options));
        } else {
            return Rejection.TOO_MANY;
        }
        return null;
    }

    /** Auto-creates the queues of new subscriptions, if allowed. Completes when they receive published messages. */
    CompletableFuture<?> makeMissing() {
        return CompletableFuture.allOf(subscriptions.values().stream()
                .filter(subscription -> !subscription.isAttached())
                .map(QueueSubscription::topic)
                .filter(this::mayCreate)
                .map(context.subscriptions()::make)
                .toArray(CompletableFuture<?>[]::new));
    }

    /** Attaches the new subscriptions; their first messages may arrive immediately. */
    void attachNew() {
        subscriptions.values().forEach(subscription -> subscription.attach(context.subscriptions()));
    }

    private boolean isLockedOut(String asked) {
        return QueueTopic.parse(asked)
                .filter(topic -> context.access().get().locksOut(client, false, topic.ruled()))
                .isPresent();
    }

    /** A queue stores all messages of its filter, so only a client that may subscribe to that filter may create it. */
    private boolean mayCreate(QueueTopic topic) {
        TopicFilter filter = topic.filter();
        return filter != null && context.access().get().allows(client, filter.value());
    }

    /** Restores the subscriptions of a session that the rules still allow. */
    void restore() {
        session.subscriptions().forEach(this::subscribe);
        attachNew();
    }

    /** All subscriptions, for {@link #restore}. */
    Map<String, Options> kept() {
        Map<String, Options> all = new LinkedHashMap<>();
        subscriptions.forEach((topic, subscription) -> all.put(topic, subscription.options()));
        return all;
    }

    /** Whether all subscriptions are still allowed. */
    boolean areAllowed(Access access) {
        return subscriptions.values().stream()
                .allMatch(subscription ->
                        access.allows(client, subscription.topic().ruled()));
    }

    /** Removes the subscriptions with these topics, and returns the UNSUBACK. */
    MqttMessage unsubscribe(int packetId, List<String> topics) {
        MqttMessageBuilders.UnsubAckBuilder unsuback =
                MqttMessageBuilders.unsubAck().packetId(packetId);
        for (String topic : topics) {
            QueueSubscription subscription = subscriptions.remove(topic);
            if (subscription != null) {
                subscription.end();
            }
            UnsubAck code = subscription == null ? UnsubAck.NO_SUBSCRIPTION_EXISTED : UnsubAck.SUCCESS;
            unsuback.addReasonCode(code.byteValue());
        }
        return unsuback.build();
    }

    void endAll() {
        subscriptions.values().forEach(QueueSubscription::end);
        subscriptions.clear();
    }
}
