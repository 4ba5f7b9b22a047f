package dev.mqttdq.store;

/**
 * How soon the messages of a bridge's backlog expire, by their Message Expiry Interval or the maximum age.
 *
 * @param requiredRate the messages a second that must leave the partition so that none expires
 * @param firstInMillis the time until the first one expires; {@link Long#MAX_VALUE} if none will
 */
public record BacklogExpiry(double requiredRate, long firstInMillis) {

    public static final BacklogExpiry NEVER = new BacklogExpiry(0, Long.MAX_VALUE);
}
