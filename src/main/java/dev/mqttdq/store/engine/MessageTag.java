package dev.mqttdq.store.engine;

import org.jspecify.annotations.Nullable;

/**
 * The metadata that a partition needs to replace, prioritize, group or expire a message.
 *
 * @param bytes the size of its record
 * @param resentArrival the original arrival time of a resent dead letter; {@link Long#MAX_VALUE} for any other message
 * @param group empty if the partition has no groups
 */
public record MessageTag(
        long offset, int bytes, @Nullable KeyHash key, long resentArrival, int priority, String group, Times times) {

    /**
     * The times that decide when a message is due and when it expires.
     *
     * @param dueMillis the end of the message's delay, or else its arrival time
     * @param expirySeconds its Message Expiry Interval, if it has one
     */
    public record Times(
            long arrivedAtMillis, long dueMillis, @Nullable Long expirySeconds) {}
    /** The first half of a key's SHA-256. */
    public record KeyHash(long high, long low) {}
}
