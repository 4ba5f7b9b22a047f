package dev.mqttdq.mqtt.packet;

import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.UserProperty;
import org.jspecify.annotations.Nullable;

/** A PUBLISH exactly as it is sent to the broker. The properties are omitted before MQTT 5. */
public record OutboundPublish(String topic, byte[] payload, Qos qos, boolean retain, MessageProperties properties) {

    private static final int LENGTH_PREFIX = 2;

    /** The packet's size on the wire of MQTT 5, in bytes (MQTT 5.0 sections 2.1 and 3.3). */
    public long packetSize() {
        long properties = propertiesSize();
        long packetId = qos == Qos.AT_MOST_ONCE ? 0 : 2;
        long remaining = string(topic) + packetId + variableInteger(properties) + properties + payload.length;
        return 1 + variableInteger(remaining) + remaining;
    }

    private long propertiesSize() {
        long size = property(properties.contentType()) + property(properties.responseTopic());
        if (properties.payloadFormat() != null && properties.payloadFormat() == 1) {
            // 0 is the default and not sent.
            size += 2;
        }
        if (properties.messageExpiry() != null) {
            size += 5;
        }
        byte[] correlationData = properties.correlationData();
        if (correlationData != null) {
            size += 1 + LENGTH_PREFIX + correlationData.length;
        }
        for (UserProperty property : properties.userProperties()) {
            size += 1L + string(property.key()) + string(property.value());
        }
        return size;
    }

    private static long property(@Nullable String value) {
        return value == null ? 0 : 1L + string(value);
    }

    private static long string(String value) {
        return LENGTH_PREFIX + (long) utf8Length(value);
    }

    /** Returns the length of a text in UTF-8, without encoding it. */
    public static int utf8Length(String text) {
        int length = text.length();
        for (int i = 0; i < text.length(); i++) {
            char each = text.charAt(i);
            if (each >= 0x800 && !Character.isSurrogate(each)) {
                length += 2;
            } else if (each >= 0x80) {
                // This includes surrogates: each half of a pair accounts for two of the pair's four bytes.
                length++;
            }
        }
        return length;
    }

    /** Returns the size of a Variable Byte Integer, which stores seven bits in each byte (section 1.5.5). */
    private static int variableInteger(long value) {
        int bytes = 1;
        for (long rest = value >> 7; rest > 0; rest >>= 7) {
            bytes++;
        }
        return bytes;
    }
}
