package dev.mqttdq.store.partition;

import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.engine.OffsetBitmap;
import dev.mqttdq.store.record.StoredRecord;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

/**
 * Tracks which messages of a partition are <i>dispatched</i>, which means handed to its reader, and which message is
 * due next. A <i>settled</i> message has been delivered or dropped. Not thread-safe.
 *
 * <p>Due messages are ordered by their rank: the offset, minus 2<sup>{@value #PRIORITY_SHIFT}</sup> for each level of
 * priority. The rank of a settled or dispatched message is removed lazily, when it becomes the first of its set.
 */
final class DispatchedMessages {

    /** With this many retries waiting, no new message is dispatched, because each retry takes memory. */
    private static final int MAX_RETRIED = 10_000;

    private static final int PRIORITY_SHIFT = 48;

    private final Settlements settled;
    /** Dispatched and unsettled, by offset. */
    private final TreeMap<Long, Dispatch> byOffset = new TreeMap<>();
    /** The ranks of the requeued messages that are due again at their original positions. */
    private final OffsetBitmap released = new OffsetBitmap();
    /** The ranks of the requeued messages that alternate with new ones, in the order of their release. */
    private final Set<Long> retried = new LinkedHashSet<>();
    /**
     * Due and never dispatched, although they are before {@link #nextOffset}: they have a priority, or were delayed.
     */
    private final OffsetBitmap skipped = new OffsetBitmap();

    private final DelayedMessages delayed = new DelayedMessages();
    /**
     * The offsets of the undispatched messages before {@link #nextOffset}. It also has later ones that were dispatched
     * out of order and then requeued.
     */
    private final OffsetBitmap behind = new OffsetBitmap();

    /**
     * The messages that the reader has returned because their topic must wait. They are not due until it recalls them.
     */
    private final OffsetBitmap deferred = new OffsetBitmap();

    private long deferredCount;
    private long nextOffset;
    private boolean retriedNext;

    /**
     * Whether the queue has message groups, such as one per device. A separate index then picks the next message of a
     * group, so messages are dispatched in any order, and have no ranks.
     */
    private boolean grouped;

    /**
     * The metadata of a dispatched message.
     *
     * @param bytes the size of its record
     * @param isReceived see {@link StoredRecord#isReceived}
     * @param outdated why it is dropped if it is released; null if it is still valid
     */
    record Dispatch(
            long rank,
            int bytes,
            long arrivedAtMillis,
            boolean isReceived,
            @Nullable DropReason outdated) {}

    DispatchedMessages(Settlements settled) {
        this.settled = settled;
        this.nextOffset = settled.low();
    }

    /** The offset of the message with this rank. */
    static long offset(long rank) {
        return rank & ((1L << PRIORITY_SHIFT) - 1);
    }

    /** The lowest offset that is neither dispatched nor settled; it may be past the last message. */
    long oldest() {
        Long waiting = first(behind);
        return waiting == null ? neverDispatched() : Math.min(waiting, neverDispatched());
    }

    /**
     * The rank of the message to dispatch next; it may be past the last message.
     *
     * @param end the offset after the last message
     */
    long due(long end) {
        Long before = first(skipped);
        long next = before == null ? neverDispatched() : before;
        Long again = first(released);
        if (again != null && again < next) {
            return again;
        }
        Long retry = firstRetried();
        boolean now = retriedNext || retried.size() >= MAX_RETRIED || offset(next) >= end;
        return now && retry != null ? retry : next;
    }

    private @Nullable Long firstRetried() {
        while (!retried.isEmpty()) {
            Long first = retried.iterator().next();
            if (!isGone(first)) {
                return first;
            }
            retried.remove(first);
        }
        return null;
    }

    private long neverDispatched() {
        nextOffset = settled.next(nextOffset);
        while (!isAvailable(nextOffset)) {
            nextOffset = settled.next(nextOffset + 1);
        }
        return nextOffset;
    }

    /** Whether an unsettled message is neither dispatched nor deferred. */
    boolean isAvailable(long offset) {
        return !byOffset.containsKey(offset) && !deferred.contains(offset);
    }

    private @Nullable Long first(OffsetBitmap ranks) {
        Long first = ranks.first();
        while (first != null && isGone(first)) {
            ranks.remove(first);
            first = ranks.first();
        }
        return first;
    }

    private boolean isGone(long rank) {
        return byOffset.containsKey(offset(rank)) || settled.contains(offset(rank));
    }

    void add(long rank, StoredRecord record) {
        addAhead(rank, record);
        if (!grouped) {
            nextOffset = Math.max(nextOffset, record.offset() + 1);
        }
    }

    /** Dispatches a message although earlier ones may never have been dispatched. Those stay due. */
    void addAhead(long rank, StoredRecord record) {
        long offset = record.offset();
        Dispatch earlier = byOffset.put(
                offset, new Dispatch(rank, record.size(), record.arrivedAtMillis(), record.isReceived(), null));
        Assert.state(earlier == null, "a message is dispatched twice");
        if (retried.remove(rank)) {
            retriedNext = false;
        } else if (!released.remove(rank)) {
            retriedNext = true;
        }
        skipped.remove(rank);
        behind.remove(offset);
    }

    /** Makes a message due by its priority instead of its offset alone. */
    void prefer(long offset, int priority) {
        skipped.add(offset - ((long) priority << PRIORITY_SHIFT));
        skip(offset);
    }

    /** Delays a due message until a wall clock time. */
    void delay(long rank, long untilMillis) {
        skipped.remove(rank);
        delayed.add(rank, untilMillis);
        skip(offset(rank));
    }

    private void skip(long offset) {
        behind.add(offset);
        nextOffset = Math.max(nextOffset, offset + 1);
    }

    /** Makes the messages due whose delay has ended. */
    void endDelays(long nowMillis) {
        delayed.drainDue(nowMillis, skipped);
    }

    /** When to call {@link #endDelays} next, by the wall clock. */
    long nextDelayEndMillis() {
        return delayed.nextMillis();
    }

    /** Null if the message is not dispatched. */
    @Nullable
    Dispatch get(long offset) {
        return byOffset.get(offset);
    }

    int size() {
        return byOffset.size();
    }

    /** Removes a settled message; null if it was not dispatched. */
    @Nullable
    Dispatch remove(long offset) {
        return byOffset.remove(offset);
    }

    /** Removes the settled messages of {@code [from, to)}, and returns how many were dispatched. */
    int remove(long from, long to) {
        Map<Long, Dispatch> gone = byOffset.subMap(from, to);
        int count = gone.size();
        gone.clear();
        return count;
    }

    /** Records that a message was replaced or has expired; false if it is not dispatched. */
    boolean markOutdated(long offset, DropReason reason) {
        Dispatch message = byOffset.get(offset);
        if (message != null) {
            byOffset.put(
                    offset,
                    new Dispatch(
                            message.rank(), message.bytes(), message.arrivedAtMillis(), message.isReceived(), reason));
        }
        return message != null;
    }

    Map<Long, DropReason> outdated() {
        Map<Long, DropReason> reasons = new TreeMap<>();
        byOffset.forEach((offset, message) -> {
            if (message.outdated() != null) {
                reasons.put(offset, message.outdated());
            }
        });
        return reasons;
    }

    /**
     * Makes a dispatched message due again.
     *
     * @param alternating whether it alternates with new messages, instead of preceding all later ones
     */
    void release(long offset, boolean alternating) {
        Dispatch message = byOffset.remove(offset);
        if (message != null && grouped) {
            if (offset < nextOffset) {
                behind.add(offset);
            }
        } else if (message != null) {
            behind.add(offset);
            if (alternating) {
                retried.add(message.rank());
            } else {
                released.add(message.rank());
            }
        }
    }

    /** Keeps a released message from being due until it is recalled. The message must have no priority. */
    void defer(long offset) {
        if (released.remove(offset)) {
            deferred.add(offset);
            deferredCount++;
        }
    }

    void recall(long from) {
        deferredCount -= deferred.moveTail(from, released);
    }

    long deferred() {
        return deferredCount;
    }

    /** The messages of {@code [from, to)} have been settled. */
    void forgetDeferred(long from, long to) {
        for (long offset = from; offset < to && deferredCount > 0; offset++) {
            if (deferred.remove(offset)) {
                behind.remove(offset);
                deferredCount--;
            }
        }
    }

    /** Makes all dispatched messages due again, except those in flight. */
    void rewind(Set<Long> inflight) {
        byOffset.keySet().retainAll(inflight);
        startOver(grouped);
    }

    /** Forgets the state of all undispatched messages, which are then due in offset order. */
    void startOver(boolean byGroups) {
        grouped = byGroups;
        released.clear();
        retried.clear();
        skipped.clear();
        delayed.clear();
        behind.clear();
        deferred.clear();
        deferredCount = 0;
        nextOffset = settled.low();
    }
}
