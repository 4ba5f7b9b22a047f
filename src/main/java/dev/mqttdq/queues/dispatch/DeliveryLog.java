package dev.mqttdq.queues.dispatch;

import dev.mqttdq.cache.BoundedMap;
import dev.mqttdq.config.settings.MessageQueueSettings;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Remembers who got each message and how often, until its outcome is recorded. Confined to the queue's loop.
 */
public final class DeliveryLog {

    /** Beyond this, the oldest entries are forgotten, and their outcomes name no client. */
    private static final int MAX_ENTRIES = 200_000;

    /**
     * The deliveries of one message.
     *
     * @param clientId the client that acknowledged the message, or else the last one that received it
     * @param reasonCode the reason code of that client's PUBACK; null if it sent none
     */
    public record Entry(
            int deliveries,
            @Nullable String clientId,
            @Nullable String username,
            @Nullable Integer reasonCode) {}

    private final Map<Long, Entry> byOffset = new BoundedMap<>(MAX_ENTRIES);
    private boolean enabled;

    void reconfigure(MessageQueueSettings settings) {
        enabled = settings.outcomeQueue() != null;
        if (!enabled) {
            byOffset.clear();
        }
    }

    void delivered(long offset, Consumer consumer) {
        if (enabled) {
            byOffset.put(
                    offset, new Entry(take(offset).deliveries + 1, consumer.clientId(), consumer.username(), null));
        }
    }

    void responded(long offset, Consumer consumer, int reasonCode) {
        if (enabled) {
            byOffset.computeIfPresent(
                    offset,
                    (same, entry) -> new Entry(entry.deliveries, consumer.clientId(), consumer.username(), reasonCode));
        }
    }

    public Entry take(long offset) {
        return Objects.requireNonNullElse(byOffset.remove(offset), new Entry(0, null, null, null));
    }
}
