package dev.mqttdq.store;

import dev.mqttdq.message.ApplicationMessage;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of {@link PartitionQueue#append(ApplicationMessage, String, AppendListener)}.
 *
 * @param bound the maximum size of its record
 */
public record Append(ApplicationMessage message, @Nullable String key, AppendListener listener, long bound) {

    public Append(ApplicationMessage message, @Nullable String key, AppendListener listener) {
        this(message, key, listener, RecordSize.HEADER_BYTES + RecordSize.bound(message, key));
    }
}
