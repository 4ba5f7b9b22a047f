package dev.mqttdq.store;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The message counts of one bridge or message queue since the process started. They outlive a rebuild of the bridge. A
 * message is <i>settled</i> when it has been delivered or dropped; once all are, {@code enqueue = dequeue = publish +
 * drop}. Any thread may read and add.
 */
public final class QueueCounters {

    private final LongAdder enqueue = new LongAdder();
    private final LongAdder dequeue = new LongAdder();
    private final LongAdder publish = new LongAdder();
    private final Map<DropReason, LongAdder> drop = new ConcurrentHashMap<>();

    private final Map<DropReason, Long> inherited = new ConcurrentHashMap<>();

    /** Queued messages that were counted before their partitions closed, and that no partition has found again yet. */
    private final AtomicLong toFindAgain = new AtomicLong();

    private final LongAdder skippedOutcomes = new LongAdder();
    private final EvictionObserver evictions;
    private final LossObserver losses;

    /** Learns of each message that a limit removes, on the partition's thread. It must not block. */
    public interface EvictionObserver {
        /** @param group null if the message is in no group index */
        void evicting(DropReason reason, @Nullable String group);
    }

    public QueueCounters() {
        this(LossObserver.NONE);
    }

    public QueueCounters(EvictionObserver evictions) {
        this.evictions = evictions;
        losses = LossObserver.NONE;
    }

    public QueueCounters(LossObserver losses) {
        this.losses = losses;
        evictions = (reason, group) -> {};
    }

    public LossObserver losses() {
        return losses;
    }

    /** Counts a received message that is dropped instead of being stored. */
    public void droppedOnArrival(DropReason reason) {
        losses.notStored(reason);
        enqueued(1);
        settled(Settlement.dropped(reason), 1);
    }

    /** Messages that left a queue with an {@code outcome_queue} without a stored outcome. */
    public LongAdder skippedOutcomes() {
        return skippedOutcomes;
    }

    public EvictionObserver evictions() {
        return evictions;
    }

    /** Messages stored, including those found on disk at startup, and without those left in an orphaned queue. */
    public long enqueue() {
        return enqueue.sum();
    }

    /** Messages whose settlement is on disk. */
    public long dequeue() {
        return dequeue.sum();
    }

    /** Messages that the remote or a consumer acknowledged. */
    public long publish() {
        return publish.sum();
    }

    /** Messages dropped or dead-lettered, for any reason. */
    public long drop() {
        return drop.values().stream().mapToLong(LongAdder::sum).sum();
    }

    public long drop(DropReason reason) {
        LongAdder count = drop.get(reason);
        return count == null ? 0 : count.sum();
    }

    public long drop(Predicate<DropReason> reasons) {
        return drop.keySet().stream().filter(reasons).mapToLong(this::drop).sum();
    }

    /**
     * Removes the backlog from the counters, because it stays behind in an orphaned queue, which no bridge uses. It is
     * neither queued here nor dropped, and the bridge that recovers it counts it again.
     */
    public void setBacklogAside() {
        enqueue.add(dequeue() - enqueue());
    }

    /**
     * Returns the part of {@link #drop(DropReason)} that was counted by other instances, which owned the bridge or
     * queue before.
     */
    public long inherited(DropReason reason) {
        return inherited.getOrDefault(reason, 0L);
    }

    /** The drops without those {@link #inherited} from an earlier owner. */
    public long ownDrop(DropReason reason) {
        return drop(reason) - inherited(reason);
    }

    /** Adds messages that are now on disk. */
    public void enqueued(long count) {
        enqueue.add(count);
    }

    /** Records that the partitions are about to open again, so that the messages they find are not counted twice. */
    public void reopening() {
        toFindAgain.set(Math.max(0, enqueue() - dequeue()));
    }

    /**
     * Adds the messages that a partition has found when it opened, except those that are already counted. With a
     * failing disk, a partition can hold more than was counted, and can open long after the others.
     */
    public void found(long count) {
        long known = toFindAgain.getAndUpdate(left -> Math.max(0, left - count));
        enqueue.add(Math.max(0, count - known));
    }

    /** Adds messages whose settlement is now on disk. */
    public void settled(Settlement settlement, long count) {
        if (settlement instanceof Settlement.Dropped dropped) {
            adder(dropped.reason()).add(count);
        } else {
            publish.add(count);
        }
        // This is updated last, so that a reader that sees a settlement also sees its cause.
        dequeue.add(count);
    }

    private LongAdder adder(DropReason reason) {
        return drop.computeIfAbsent(reason, any -> new LongAdder());
    }

    /**
     * Sets the counters to the totals of the instance that owned the bridge or queue before, with no message queued. No
     * partition may be open.
     */
    public void restart(long published, ToLongFunction<DropReason> dropped) {
        set(publish, published);
        for (DropReason reason : DropReason.values()) {
            long total = dropped.applyAsLong(reason);
            inherited.merge(reason, total - drop(reason), Long::sum);
            set(adder(reason), total);
        }
        set(dequeue, published + drop());
        set(enqueue, dequeue());
    }

    /** Sets a counter without resetting it first, because a metrics scrape would take a zero for a restart. */
    private static void set(LongAdder counter, long value) {
        counter.add(value - counter.sum());
    }
}
