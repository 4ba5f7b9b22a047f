package dev.mqttdq.store.partition;

import dev.mqttdq.message.AgeClock;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.engine.Totals;
import dev.mqttdq.store.index.GroupIndex;
import dev.mqttdq.store.record.StoredRecord;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Drops the messages that exceed the {@link QueueLimits}, in bounded steps, or passes them to the limits' eviction
 * handler, which settles them. It tracks when the next message becomes too old, so that nothing is read before then.
 * Not thread-safe; owned by the partition's thread.
 */
final class LimitEnforcer {

    /** Keeps a step to a few milliseconds, because other requests wait for it. */
    static final int DROPS_PER_STEP = 2_000;
    /** The most bytes that the eviction handler holds in memory at a time. */
    private static final long BYTES_PER_STEP = 4L << 20;
    /** A forward step of the wall clock is noticed within this time. */
    private static final long LONGEST_WAIT_MILLIS = Duration.ofMinutes(1).toMillis();

    /**
     * The interval of steps while too many drops wait for their outcomes to be recorded. Delayed messages must still
     * become due then.
     */
    private static final long BACKLOGGED_WAIT_NANOS = Duration.ofMillis(100).toNanos();

    private final PartitionContent content;
    private final InstantSource clock;
    private QueueLimits limits;
    private boolean waitsWhenFull;
    /**
     * A lower bound of the arrival times of all messages. The time at which it becomes too old is not cached, because a
     * step of the clock can change it.
     */
    private long earliestArrival;

    private boolean unfinished;
    /** The sizes of the messages that the eviction handler has not settled yet, by offset. */
    private final TreeMap<Long, Integer> evicting = new TreeMap<>();

    private long evictingBytes;

    /** The last message that stopped {@link #trimHistory}, so that it is not decoded in every step. */
    private long untrimmableOffset = GroupIndex.NONE;

    LimitEnforcer(PartitionContent content, InstantSource clock, PartitionSettings settings) {
        this.content = content;
        this.clock = clock;
        limits = settings.limits();
        reconfigure(settings);
    }

    /** The limits apply from the next step. */
    void reconfigure(PartitionSettings settings) {
        limits = settings.limits();
        waitsWhenFull = settings.waitsWhenFull();
        recheckAge();
    }

    /** Makes the next step check the age of the oldest message, which may have changed. */
    void recheckAge() {
        earliestArrival = Long.MIN_VALUE;
    }

    /** Whether a message is too old to be dispatched or kept. */
    boolean isTooOld(long arrivedAtMillis) {
        return retentionMillis() != Long.MAX_VALUE && clock.millis() >= tooOldAt(arrivedAtMillis);
    }

    /** Records the arrival time of a message that was appended or released. */
    void becameDue(long arrivedAtMillis) {
        earliestArrival = Math.min(earliestArrival, arrivedAtMillis);
    }

    private long retentionMillis() {
        boolean dependsOnIndex = limits.fullIndexRetentionMillis() != limits.retentionMillis();
        return dependsOnIndex && content.indexes().lacksKeys()
                ? limits.fullIndexRetentionMillis()
                : limits.retentionMillis();
    }

    private long tooOldAt(long arrivedAtMillis) {
        if (retentionMillis() == Long.MAX_VALUE) {
            return Long.MAX_VALUE;
        }
        if (arrivedAtMillis == Long.MIN_VALUE || arrivedAtMillis == Long.MAX_VALUE) {
            return arrivedAtMillis;
        }
        long arrival = AgeClock.corrected(clock, arrivedAtMillis);
        long at = arrival + retentionMillis();
        return at < arrival ? Long.MAX_VALUE : at;
    }

    @Nullable
    BiConsumer<StoredMessage, DropReason> evictionHandler() {
        return limits.evictionHandler();
    }

    /** Whether a message that is evicted for this reason goes to the eviction handler. */
    boolean isHandled(DropReason reason) {
        return limits.evictionHandler() != null && (reason == DropReason.TOO_OLD || !limits.handlesOnlyAge());
    }

    /** False while the eviction handler must first settle the messages that it has. */
    boolean canEvict() {
        return limits.evictionHandler() == null || evicting.size() < DROPS_PER_STEP && evictingBytes < BYTES_PER_STEP;
    }

    void evicting(StoredRecord record) {
        evicting.put(record.offset(), record.size());
        evictingBytes += record.size();
    }

    /** The messages of {@code [from, to)} are settled, by the eviction handler or otherwise. */
    void settled(long from, long to) {
        if (!evicting.isEmpty()) {
            Map<Long, Integer> settled = evicting.subMap(from, to);
            evictingBytes -= settled.values().stream().mapToLong(bytes -> bytes).sum();
            settled.clear();
        }
    }

    /**
     * Runs one bounded step of all limits.
     *
     * @param roomBytes {@link QueueLimits#maxMessageBytes} is not enforced while the messages' share of the files is at
     *     most this
     */
    void step(long roomBytes) {
        if (content.settlements().isBacklogged()) {
            content.indexes().fillGroups();
            return;
        }
        if (!content.indexes().dropExpired()) {
            // No valid message may be dropped while expired ones take up the room.
            unfinished = true;
            return;
        }
        content.indexes().fillGroups();
        int left = DROPS_PER_STEP;
        if (isTooOld(earliestArrival)) {
            left -= content.dropOldest(DropReason.TOO_OLD, left, oldest -> isTooOld(oldest.arrivedAtMillis()));
            StoredRecord oldest = content.oldest();
            earliestArrival = oldest == null ? Long.MAX_VALUE : oldest.arrivedAtMillis();
        }
        left -= dropGroupExcess(left);
        left -= trimHistory(left);
        if (!waitsWhenFull && isOverLimit(roomBytes)) {
            left -= content.dropOldest(DropReason.LIMIT, left, oldest -> isOverLimit(roomBytes));
        }
        unfinished = left == 0;
    }

    private int dropGroupExcess(int max) {
        GroupIndex groups = content.indexes().groups();
        if (groups == null) {
            return 0;
        }
        groups.limitTo(limits.maxGroupMessages());
        int dropped = 0;
        while (dropped < max && canEvict() && groups.nextExcess() != GroupIndex.NONE) {
            StoredRecord oldest = content.unsettledRecord(groups.nextExcess());
            if (oldest != null) {
                content.evict(oldest, DropReason.GROUP_LIMIT);
            }
            dropped++;
        }
        return dropped;
    }

    /**
     * Drops the oldest outcome records if their groups take so much of the shared group index that other queues lack
     * room. With a group limit, such records are only a recent history.
     */
    private int trimHistory(int max) {
        GroupIndex groups = limitedGroups();
        if (groups == null || !groups.crowdsOthers()) {
            return 0;
        }
        return content.dropOldest(DropReason.GROUP_LIMIT, max, oldest -> groups.crowdsOthers() && isOutcome(oldest));
    }

    private @Nullable GroupIndex limitedGroups() {
        return limits.maxGroupMessages() == Long.MAX_VALUE
                ? null
                : content.indexes().groups();
    }

    private boolean isOutcome(StoredRecord record) {
        StoredMessage stored = record.offset() == untrimmableOffset ? null : content.decode(record);
        if (stored != null && stored.message().hasOutcomeType()) {
            return true;
        }
        untrimmableOffset = record.offset();
        return false;
    }

    private boolean isOverLimit(long roomBytes) {
        Totals totals = content.totals();
        if (totals.messages() - evicting.size() > limits.maxMessages() || totals.diskShare() > limits.maxFileBytes()) {
            return true;
        }
        return totals.bytes() - evictingBytes > limits.maxMessageBytes() && totals.diskShare() > roomBytes;
    }

    /**
     * How long until the next step, in nanoseconds; {@link Long#MAX_VALUE} if none is needed until something changes.
     */
    long waitNanos() {
        if (content.settlements().isBacklogged()) {
            return BACKLOGGED_WAIT_NANOS;
        }
        long wait = content.indexes().waitNanos();
        if (!canEvict()) {
            return wait;
        }
        GroupIndex groups = limitedGroups();
        if (groups != null && groups.exceedsReserve()) {
            wait = Math.min(wait, PartitionIndexes.BUDGET_CHECK_NANOS);
        }
        return unfinished ? 0 : Math.min(wait, nanosUntil(tooOldAt(earliestArrival), clock));
    }

    /**
     * Returns the nanoseconds until a wall clock time, capped because the clock may be stepped meanwhile.
     * {@link Long#MAX_VALUE} stands for never.
     */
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
