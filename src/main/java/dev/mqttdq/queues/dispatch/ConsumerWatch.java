package dev.mqttdq.queues.dispatch;

import dev.mqttdq.config.settings.MessageQueueSettings;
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
 * Times the consumers' work. It enforces {@code ack_timeout} for workers, and finds stalls for the status. It runs no
 * timer while the queue is idle. Confined to the queue's loop.
 */
final class ConsumerWatch {

    /**
     * A consumer that makes no progress for this long is reported as stalled; bridges use the same limit. A longer
     * {@code ack_timeout} replaces it for workers, and any {@code ack_timeout} is added to it for devices.
     */
    private static final Duration STALL_LIMIT = Duration.ofSeconds(60);

    /** The shorter stall limit for a group's consumer while a newer connection waits for the same group. */
    private static final Duration SUCCESSOR_LIMIT = Duration.ofSeconds(10);

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final String WINDOW_FULL =
            "messages that it has not acknowledged use up its Receive Maximum or consumer_max_inflight";

    /** How long the status names a consumer that was disconnected. */
    private static final Duration DISCONNECT_SHOWN = Duration.ofMinutes(5);

    private final TaskLoop loop;
    private final Redelivery redelivery;
    private final Consumers consumers;
    private final GroupProblems groupProblems;
    private final Dispatcher.Counters counters;
    private final java.util.function.Consumer<Consumer> onTimeout;

    /** The consumers that were not idle at the last check, or got a message since. */
    private final Set<Consumer> busy = new LinkedHashSet<>();

    private long timeoutNanos;
    private long stallLimitNanos;
    private MessageQueueSettings.@Nullable ConsumerType consumerType;
    private int window;
    private boolean limitsDeliveries;
    private @Nullable Future<?> timer;
    private @Nullable QueueFinding lastDisconnect;
    private long lastDisconnectNanos;

    ConsumerWatch(
            TaskLoop loop,
            Redelivery redelivery,
            Consumers consumers,
            GroupProblems groupProblems,
            Dispatcher.Counters counters,
            java.util.function.Consumer<Consumer> onTimeout) {
        this.loop = loop;
        this.redelivery = redelivery;
        this.consumers = consumers;
        this.groupProblems = groupProblems;
        this.counters = counters;
        this.onTimeout = onTimeout;
    }

    /** Applies new settings, also to the messages that are already in flight. */
    void reconfigure(MessageQueueSettings settings) {
        consumerType = settings.consumers();
        window = settings.consumerMaxInflight();
        limitsDeliveries = settings.maxDeliveries() > 0;
        long configured = settings.ackTimeout().toNanos();
        if (settings.servesDevices()) {
            // The listener enforces ack_timeout for devices, because only it knows when a device could respond.
            timeoutNanos = 0;
            stallLimitNanos = STALL_LIMIT.toNanos() + configured;
        } else {
            timeoutNanos = configured;
            stallLimitNanos = Math.max(STALL_LIMIT.toNanos(), configured);
        }
        if (timer != null) {
            timer.cancel(false);
            check();
        }
    }

    /** Call it whenever a consumer is offered a message, or takes over a group. */
    void watch(Consumer consumer) {
        busy.add(consumer);
        if (timer == null) {
            schedule();
        }
    }

    /** Stops the timer and clears the findings. The counters outlive this dispatcher, and would keep showing them. */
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
        busy.removeIf(consumer -> consumer.isIdle() && !consumer.isBlockedBySkipped());
        if (timeoutNanos > 0) {
            busy.stream()
                    .filter(consumer -> consumer.workingNanos(now) >= timeoutNanos)
                    .toList()
                    .forEach(onTimeout);
            busy.stream()
                    .filter(consumer -> mustReconnect(consumer, now))
                    .toList()
                    .forEach(consumer -> disconnect(consumer, now));
        }
        counters.findings = findings(now);
        timer = null;
        if (!busy.isEmpty() || redelivery.isRetrying() || !counters.findings.isEmpty()) {
            schedule();
        }
    }

    /**
     * Whether to disconnect a consumer whose window is full of timed-out deliveries. MQTT allows no further message
     * until the client acknowledges one, so only a new connection frees the window.
     *
     * <p>A disconnect discards the client's late acknowledgements, so without {@code max_deliveries} a slow job would
     * be repeated for ever. The consumer is therefore disconnected only if that limit is set. A client that has skipped
     * no message may be working on a slow one, and gets more time.
     */
    private boolean mustReconnect(Consumer consumer, long now) {
        long graceNanos = consumer.hasSkipped() ? timeoutNanos : stallLimitNanos;
        return limitsDeliveries
                && consumer.isFullOfTimeouts(window)
                && consumer.stalledNanos(now) - timeoutNanos >= graceNanos;
    }

    private void disconnect(Consumer consumer, long now) {
        lastDisconnect = QueueFinding.Kind.STALLED.with("consumer " + Printable.of(consumer.clientId())
                + " was disconnected, because " + WINDOW_FULL + "; make it acknowledge or reject every message");
        lastDisconnectNanos = now;
        busy.remove(consumer);
        consumer.disconnectAfterTimeouts();
    }

    private List<QueueFinding> findings(long now) {
        Map<QueueFinding.Kind, QueueFinding> found = new EnumMap<>(QueueFinding.Kind.class);
        groupProblems.addFindings(found);
        busy.forEach(consumer -> addStall(consumer, consumer.stalledNanos(now), found));
        if (lastDisconnect != null && now - lastDisconnectNanos < DISCONNECT_SHOWN.toNanos()) {
            found.putIfAbsent(QueueFinding.Kind.STALLED, lastDisconnect);
        }
        String failure = redelivery.lastingFailure();
        if (failure != null) {
            String effect = redelivery.isFull()
                    ? "so many messages are being retried that new ones wait"
                    : "some messages are being retried";
            found.computeIfAbsent(
                    QueueFinding.Kind.RETRYING,
                    kind -> kind.with(effect + " (" + Printable.of(failure)
                            + "); check that consumer, or set max_deliveries to turn such messages into dead letters"));
        }
        return List.copyOf(found.values());
    }

    private void addStall(Consumer consumer, long stalledNanos, Map<QueueFinding.Kind, QueueFinding> found) {
        // A newer connection for the same group may be the same device after a reconnect, which now waits behind its
        // own dead connection. Report that stall sooner.
        boolean blocksSuccessor =
                consumerType == null && stalledNanos > SUCCESSOR_LIMIT.toNanos() && consumers.hasSuccessor(consumer);
        if (stalledNanos > stallLimitNanos) {
            found.computeIfAbsent(kindOfStall(consumer), kind -> kind.with(describe(consumer, stallLimitNanos)));
        } else if (blocksSuccessor) {
            found.computeIfAbsent(
                    QueueFinding.Kind.GROUP_STALLED, kind -> kind.with(describe(consumer, SUCCESSOR_LIMIT.toNanos())));
        }
    }

    private QueueFinding.Kind kindOfStall(Consumer consumer) {
        if (consumer.group() == null || consumerType == MessageQueueSettings.ConsumerType.WORKERS) {
            return QueueFinding.Kind.STALLED;
        }
        return QueueFinding.Kind.GROUP_STALLED;
    }

    private String describe(Consumer consumer, long limitNanos) {
        String stall = "consumer " + Printable.of(consumer.clientId()) + " has not acknowledged a message for over "
                + Duration.ofNanos(limitNanos).toSeconds() + " s";
        String advice = timeoutNanos == 0
                ? "restart it if it hangs, or set ack_timeout above the longest job"
                : "restart it if it hangs, and make it acknowledge or reject every message";
        if (timeoutNanos > 0 && !limitsDeliveries && consumer.isFullOfTimeouts(window)) {
            advice = WINDOW_FULL + "; " + advice + ", or set max_deliveries to have it disconnected";
        }
        String group = consumer.group();
        if (group == null) {
            return stall + "; " + advice;
        }
        return stall + ", so group " + Printable.of(group) + " waits; "
                + (consumerType == null ? GroupProblems.DEVICE_ADVICE + "; otherwise " + advice : advice);
    }
}
