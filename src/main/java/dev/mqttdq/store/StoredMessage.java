package dev.mqttdq.store;

import dev.mqttdq.message.ApplicationMessage;
import org.jspecify.annotations.Nullable;

/**
 * A message on disk.
 *
 * @param offset its position in the partition, growing by one with each message, never reused
 * @param key the key that it was appended with
 * @param recovered whether it comes from an orphaned queue that its bridge has adopted after sending newer messages
 */
public record StoredMessage(
        long offset, ApplicationMessage message, @Nullable String key, boolean recovered) {

    public StoredMessage(long offset, ApplicationMessage message, @Nullable String key) {
        this(offset, message, key, false);
    }

    public StoredMessage asRecovered() {
        return new StoredMessage(offset, message, key, true);
    }
}
