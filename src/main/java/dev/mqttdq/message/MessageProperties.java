package dev.mqttdq.message;

import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a PUBLISH that belong to the message and not to the connection (MQTT 5.0 section 3.3.2.3): all but
 * topic alias and subscription identifier. Equality compares {@link #correlationData} by identity, as arrays do.
 *
 * @param payloadFormat the Payload Format Indicator: 0 bytes, 1 UTF-8
 * @param messageExpiry the Message Expiry Interval in seconds, as it was when the message arrived
 * @param correlationData not copied: callers must not modify it
 * @param userProperties in the publisher's order, repeated keys kept
 */
public record MessageProperties(
        @Nullable Integer payloadFormat,
        @Nullable Long messageExpiry,
        @Nullable String contentType,
        @Nullable String responseTopic,
        byte @Nullable [] correlationData,
        List<UserProperty> userProperties) {

    /** No properties, as in every MQTT 3.1 and 3.1.1 message. */
    public static final MessageProperties NONE = new MessageProperties(null, null, null, null, null, List.of());

    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,9}");

    public MessageProperties {
        userProperties = List.copyOf(userProperties);
    }

    public boolean isEmpty() {
        return payloadFormat == null
                && messageExpiry == null
                && contentType == null
                && responseTopic == null
                && correlationData == null
                && userProperties.isEmpty();
    }

    /** Rough size in memory, in bytes. */
    long weight() {
        if (isEmpty()) {
            return 0;
        }
        long weight = 128 + weight(contentType) + weight(responseTopic);
        if (correlationData != null) {
            weight += correlationData.length;
        }
        for (UserProperty property : userProperties) {
            weight += 32 + weight(property.key()) + weight(property.value());
        }
        return weight;
    }

    private static long weight(@Nullable String text) {
        return text == null ? 0 : 40 + 2L * text.length();
    }

    /** The value of a user property as a number of up to nine digits; 0 if no property with this key has one. */
    public int number(String key) {
        for (UserProperty property : userProperties) {
            if (property.key().equals(key) && NUMBER.matcher(property.value()).matches()) {
                return Integer.parseInt(property.value());
            }
        }
        return 0;
    }

    /** A copy with other user properties. */
    public MessageProperties withUserProperties(List<UserProperty> others) {
        return new MessageProperties(payloadFormat, messageExpiry, contentType, responseTopic, correlationData, others);
    }

    /** Whether the Response Topic contains a wildcard or U+0000, which MQTT forbids. */
    public boolean hasInvalidResponseTopic() {
        return responseTopic != null && responseTopic.chars().anyMatch(c -> c == '#' || c == '+' || c == 0);
    }

    public MessageProperties withResponseTopic(@Nullable String topic) {
        return new MessageProperties(payloadFormat, messageExpiry, contentType, topic, correlationData, userProperties);
    }

    /** A copy with another Message Expiry Interval, in seconds. */
    public MessageProperties withMessageExpiry(long seconds) {
        return new MessageProperties(
                payloadFormat, seconds, contentType, responseTopic, correlationData, userProperties);
    }
}
