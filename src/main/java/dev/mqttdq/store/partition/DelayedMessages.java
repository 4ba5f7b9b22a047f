package dev.mqttdq.store.partition;

import dev.mqttdq.store.engine.OffsetBitmap;
import java.util.TreeSet;

/**
 * Tracks the messages that are delayed until a certain time, by their rank (see {@link DispatchedMessages}). The time
 * is kept only for the {@value #MAX_TIMED} soonest, in about 7 MB. The others take one bit each: they are all released
 * when the first of them is due, and added again if their time has not come. Not thread-safe.
 */
final class DelayedMessages {

    static final int MAX_TIMED = 100_000;

    private final TreeSet<Delayed> soonest = new TreeSet<>();
    private final OffsetBitmap others = new OffsetBitmap();
    private long othersFrom = Long.MAX_VALUE;

    private record Delayed(long untilMillis, long rank) implements Comparable<Delayed> {

        @Override
        public int compareTo(Delayed other) {
            int byTime = Long.compare(untilMillis, other.untilMillis);
            return byTime == 0 ? Long.compare(rank, other.rank) : byTime;
        }
    }

    void add(long rank, long untilMillis) {
        Delayed last = new Delayed(untilMillis, rank);
        if (soonest.size() < MAX_TIMED || untilMillis < soonest.last().untilMillis()) {
            soonest.add(last);
            if (soonest.size() <= MAX_TIMED) {
                return;
            }
            last = soonest.last();
            soonest.remove(last);
        }
        others.add(last.rank());
        othersFrom = Math.min(othersFrom, last.untilMillis());
    }

    /** Returns when the next message is due, by the wall clock; {@link Long#MAX_VALUE} if there is none. */
    long nextMillis() {
        return soonest.isEmpty()
                ? othersFrom
                : Math.min(othersFrom, soonest.first().untilMillis());
    }

    /** Moves the due messages to a set, and all those without a known time if any of them is due. */
    void drainDue(long nowMillis, OffsetBitmap target) {
        while (!soonest.isEmpty() && soonest.first().untilMillis() <= nowMillis) {
            target.add(soonest.first().rank());
            soonest.remove(soonest.first());
        }
        if (othersFrom <= nowMillis) {
            others.moveTail(Long.MIN_VALUE, target);
            othersFrom = Long.MAX_VALUE;
        }
    }

    void clear() {
        soonest.clear();
        others.clear();
        othersFrom = Long.MAX_VALUE;
    }
}
