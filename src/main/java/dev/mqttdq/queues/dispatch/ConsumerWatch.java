package dev.mqttdq.queues.dispatch;

import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.message.Printable;
import dev.mqttdq.response.queue.QueueFinding;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Times the consumers' work. It enforces {@code ack_timeout}, and finds stalls for the status. It runs no timer while
 * the queue is idle. Confined to the queue's loop.
 */
final class ConsumerWatch {

    /** As for a bridge. A longer {@code ack_timeout} replaces it. */
    private static final Duration STALL_LIMIT = Duration.ofSeconds(60);

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final TaskLoop loop;
    private final Redelivery redelivery;
    private final Dispatcher.Counters counters;
    private final java.util.function.Consumer<Consumer> onTimeout;

    /** The consumers that were not idle at the last check, or got a message since. */
    private final Set<Consumer> busy = new LinkedHashSet<>();

    private long timeoutNanos;
    private @Nullable Future<?> timer;

    ConsumerWatch(
            TaskLoop loop,
            Redelivery redelivery,
            Dispatcher.Counters counters,
            java.util.function.Consumer<Consumer> onTimeout) {
        this.loop = loop;
        this.redelivery = redelivery;
        this.counters = counters;
        this.onTimeout = onTimeout;
    }

    /** Applies to the messages in flight too. 0 disables the timeout. */
    void setTimeout(Duration timeout) {
        timeoutNanos = timeout.toNanos();
        if (timer != null) {
            timer.cancel(false);
            check();
        }
    }

    /** Call it whenever a consumer is offered a message. */
    void watch(Consumer consumer) {
        busy.add(consumer);
        if (timer == null) {
            schedule();
        }
    }

    /** Withdraws the findings, because the counters outlive this dispatcher. */
    void close() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
        counters.findings = List.of();
    }

    private void schedule() {
        long delay = INTERVAL.toNanos();
        if (timeoutNanos > 0) {
            long now = loop.nanoTime();
            long longest = busy.stream()
                    .mapToLong(consumer -> consumer.workingNanos(now))
                    .max()
                    .orElse(0);
            delay = Math.min(delay, Math.max(0, timeoutNanos - longest));
        }
        timer = loop.schedule(Duration.ofNanos(delay), this::check);
    }

    private void check() {
        long now = loop.nanoTime();
        busy.removeIf(Consumer::isIdle);
        if (timeoutNanos > 0) {
            busy.stream()
                    .filter(consumer -> consumer.workingNanos(now) >= timeoutNanos)
                    .toList()
                    .forEach(onTimeout);
        }
        counters.findings = findings(now);
        timer = null;
        if (!busy.isEmpty() || redelivery.isRetrying()) {
            schedule();
        }
    }

    private List<QueueFinding> findings(long now) {
        Map<QueueFinding.Kind, QueueFinding> found = new EnumMap<>(QueueFinding.Kind.class);
        long limit = Math.max(STALL_LIMIT.toNanos(), timeoutNanos);
        for (Consumer consumer : busy) {
            if (consumer.stalledNanos(now) > limit) {
                found.computeIfAbsent(
                        consumer.group() == null ? QueueFinding.Kind.STALLED : QueueFinding.Kind.GROUP_STALLED,
                        kind -> kind.with("consumer " + Printable.of(consumer.clientId())
                                + " has not acknowledged a message for over "
                                + Duration.ofNanos(limit).toSeconds()
                                + " s; restart it if it hangs, or set ack_timeout above the longest job"));
            }
        }
        String failure = redelivery.lastingFailure();
        if (failure != null) {
            String effect = redelivery.isFull()
                    ? "so many messages are being retried that new ones wait"
                    : "some messages are being retried";
            found.computeIfAbsent(
                    QueueFinding.Kind.RETRYING,
                    kind -> kind.with(effect + " (" + Printable.of(failure) + "); check that consumer"));
        }
        return List.copyOf(found.values());
    }
}
