package dev.mqttdq.mqtt.packet;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.UserProperty;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A PUBLISH from the broker. QoS 1 and 2 require {@code SubscribingConnection.acknowledge} with {@link #packetId}.
 *
 * @param packetId valid only on its own connection; 0 at QoS 0
 * @param subscriptions the Subscription Identifiers of the matching subscriptions, if any
 * @param skipped why payload and properties were not decoded; null for a complete message
 */
public record InboundPublish(
        int packetId,
        String topic,
        byte[] payload,
        Qos qos,
        boolean retain,
        boolean duplicate,
        MessageProperties properties,
        List<Integer> subscriptions,
        @Nullable Skipped skipped) {

    /** Why a message cannot be accepted. */
    public enum Defect {
        TOO_LARGE,
        INVALID_TOPIC,
        MALFORMED_PROPERTIES
    }

    /** A packet of which only the topic and packet ID were read, so that it can be acknowledged. */
    public record Skipped(Defect defect, long packetBytes) {}

    /** @param arrivedAtMillis by the wall clock, in milliseconds since the epoch */
    public ApplicationMessage message(long arrivedAtMillis) {
        return new ApplicationMessage(topic, payload, qos, retain, arrivedAtMillis, properties);
    }

    /** Returns a checksum of the topic and the payload, to recognize a duplicate. */
    public long checksum() {
        CRC32C crc = new CRC32C();
        crc.update(payload);
        return ((long) topic.hashCode() << Integer.SIZE) | crc.getValue();
    }

    /** Replaces the user properties with this key. A null value only removes them. */
    public InboundPublish withUserProperty(String key, @Nullable String value) {
        List<UserProperty> all = new ArrayList<>(properties.userProperties());
        all.removeIf(property -> property.key().equals(key));
        if (value != null) {
            all.add(new UserProperty(key, value));
        }
        return withProperties(properties.withUserProperties(all));
    }

    public InboundPublish withoutRetain() {
        return new InboundPublish(packetId, topic, payload, qos, false, duplicate, properties, subscriptions, skipped);
    }

    public InboundPublish withProperties(MessageProperties others) {
        return new InboundPublish(packetId, topic, payload, qos, retain, duplicate, others, subscriptions, skipped);
    }
}
