package dev.mqttdq.store;

import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Drops what {@link QueueLimits} allow no longer, in bounded steps. Knows when the next message becomes too old, so that
 * nothing is read before. Not thread-safe; owned by the partition's thread.
 */
final class LimitEnforcer {

    /** What waits meanwhile waits some milliseconds. */
    private static final int DROPS_PER_STEP = 2_000;
    /** So much the evictionHandler may have at a time, which holds it in memory. */
    private static final long BYTES_PER_STEP = 4L << 20;
    /** A wall clock that is set forward is noticed so soon. */
    private static final long LONGEST_WAIT_MILLIS = Duration.ofMinutes(1).toMillis();

    private final PartitionContent content;
    private final InstantSource clock;
    private QueueLimits limits;
    private long nextTooOldAt;
    private boolean unfinished;
    /** What the evictionHandler has and has not settled: bytes by offset. */
    private final TreeMap<Long, Integer> inherited = new TreeMap<>();

    private long inheritedBytes;

    LimitEnforcer(PartitionContent content, InstantSource clock, QueueLimits limits) {
        this.content = content;
        this.clock = clock;
        this.limits = limits;
        obey(limits);
    }

    /** New limits, from the next step on. */
    void obey(QueueLimits newLimits) {
        limits = newLimits;
        lookAgain();
    }

    /** What is the oldest now is not known. */
    void lookAgain() {
        nextTooOldAt = limits.retentionMillis() == Long.MAX_VALUE ? Long.MAX_VALUE : Long.MIN_VALUE;
    }

    /** Whether a message is too old to be handed out or kept. */
    boolean isTooOld(long arrivedAtMillis) {
        return limits.retentionMillis() != Long.MAX_VALUE && clock.millis() >= tooOldAt(arrivedAtMillis);
    }

    /** Notes that a message is due that was not before. */
    void noteDue(long arrivedAtMillis) {
        nextTooOldAt = Math.min(nextTooOldAt, tooOldAt(arrivedAtMillis));
    }

    private long tooOldAt(long arrivedAtMillis) {
        long at = arrivedAtMillis + limits.retentionMillis();
        return at < arrivedAtMillis ? Long.MAX_VALUE : at;
    }

    /** Who gets what is to go; null for nobody. */
    @Nullable
    BiConsumer<StoredMessage, DropReason> evictionHandler() {
        return limits.evictionHandler();
    }

    /** Whether something may go now: an evictionHandler may have to settle what it has first. */
    boolean mayGo() {
        return limits.evictionHandler() == null || inherited.size() < DROPS_PER_STEP && inheritedBytes < BYTES_PER_STEP;
    }

    void inherited(StoredRecord record) {
        inherited.put(record.offset(), record.size());
        inheritedBytes += record.size();
    }

    /** Notes that the messages of {@code [from, to)} have ended, whoever had them. */
    void ended(long from, long to) {
        if (!inherited.isEmpty()) {
            Map<Long, Integer> settled = inherited.subMap(from, to);
            inheritedBytes -=
                    settled.values().stream().mapToLong(bytes -> bytes).sum();
            settled.clear();
        }
    }

    void step() {
        int left = DROPS_PER_STEP;
        if (nextTooOldAt != Long.MAX_VALUE && clock.millis() >= nextTooOldAt) {
            left -= content.dropOldest(DropReason.TOO_OLD, left, oldest -> isTooOld(oldest.arrivedAtMillis()));
            StoredRecord oldest = content.oldest();
            nextTooOldAt = oldest == null ? Long.MAX_VALUE : tooOldAt(oldest.arrivedAtMillis());
        }
        if (isTooMuch()) {
            left -= content.dropOldest(DropReason.LIMIT, left, oldest -> isTooMuch());
        }
        unfinished = left == 0;
    }

    private boolean isTooMuch() {
        return content.left().messages() - inherited.size() > limits.maxMessages()
                || content.left().bytes() - inheritedBytes > limits.maxMessageBytes();
    }

    /** How long until the next step, in nanoseconds; {@link Long#MAX_VALUE} for not before anything changes. */
    long waitNanos() {
        if (!mayGo()) {
            return Long.MAX_VALUE;
        }
        return unfinished ? 0 : nanosUntil(nextTooOldAt, clock);
    }

    /** How long to wait for a time of the wall clock, which may be set meanwhile; {@link Long#MAX_VALUE} stands for never. */
    static long nanosUntil(long millis, InstantSource clock) {
        if (millis == Long.MAX_VALUE) {
            return Long.MAX_VALUE;
        }
        long now = clock.millis();
        return millis <= now
                ? 0
                : Duration.ofMillis(Math.min(millis - now, LONGEST_WAIT_MILLIS)).toNanos();
    }
}
