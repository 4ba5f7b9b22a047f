package dev.mqttdq.store.index;

import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.engine.OffsetBitmap;
import dev.mqttdq.store.engine.SettledOffsets;
import java.time.InstantSource;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * The offsets of the messages that a partition has stored in the last seconds, and that {@code live_first} may send
 * ahead of its backlog. Not thread-safe; owned by the partition's thread.
 */
public final class NewMessages {

    /** A message counts as new for at least this long, and at most twice as long. It then waits with the backlog. */
    private static final long NEW_MILLIS = 5_000;

    /**
     * No further message counts as new once the settled offsets have this many gaps. Sending messages ahead of older
     * ones creates such gaps, and each takes memory.
     */
    private static final int MAX_GAPS = MemoryBudget.OF_PROCESS.settlementGaps() / 2;

    private final SettledOffsets settled;
    private final InstantSource clock;
    private final OffsetBitmap offsets = new OffsetBitmap();

    /**
     * The first offset of the current period of {@link #NEW_MILLIS}. The messages before it stop counting as new when
     * the next period begins.
     */
    private long periodOffset;

    private long periodBeganMillis;

    public NewMessages(SettledOffsets settled, InstantSource clock) {
        this.settled = settled;
        this.clock = clock;
    }

    public void stored(List<Append> appends, long firstOffset) {
        forgetOld(firstOffset);
        long offset = firstOffset;
        for (Append append : appends) {
            boolean isOld = Origin.of(append.key()).isOutOfOrder();
            if (!isOld && OrderKey.mayOvertake(append.message()) && settled.gaps() < MAX_GAPS) {
                offsets.add(offset);
            }
            offset++;
        }
    }

    /**
     * Returns the offset of the newest message that is due, or {@code endOffset} if there is none.
     *
     * @param isDue tests an unsettled message
     */
    public long newest(LongPredicate isDue, long endOffset) {
        forgetOld(endOffset);
        for (Long last = offsets.last(); last != null; last = offsets.last()) {
            if (!settled.contains(last) && isDue.test(last)) {
                return last;
            }
            offsets.remove(last);
        }
        return endOffset;
    }

    private void forgetOld(long endOffset) {
        long nowMillis = clock.millis();
        // The absolute value also ends a period when the clock is set back.
        long elapsed = Math.abs(nowMillis - periodBeganMillis);
        if (elapsed >= NEW_MILLIS) {
            offsets.remove(0, elapsed >= 2 * NEW_MILLIS ? endOffset : periodOffset);
            periodOffset = endOffset;
            periodBeganMillis = nowMillis;
        }
    }
}
