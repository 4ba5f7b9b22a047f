package dev.mqttdq.store;

import dev.mqttdq.message.ApplicationMessage;
import org.jspecify.annotations.Nullable;

/**
 * A message on disk.
 *
 * @param offset its position in the partition, growing by one with each message, never reused
 * @param key the key that it was appended with
 * @param origin the meaning of that key for a bridge
 * @param recovered whether it comes from an orphaned queue that its bridge has adopted after it had sent newer
 *     messages, so that it is out of order
 */
public record StoredMessage(
        long offset, ApplicationMessage message, @Nullable String key, Origin origin, boolean recovered) {

    public StoredMessage(long offset, ApplicationMessage message, @Nullable String key) {
        this(offset, message, key, Origin.of(key), false);
    }

    public StoredMessage asRecovered() {
        return new StoredMessage(offset, message, key, origin, true);
    }

    /** When the message first reached the bridge, which for a replayed one is before it was stored. */
    public long firstArrivalMillis() {
        return origin instanceof Origin.Replayed replayed ? replayed.arrivedAtMillis() : message.arrivedAtMillis();
    }
}
