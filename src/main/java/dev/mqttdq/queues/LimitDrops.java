package dev.mqttdq.queues;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.response.QueueStats;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueCounters;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Reports a queue that drops messages at its size limits, for five minutes after a drop is noticed. Thread-safe. */
final class LimitDrops {

    private static final long SHOWN_NANOS = Duration.ofMinutes(5).toNanos();

    private final QueueCounters counters;
    private long seen;
    private @Nullable Long noticedAtNanos;

    LimitDrops(QueueCounters counters) {
        this.counters = counters;
    }

    /** Null if no message was lost recently. */
    synchronized @Nullable String problem(MessageQueueSettings settings, long nowNanos) {
        long dropped = counters.drop(DropReason.LIMIT) - counters.inherited(DropReason.LIMIT);
        if (dropped > seen && !settings.deadLetterLimits()) {
            noticedAtNanos = nowNanos;
        }
        seen = dropped;
        return noticedAtNanos == null || nowNanos - noticedAtNanos >= SHOWN_NANOS
                ? null
                : QueueStats.DROPPING_AT_LIMITS;
    }
}
