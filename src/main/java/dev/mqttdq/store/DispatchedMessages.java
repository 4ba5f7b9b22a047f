package dev.mqttdq.store;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Which messages of a partition are with those who read, and which is due next. Not thread-safe.
 *
 * <p>A message has a place, by which those that are due are in order: its offset, and for each step of its priority
 * 2<sup>{@value #PRIORITY_SHIFT}</sup> less. What has ended or is handed out stays where its place is noted until that is looked at.
 */
final class DispatchedMessages {

    /** So many that are retried hold up what was never handed out: each is kept in memory. */
    private static final int MOST_RETRIED = 10_000;

    private static final int PRIORITY_SHIFT = 48;

    private final SettledOffsets settled;
    /** Handed out and not ended, by offset. */
    private final TreeMap<Long, Held> held = new TreeMap<>();
    /** Due again, in their places. */
    private final OffsetSet released = new OffsetSet();
    /** Due again, by turns with those that were never handed out; in the order in which they came. */
    private final Set<Long> retried = new LinkedHashSet<>();
    /** Due and never handed out, though they lie before {@link #nextOffset}: they have a priority, or were held back. */
    private final OffsetSet passed = new OffsetSet();

    private final HeldBackMessages heldBack = new HeldBackMessages();
    /** The offsets of all that wait before {@link #nextOffset}. */
    private final OffsetSet behind = new OffsetSet();

    /** Not due until they are recalled. */
    private final OffsetSet deferred = new OffsetSet();

    private long deferredCount;
    private long nextOffset;
    private boolean retriedNext;

    /**
     * What is kept in memory of a message that is handed out.
     *
     * @param bytes what its record takes
     * @param superseded whether a newer message with its key was stored
     */
    record Held(long place, int bytes, long arrivedAtMillis, boolean superseded) {}

    DispatchedMessages(SettledOffsets settled) {
        this.settled = settled;
        this.nextOffset = settled.low();
    }

    /** The offset of the message that has a place. */
    static long offset(long place) {
        return place & ((1L << PRIORITY_SHIFT) - 1);
    }

    /** The lowest offset that is not handed out and has not ended; it may lie behind the last message. */
    long oldest() {
        Long waiting = first(behind);
        return waiting == null ? neverHandedOut() : waiting;
    }

    /**
     * The place of the message that is to be handed out before all others; it may lie behind the last message.
     *
     * @param end behind the last message
     */
    long due(long end) {
        Long before = first(passed);
        long next = before == null ? neverHandedOut() : before;
        Long again = first(released);
        if (again != null && again < next) {
            return again;
        }
        Long retry = firstRetried();
        boolean now = retriedNext || retried.size() >= MOST_RETRIED || offset(next) >= end;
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

    private long neverHandedOut() {
        nextOffset = settled.next(nextOffset);
        while (held.containsKey(nextOffset)) {
            nextOffset = settled.next(nextOffset + 1);
        }
        return nextOffset;
    }

    private @Nullable Long first(OffsetSet places) {
        Long first = places.first();
        while (first != null && isGone(first)) {
            places.remove(first);
            first = places.first();
        }
        return first;
    }

    private boolean isGone(long place) {
        return held.containsKey(offset(place)) || settled.contains(offset(place));
    }

    void give(long place, StoredRecord record) {
        long offset = record.offset();
        held.put(offset, new Held(place, record.size(), record.arrivedAtMillis(), false));
        if (retried.remove(place)) {
            retriedNext = false;
        } else if (!released.remove(place)) {
            retriedNext = true;
        }
        passed.remove(place);
        behind.remove(offset);
        nextOffset = Math.max(nextOffset, offset + 1);
    }

    /** Notes a message that is due by its priority, and not when all before it are handed out. */
    void prefer(long offset, int priority) {
        passed.add(offset - ((long) priority << PRIORITY_SHIFT));
        pass(offset);
    }

    /** Has a message that is due wait until a time, by the wall clock. */
    void holdBack(long place, long untilMillis) {
        passed.remove(place);
        heldBack.add(place, untilMillis);
        pass(offset(place));
    }

    private void pass(long offset) {
        behind.add(offset);
        nextOffset = Math.max(nextOffset, offset + 1);
    }

    /** Has those be due that were held back until now. */
    void letGo(long nowMillis) {
        heldBack.letGo(nowMillis, passed);
    }

    /** When {@link #letGo} is to be called, by the wall clock. */
    long nextLetGoMillis() {
        return heldBack.nextMillis();
    }

    /** What is known of a message that is handed out; null for any other. */
    @Nullable
    Held get(long offset) {
        return held.get(offset);
    }

    int size() {
        return held.size();
    }

    /** Takes back a message that has ended; null where it is not handed out. */
    @Nullable
    Held end(long offset) {
        return held.remove(offset);
    }

    /** Takes back the messages of {@code [from, to)}, which have ended, and tells how many they were. */
    int end(long from, long to) {
        Map<Long, Held> gone = held.subMap(from, to);
        int count = gone.size();
        gone.clear();
        return count;
    }

    /** Notes that a newer message with the same key is stored; false where this one is not handed out. */
    boolean supersede(long offset) {
        Held message = held.get(offset);
        if (message != null) {
            held.put(offset, new Held(message.place(), message.bytes(), message.arrivedAtMillis(), true));
        }
        return message != null;
    }

    List<Long> superseded() {
        return held.entrySet().stream()
                .filter(entry -> entry.getValue().superseded())
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Makes a message that is handed out due again.
     *
     * @param byTurns whether by turns with those that were never handed out, and not before all that were appended later
     */
    void release(long offset, boolean byTurns) {
        Held message = held.remove(offset);
        if (message != null) {
            behind.add(offset);
            if (byTurns) {
                retried.add(message.place());
            } else {
                released.add(message.place());
            }
        }
    }

    /** Keeps a released message without a priority from being due. */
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

    /** Makes all that are handed out due again but some. */
    void rewind(Set<Long> kept) {
        held.keySet().retainAll(kept);
        startOver();
    }

    /** Forgets all that is known of those that are not handed out: they are due in the order of their offsets. */
    void startOver() {
        released.clear();
        retried.clear();
        passed.clear();
        heldBack.clear();
        behind.clear();
        deferred.clear();
        deferredCount = 0;
        nextOffset = settled.low();
    }
}
