package dev.mqttdq.ingress;

import dev.mqttdq.loop.TaskLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Collects received messages for up to {@code queue.commit_interval}, so that they are stored with one fsync.
 * Thread-safe.
 *
 * <p>A broker stops sending at its in-flight limit, and drops messages once its queue behind that limit is full. It
 * does not announce the limit. The window therefore closes early whenever messages are unacknowledged and the next one
 * is overdue.
 *
 * <p>A wait that ends with a single message has saved no write. After each such wait in a row, twice as many single
 * messages are passed on without waiting, so a publisher that awaits each acknowledgement keeps its speed.
 */
final class CommitWindow {

    /** The smallest default in-flight limit among common brokers. */
    private static final int COMMON_LIMIT = 20;

    /** A message that follows a commit this closely may have been waiting for its acknowledgements. */
    private static final long WAITING_NANOS = Duration.ofMillis(100).toNanos();

    /** A message is overdue after this many average gaps. */
    private static final int OVERDUE_GAPS = 4;

    /**
     * The shortest silence that closes the window if nothing suggests that the broker is at its limit. A shorter one is
     * only irregular traffic.
     */
    private static final long MIN_SILENCE_NANOS = Duration.ofMillis(100).toNanos();

    /**
     * The longest silence before the window closes, however slow the source was before. A broker's default queue of
     * 1,000 messages does not overflow in this time at up to 1,000 messages per second.
     */
    private static final long MAX_SILENCE_NANOS = Duration.ofSeconds(1).toNanos();

    /** The window closes at this size, because a larger batch would save no further writes. */
    private static final long MAX_BYTES = 128 * 1024;

    /**
     * The most single messages in a row that pass without waiting. It bounds the extra writes when further publishers
     * join a lone one.
     */
    private static final int MAX_SKIPPED_WAITS = 64;

    private static final long NEVER = Long.MAX_VALUE;

    private final TaskLoop loop;
    private final int receiveMaximum;
    private final Consumer<List<Arrival>> output;

    private long intervalNanos;
    private List<Arrival> held = new ArrayList<>();
    private long heldBytes;
    private long openedAt;
    private int unacknowledged;
    private long firstUnacknowledgedAt;
    private long lastUnacknowledgedAt;
    private int previouslyUnacknowledged;
    private long committedAt;
    private long timerAt = NEVER;

    /** How many single messages pass between two waits, and how many of them are left. */
    private int skippedWaits;

    private int skipsLeft;

    /** @param output receives the messages in order, and must not block */
    CommitWindow(TaskLoop loop, int receiveMaximum, Consumer<List<Arrival>> output) {
        this.loop = loop;
        this.receiveMaximum = receiveMaximum;
        this.output = output;
        committedAt = loop.nanoTime();
    }

    /** Sets how long messages are collected. Zero passes all messages on at once. */
    synchronized void setInterval(Duration interval) {
        intervalNanos = interval.toNanos();
        commitIfDue();
    }

    /**
     * Adds the messages of one read.
     *
     * @param packets the QoS 1 and 2 packets of that read, including skipped ones, whose acknowledgements wait in the
     *     same sequence
     */
    synchronized void add(List<Arrival> arrivals, long bytes, int packets) {
        if (held.isEmpty() && arrivals.isEmpty()) {
            return;
        }
        if (intervalNanos == 0) {
            output.accept(arrivals);
            return;
        }
        long now = loop.nanoTime();
        if (held.isEmpty()) {
            openedAt = now;
        }
        held.addAll(arrivals);
        heldBytes += bytes;
        if (packets > 0) {
            if (unacknowledged == 0) {
                firstUnacknowledgedAt = now;
            }
            lastUnacknowledgedAt = now;
            unacknowledged += packets;
        }
        commitIfDue();
    }

    private void commitIfDue() {
        if (held.isEmpty()) {
            return;
        }
        long now = loop.nanoTime();
        long wait = waitNanos(now);
        if (wait <= 0) {
            updateSkips();
            List<Arrival> batch = held;
            held = new ArrayList<>();
            heldBytes = 0;
            previouslyUnacknowledged = unacknowledged;
            unacknowledged = 0;
            committedAt = now;
            output.accept(batch);
        } else if (now + wait < timerAt) {
            long at = now + wait;
            timerAt = at;
            loop.schedule(Duration.ofNanos(wait), () -> timerExpired(at));
        }
    }

    private void updateSkips() {
        if (held.size() > 1) {
            skippedWaits = 0;
            skipsLeft = 0;
        } else if (skipsLeft > 0) {
            skipsLeft--;
        } else {
            skippedWaits = Math.min(MAX_SKIPPED_WAITS, Math.max(1, 2 * skippedWaits));
            skipsLeft = skippedWaits;
        }
    }

    private synchronized void timerExpired(long at) {
        if (at == timerAt) {
            timerAt = NEVER;
            commitIfDue();
        }
    }

    private long waitNanos(long now) {
        if (heldBytes >= MAX_BYTES || unacknowledged >= receiveMaximum || (skipsLeft > 0 && held.size() == 1)) {
            return 0;
        }
        long rest = intervalNanos - (now - openedAt);
        return unacknowledged == 0 ? rest : Math.min(rest, overdueAfterNanos() - (now - lastUnacknowledgedAt));
    }

    /**
     * Whether the broker has probably stopped at its in-flight limit. A limit below the common one shows as a number of
     * unacknowledged messages that is reached again right after each commit.
     */
    private boolean isLikelyAtLimit() {
        return unacknowledged >= COMMON_LIMIT
                || (previouslyUnacknowledged > 0
                        && unacknowledged >= previouslyUnacknowledged
                        && firstUnacknowledgedAt - committedAt < WAITING_NANOS);
    }

    /** How long after the last message the next one is overdue. */
    private long overdueAfterNanos() {
        if (unacknowledged == 1) {
            return isLikelyAtLimit() ? 2 * (firstUnacknowledgedAt - committedAt) : MAX_SILENCE_NANOS;
        }
        long gaps = OVERDUE_GAPS * (lastUnacknowledgedAt - firstUnacknowledgedAt) / (unacknowledged - 1);
        return Math.min(MAX_SILENCE_NANOS, isLikelyAtLimit() ? gaps : Math.max(MIN_SILENCE_NANOS, gaps));
    }
}
