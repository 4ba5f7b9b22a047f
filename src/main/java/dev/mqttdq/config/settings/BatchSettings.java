package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.Live;
import dev.mqttdq.config.value.Outbound;
import dev.mqttdq.config.value.Quiet;
import jakarta.validation.constraints.Min;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * How a bridge packs its messages into compressed batches, and how it receives them.
 *
 * @param topic Topic at the remote for the bridge's batches. Setting it turns batching on. Give each site its own.
 *     Turning batching on or off rebuilds the bridge.
 * @param maxDelay Longest time for which a message waits for others to join its batch. At most one hour.
 * @param maxBytes Maximum compressed size of a batch, from 1KB to 1MB. A larger message travels as a batch of one.
 * @param receipts Whether a message stays queued until the receiving mqtt-dq confirms that it is on disk there.
 * @param listenOnly Whether a bridge with {@code unbatch} stores the batches that it sees, and never confirms one. Set
 *     it on every receiver of a batch topic but one.
 */
public record BatchSettings(
        @Quiet @Outbound @Nullable String topic,
        @Quiet @Live @DefaultValue("1s") @Min(0) Duration maxDelay,
        @Quiet @Live @DefaultValue("64KB") long maxBytes,
        @Quiet @Outbound @DefaultValue("false") boolean receipts,
        @Quiet @DefaultValue("false") boolean listenOnly) {

    public boolean isEnabled() {
        return topic != null;
    }
}
