package dev.mqttdq.store;

import dev.mqttdq.message.ApplicationMessage;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of {@link PartitionQueue#append(ApplicationMessage, String, AppendListener)}.
 *
 * @param bound the maximum size of its record
 */
public record Append(ApplicationMessage message, @Nullable String key, AppendListener listener, long bound) {

    /** The key of a bridge's resent dead letter, which under {@code keep = latest} must not replace a newer value. */
    public static final String RESENT = "resent";

    /** Starts the key of a bridge's restored retained message, which under {@code keep = latest} replaces nothing. */
    public static final String RESTORED = "restored ";

    /**
     * Starts the key of a replayed message, and is followed by its original arrival time. It replaces nothing either.
     */
    private static final String REPLAYED = "replayed ";

    public static String replayedKey(long arrivedAtMillis) {
        return REPLAYED + arrivedAtMillis;
    }

    public static boolean isReplayed(@Nullable String key) {
        return key != null && key.startsWith(REPLAYED);
    }

    /** An imported message is sent like a replayed one, but is stored with its original arrival time. */
    public static boolean isImported(StoredMessage stored) {
        return isReplayed(stored.key())
                && originalArrival(stored) == stored.message().arrivedAtMillis();
    }

    public static boolean isResent(@Nullable String key) {
        return RESENT.equals(StreamKeys.withoutStream(key));
    }

    /** When a message first reached the bridge, which for a replayed one is before it was stored. */
    public static long originalArrival(StoredMessage stored) {
        String key = isReplayed(stored.key()) ? StreamKeys.withoutStream(stored.key()) : null;
        return key == null ? stored.message().arrivedAtMillis() : Long.parseLong(key.substring(REPLAYED.length()));
    }

    public static boolean isRestored(@Nullable String key) {
        return key != null && key.startsWith(RESTORED);
    }

    public Append(ApplicationMessage message, @Nullable String key, AppendListener listener) {
        this(message, key, listener, RecordSize.HEADER_BYTES + RecordSize.bound(message, key));
    }
}
