package dev.mqttdq.queues;

import dev.mqttdq.cache.BoundedMap;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.Printable;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueCounters;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the messages that a queue's limits remove, at a bounded rate, and remembers the groups that lost messages most
 * recently. Thread-safe.
 */
final class Evictions implements QueueCounters.EvictionObserver {

    private static final Logger log = LoggerFactory.getLogger(Evictions.class);
    private static final int NAMED_GROUPS = 3;

    private final Supplier<String> queue;
    private final Predicate<DropReason> deadLettered;
    private final LongSupplier nanoTime;
    private final Map<DropReason, Recent> byReason = new EnumMap<>(DropReason.class);

    /**
     * The recent evictions for one reason.
     *
     * @param groups the time at which each group last lost a message, the most recent last
     */
    private record Recent(RepeatedWarning warning, BoundedMap<String, Long> groups) {}

    Evictions(Supplier<String> queue, Predicate<DropReason> deadLettered, LongSupplier nanoTime) {
        this.queue = queue;
        this.deadLettered = deadLettered;
        this.nanoTime = nanoTime;
    }

    static String cause(DropReason reason) {
        return switch (reason) {
            case LIMIT -> "the queue exceeded its limits";
            case GROUP_LIMIT -> "its group exceeded limits.max_group_message_count";
            default -> "it was older than data_retention_period";
        };
    }

    @Override
    public void evicting(DropReason reason, @Nullable String group) {
        if (!reason.isEviction()) {
            return;
        }
        remember(reason, group)
                .warning()
                .warn(suppressed -> log.warn(
                        "Queue {}: {} a message because {}{}; check the consumers, or raise the limit{}",
                        queue.get(),
                        deadLettered.test(reason) ? "dead-lettered" : "dropped",
                        cause(reason),
                        latestGroups(reason),
                        RepeatedWarning.suppressed(suppressed)));
    }

    private synchronized Recent remember(DropReason reason, @Nullable String group) {
        Recent recent = byReason.computeIfAbsent(
                reason, any -> new Recent(new RepeatedWarning(nanoTime), new BoundedMap<>(NAMED_GROUPS)));
        if (group != null) {
            long now = nanoTime.getAsLong();
            recent.groups().values().removeIf(at -> now - at > WarningKind.EVENT_VISIBLE.toNanos());
            recent.groups().putLast(group, now);
        }
        return recent;
    }

    /**
     * A suffix for a warning, which names the groups that lost messages most recently; empty if the messages had no
     * group.
     */
    synchronized String latestGroups(DropReason reason) {
        Recent recent = byReason.get(reason);
        if (recent == null || recent.groups().isEmpty()) {
            return "";
        }
        return recent.groups().keySet().stream()
                .map(Printable::of)
                .collect(Collectors.joining(", ", " (latest groups: ", ")"));
    }
}
