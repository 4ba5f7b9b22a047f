package dev.mqttdq.store;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Adds a stream ID to the key of a message that a batching bridge stores. The ID and the offset identify the message to
 * the receiver. The ID is new each time a partition is opened, so that no purge, restored backup or power failure gives
 * two messages one identity.
 */
public final class StreamKeys {

    private static final char SEPARATOR = '\0';

    private StreamKeys() {}

    /** @param stream null leaves the key as it is */
    public static @Nullable String withStream(@Nullable String key, @Nullable String stream) {
        return stream == null ? key : Objects.requireNonNullElse(key, "") + SEPARATOR + stream;
    }

    /** Null if the message was stored without batching. */
    public static @Nullable String stream(@Nullable String key) {
        return key == null || key.indexOf(SEPARATOR) < 0 ? null : key.substring(key.indexOf(SEPARATOR) + 1);
    }

    /** Reverses {@link #withStream}. */
    public static @Nullable String withoutStream(@Nullable String key) {
        int end = key == null ? -1 : key.indexOf(SEPARATOR);
        if (key == null || end < 0) {
            return key;
        }
        return end == 0 ? null : key.substring(0, end);
    }
}
