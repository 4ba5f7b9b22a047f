package dev.mqttdq.egress.send;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.egress.feed.RetainedOrder;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.Hops;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The packet for a stored message, or the reason why it can never be sent. Topic, QoS and retain flag follow the
 * current settings, within the limits of the current connection.
 */
public sealed interface Outgoing {

    /** @param lowered whether the remote's limits required a lower QoS or no retain flag */
    record Send(OutboundPublish publish, boolean lowered) implements Outgoing {}

    record Impossible(DropReason reason, String detail) implements Outgoing {}

    static Impossible excluded() {
        return new Impossible(DropReason.EXCLUDED, "exclude_topic excludes its topic");
    }

    /** @param nowMillis wall clock, in milliseconds since the epoch */
    static Outgoing of(ApplicationMessage message, BridgeSettings settings, Connack limits, long nowMillis) {
        boolean v5 =
                settings.protoVer() == ProtocolVersion.V5 && limits.features().version() == ProtocolVersion.V5;
        Outgoing outgoing = of(message, settings, limits, settings.remote().profile(), v5, nowMillis);
        return outgoing instanceof Send send ? withValidResponseTopic(send) : outgoing;
    }

    /**
     * A broker may close the connection on an invalid Response Topic (MQTT 5.0 section 3.3.2.3.5). An empty one asks
     * for no response, so it is only omitted.
     */
    private static Outgoing withValidResponseTopic(Send send) {
        OutboundPublish publish = send.publish;
        String topic = publish.properties().responseTopic();
        if (topic == null) {
            return send;
        }
        if (topic.isEmpty()) {
            MessageProperties rest = publish.properties().withResponseTopic(null);
            return new Send(
                    new OutboundPublish(publish.topic(), publish.payload(), publish.qos(), publish.retain(), rest),
                    send.lowered);
        }
        if (publish.properties().hasInvalidResponseTopic()) {
            return new Impossible(
                    DropReason.INVALID_TOPIC,
                    "its Response Topic " + Printable.of(topic) + " is not a valid topic name; correct the publisher");
        }
        return send;
    }

    /** Prepares a message inside a batch, which no limit of the remote affects. */
    static Outgoing inBatch(ApplicationMessage message, BridgeSettings settings, long nowMillis) {
        return of(message, settings, Connack.UNLIMITED, null, true, nowMillis);
    }

    private static Outgoing of(
            ApplicationMessage message,
            BridgeSettings settings,
            Connack limits,
            @Nullable Profile profile,
            boolean v5,
            long nowMillis) {
        String topic = settings.remoteTopic(message.topic());
        String defect = RemoteTopics.defect(settings, message.topic(), topic, profile);
        if (defect != null) {
            return new Impossible(DropReason.INVALID_TOPIC, defect);
        }
        if (profile != null) {
            Profile.Limits provider = settings.remote().profileLimits().limitsOf(profile);
            int payload = message.payload().length;
            if (payload > provider.payload()) {
                return new Impossible(
                        DropReason.PACKET_TOO_LARGE,
                        "its payload has " + payload + " bytes and " + profile + " allows " + provider.payload());
            }
        }
        Impossible expired = expiry(message, settings, nowMillis);
        if (expired != null) {
            return expired;
        }
        MessageProperties properties =
                message.unexpired(nowMillis).orElseThrow().properties();
        if (settings.maxHops() > 0) {
            properties = Hops.counted(properties);
        }
        Qos wanted = settings.remoteQos().apply(message.qos());
        Qos qos = wanted.atMost(limits.maximumQos());
        boolean retained = settings.remoteRetain().apply(message.retain());
        boolean retain = retained
                && limits.retainAvailable()
                && (profile == null || profile.allowsRetain(topic, message.payload().length));
        OutboundPublish publish =
                new OutboundPublish(topic, message.payload(), qos, retain, v5 ? properties : MessageProperties.NONE);
        long size = publish.packetSize();
        if (size > limits.maximumPacketSize()) {
            return new Impossible(
                    DropReason.PACKET_TOO_LARGE,
                    "it is " + size + " bytes long and the remote allows " + limits.maximumPacketSize());
        }
        return new Send(publish, qos != wanted || retain != retained);
    }

    /** Clears the retain flag of a message that would overwrite a newer value, whatever {@code remote_retain} says. */
    default Outgoing retainedInOrder(StoredMessage stored, RetainedOrder order) {
        boolean isOutdated = this instanceof Send send && send.publish.retain() && !order.admit(stored);
        return isOutdated ? withoutRetain() : this;
    }

    default Outgoing withoutRetain() {
        if (this instanceof Send send) {
            OutboundPublish publish = send.publish;
            return new Send(
                    new OutboundPublish(publish.topic(), publish.payload(), publish.qos(), false, publish.properties()),
                    send.lowered);
        }
        return this;
    }

    /** Raises QoS 0 to QoS 1 where the remote's limits allow it. */
    default Outgoing acknowledged(Connack limits) {
        if (this instanceof Send send && send.publish.qos() == Qos.AT_MOST_ONCE) {
            OutboundPublish publish = send.publish;
            OutboundPublish raised = new OutboundPublish(
                    publish.topic(),
                    publish.payload(),
                    Qos.AT_LEAST_ONCE.atMost(limits.maximumQos()),
                    publish.retain(),
                    publish.properties());
            return raised.packetSize() > limits.maximumPacketSize() ? this : new Send(raised, send.lowered);
        }
        return this;
    }

    /** Null unless the message has expired or is too old. */
    static @Nullable Impossible expiry(ApplicationMessage message, BridgeSettings settings, long nowMillis) {
        if (message.unexpired(nowMillis).isEmpty()) {
            return new Impossible(DropReason.EXPIRED, "its Message Expiry Interval has passed");
        }
        Duration maxAge = settings.queue().maxAge();
        return !maxAge.isZero() && nowMillis - message.arrivedAtMillis() >= maxAge.toMillis()
                ? new Impossible(DropReason.TOO_OLD, "it is older than queue.max_age")
                : null;
    }
}
