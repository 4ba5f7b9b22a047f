package dev.mqttdq.store;

import dev.mqttdq.message.BridgeMessage;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of {@link PartitionQueue#append(BridgeMessage, String, AppendListener)}.
 *
 * @param bound the maximum size of its record
 */
public record Append(BridgeMessage message, @Nullable String key, AppendListener listener, long bound) {

    /** The key of a bridge's resent dead letter, which under {@code keep = latest} must not replace a newer value. */
    public static final String RESENT = "resent";

    /** Starts the key of a bridge's restored retained message, which under {@code keep = latest} replaces nothing. */
    public static final String RESTORED = "restored ";

    public static boolean isRestored(@Nullable String key) {
        return key != null && key.startsWith(RESTORED);
    }

    public Append(BridgeMessage message, @Nullable String key, AppendListener listener) {
        this(message, key, listener, Block.RECORD_HEADER_BYTES + RecordCodec.bound(message, key));
    }
}
