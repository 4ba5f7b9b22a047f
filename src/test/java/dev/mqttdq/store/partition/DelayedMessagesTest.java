package dev.mqttdq.store.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.engine.OffsetBitmap;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class DelayedMessagesTest {

    private static final int MANY = 3 * DelayedMessages.MAX_TIMED;

    /** As a queue does: what is let go too early is held back again. */
    @Test
    void releasesEachOfManyMessagesWhenItsDelayExpires() {
        long[] times = new Random(1).longs(MANY, 0, 1_000).toArray();
        DelayedMessages heldBack = new DelayedMessages();
        for (int rank = 0; rank < MANY; rank++) {
            heldBack.add(rank, times[rank]);
        }
        long last = 0;
        int gone = 0;
        int looked = 0;
        for (long now = heldBack.nextMillis(); now < Long.MAX_VALUE; now = heldBack.nextMillis()) {
            assertThat(now).isGreaterThanOrEqualTo(last);
            OffsetBitmap due = new OffsetBitmap();
            heldBack.drainDue(now, due);
            for (Long rank = due.first(); rank != null; rank = due.first()) {
                due.remove(rank);
                looked++;
                if (times[rank.intValue()] > now) {
                    heldBack.add(rank, times[rank.intValue()]);
                } else {
                    assertThat(times[rank.intValue()]).isEqualTo(now);
                    gone++;
                }
            }
            last = now;
        }

        assertThat(gone).isEqualTo(MANY);
        assertThat(looked).isLessThan(3 * MANY);
    }

    @Test
    void keepsNumbersInOrder() {
        OffsetBitmap numbers = new OffsetBitmap();
        long[] some = new Random(2).longs(2_000, -100_000, 100_000).toArray();
        LongStream.of(some).forEach(numbers::add);
        numbers.remove(some[0]);

        for (long expected : LongStream.of(some).sorted().distinct().toArray()) {
            if (expected != some[0]) {
                assertThat(numbers.first()).isEqualTo(expected);
                assertThat(numbers.remove(expected)).isTrue();
            }
        }
        assertThat(numbers.first()).isNull();
    }
}
