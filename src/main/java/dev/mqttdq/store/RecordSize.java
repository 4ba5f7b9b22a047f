package dev.mqttdq.store;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.UserProperty;
import org.jspecify.annotations.Nullable;

/** The space that a message needs in the store, known before {@code RecordCodec} encodes it. */
public final class RecordSize {

    /** The length and the checksum before each record's body. */
    public static final int HEADER_BYTES = 8;

    /** The version, the arrival time and the flags. */
    public static final int FIXED_BYTES = 10;

    private RecordSize() {}

    /** An upper bound of the encoded size; exact except for the UTF-8 length of its strings. */
    public static long bound(ApplicationMessage message, @Nullable String key) {
        long bytes = FIXED_BYTES + bound(key) + bound(message.topic()) + message.payload().length;
        MessageProperties properties = message.properties();
        if (properties.isEmpty()) {
            return bytes;
        }
        bytes += 10 + bound(properties.contentType()) + bound(properties.responseTopic());
        byte[] correlationData = properties.correlationData();
        if (correlationData != null) {
            bytes += 4 + correlationData.length;
        }
        for (UserProperty property : properties.userProperties()) {
            bytes += bound(property.key()) + bound(property.value());
        }
        return bytes;
    }

    private static long bound(@Nullable String string) {
        return string == null ? 0 : 4 + 3L * string.length();
    }
}
