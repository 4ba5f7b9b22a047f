package dev.mqttdq.queues.dispatch;

import dev.mqttdq.cache.BoundedMap;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.message.Printable;
import dev.mqttdq.response.queue.QueueFinding;
import dev.mqttdq.response.queue.QueueFinding.Kind;
import dev.mqttdq.store.GroupQuery;
import dev.mqttdq.store.PartitionQueue;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reports the groups whose own consumers keep failing, or keep displacing each other. Confined to the queue's loop. */
final class GroupProblems {

    static final String DEVICE_ADVICE = "if its consumers are devices, set consumers = devices on the queue";

    private static final int REPORTED_FAILURES = 3;
    private static final int REPORTED_TAKEOVERS = 4;
    private static final int MAX_FAILURES = 32;
    private static final int MAX_NAMED_GROUPS = 5;
    private static final int MAX_COUNTED_GROUPS = 10_000;

    /**
     * Limits {@link #withLostCommand}. The limit is high because an outage can affect a whole fleet. A group that is
     * dropped from the set has its retries no longer slowed down, and could lose its next command within seconds.
     */
    private static final int MAX_PROTECTED_GROUPS = 100_000;

    private static final Duration BACKLOG_CHECK = Duration.ofSeconds(10);

    /**
     * A failure is shown for this long, plus {@code ack_timeout}. If no further failure follows, the device is assumed
     * to be merely offline.
     */
    private static final Duration FAILURE_SHOWN = Duration.ofMinutes(10);

    private static final Duration TAKEOVER_SHOWN = Duration.ofMinutes(2);

    /**
     * Takeovers that follow each other within this time suggest two live clients, because no device sleeps or restarts
     * that often.
     */
    private static final Duration RAPID_TAKEOVER = Duration.ofSeconds(2);

    /**
     * How a consumer took over its group from another.
     *
     * @param streak the number of consecutive takeovers that suggest two live clients
     */
    record Takeover(String displacedClientId, long atNanos, int streak) {}

    private record Failure(String group, Kind kind, String text, long untilNanos) {}

    private final PartitionQueue store;
    private final TaskLoop loop;

    /**
     * The number of failures since each group's last acknowledgement. They are counted per group, because the count of
     * a message is lost when that message is replaced or expires.
     */
    private final Map<String, Integer> streaks = new BoundedMap<>(MAX_COUNTED_GROUPS);

    /**
     * The groups in which a command became a dead letter after lost connections, and that have acknowledged nothing
     * since. Their retries are slowed down.
     */
    private final Set<String> withLostCommand = BoundedMap.newSet(MAX_PROTECTED_GROUPS);

    /** The latest first. */
    private final Deque<Failure> failures = new ArrayDeque<>(0);

    private @Nullable QueueFinding contested;
    private long contestedUntilNanos;
    private long checkedAtNanos;

    GroupProblems(PartitionQueue store, TaskLoop loop) {
        this.store = store;
        this.loop = loop;
        checkedAtNanos = loop.nanoTime();
    }

    /** Counts a failed delivery, and reports its group once that has failed often enough. */
    void failed(MessageQueueSettings settings, DeliveryState message, Kind kind, String cause) {
        count(settings, message, kind, cause, advice(settings));
    }

    /** Like {@link #failed}, for a delivery that does not count towards {@code max_deliveries}. */
    void unacknowledged(MessageQueueSettings settings, DeliveryState message, String cause) {
        count(
                settings,
                message,
                Kind.GROUP_FAILING,
                cause,
                "check that client and its link; these disconnects do not count towards max_deliveries, so the message stays until it is acknowledged, expires or is cancelled");
    }

    void unmatched(MessageQueueSettings settings, DeliveryState message, String cause) {
        if (message.group != null) {
            show(
                    settings,
                    message.group,
                    Kind.GROUP_FAILING,
                    "waits, because " + cause
                            + "; make the device subscribe to that topic, or cancel the message if its topic is wrong");
        }
    }

    void lostCommand(@Nullable String group) {
        if (group != null) {
            withLostCommand.add(group);
        }
    }

    boolean hasLostCommand(@Nullable String group) {
        return withLostCommand.contains(group);
    }

    private void count(MessageQueueSettings settings, DeliveryState message, Kind kind, String cause, String advice) {
        String group = message.group;
        if (group == null) {
            return;
        }
        int streak = streaks.merge(group, 1, Integer::sum);

        if (Math.max(streak, message.failures) < REPORTED_FAILURES) {
            return;
        }
        String count = message.failures >= streak
                ? "one message " + message.failures + " times"
                : streak + " deliveries in a row";
        show(settings, group, kind, "has failed " + count + " (" + Printable.of(cause) + "); " + advice);
    }

    private void show(MessageQueueSettings settings, String group, Kind kind, String problem) {
        String text = "group " + Printable.of(group) + " " + problem;
        failures.removeIf(failure -> failure.group.equals(group));
        long until = loop.nanoTime() + FAILURE_SHOWN.plus(settings.ackTimeout()).toNanos();
        failures.addFirst(new Failure(group, kind, text, until));
        if (failures.size() > MAX_FAILURES) {
            failures.removeLast();
        }
    }

    private static String advice(MessageQueueSettings settings) {
        if (settings.consumers() == null) {
            return DEVICE_ADVICE;
        }
        if (settings.maxDeliveries() < 0) {
            return "check that client, or set max_deliveries so that the group continues";
        }
        return "check that client; a message that fails " + settings.maxDeliveries()
                + " times is dead-lettered, and the group continues";
    }

    void acknowledged(@Nullable String group) {
        withLostCommand.remove(group);
        if (!streaks.isEmpty() || !failures.isEmpty()) {
            streaks.remove(group);
            failures.removeIf(failure -> failure.group.equals(group));
        }
    }

    /**
     * Removes a group's failure from the status if the group has no backlog any more. This must be polled, because the
     * store drops and deletes queued messages without telling the dispatcher. If the query fails, the failure stays.
     */
    private void withdrawWithoutBacklog(Failure failure) {
        store.groups(new GroupQuery(failure.group, "", GroupQuery.Order.NAME, 1))
                .thenAcceptAsync(
                        first -> {
                            if (first.stream().noneMatch(found -> found.group().equals(failure.group))) {
                                failures.remove(failure);
                            }
                        },
                        loop::execute);
    }

    /**
     * Records a takeover, and reports the group if two live clients seem to compete for it. A single device that
     * reconnects also displaces its old connection. But it does not do so in rapid succession, and does not alternate
     * between two client IDs.
     */
    void displaced(String group, Consumer previous, Consumer next) {
        long now = loop.nanoTime();
        Takeover last = previous.takeover;
        int streak = 1;
        if (last != null) {
            boolean alternates = next.clientId().equals(last.displacedClientId)
                    && !next.clientId().equals(previous.clientId());
            if (alternates || now - last.atNanos < RAPID_TAKEOVER.toNanos()) {
                streak += last.streak;
            }
        }
        next.takeover = new Takeover(previous.clientId(), now, streak);
        if (streak >= REPORTED_TAKEOVERS) {
            contested = Kind.GROUP_CONTESTED.with("clients " + Printable.of(previous.clientId()) + " and "
                    + Printable.of(next.clientId()) + " keep displacing each other from group " + Printable.of(group)
                    + ", so each misses some messages; give each client a group of its own");
            contestedUntilNanos = now + TAKEOVER_SHOWN.toNanos();
        }
    }

    void addFindings(Map<Kind, QueueFinding> found) {
        long now = loop.nanoTime();
        failures.removeIf(failure -> now - failure.untilNanos >= 0);
        if (now - checkedAtNanos >= BACKLOG_CHECK.toNanos()) {
            checkedAtNanos = now;
            List.copyOf(failures).forEach(this::withdrawWithoutBacklog);
        }

        failures.stream()
                .collect(Collectors.groupingBy(Failure::kind))
                .forEach((kind, ofKind) -> found.put(kind, kind.with(describe(ofKind))));
        if (contested != null && now - contestedUntilNanos < 0) {
            found.put(Kind.GROUP_CONTESTED, contested);
        }
    }

    private static String describe(List<Failure> failures) {
        String others = failures.stream()
                .limit(MAX_NAMED_GROUPS)
                .skip(1)
                .map(failure -> Printable.of(failure.group))
                .collect(Collectors.joining(", "));
        return failures.get(0).text + (others.isEmpty() ? "" : " (also failing: " + others + ")");
    }
}
