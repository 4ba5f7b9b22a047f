package dev.mqttdq.listener.consume;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class UnsentBytesTest {

    private static final int LIMIT = 100;

    private final UnsentBytes unsent = new UnsentBytes(LIMIT);
    private final AtomicInteger woken = new AtomicInteger();
    private final Runnable waiting = woken::incrementAndGet;

    @Test
    void rejectsAReservationAboveTheLimit() {
        assertThat(unsent.take(60, false, waiting)).isTrue();
        assertThat(unsent.take(41, false, waiting)).isFalse();
        assertThat(unsent.take(40, false, waiting)).isTrue();
        assertThat(unsent.take(1, false, waiting)).isFalse();
    }

    @Test
    void admitsAMessageLargerThanTheLimitIfNothingElseIsBuffered() {
        assertThat(unsent.take(1000, false, waiting)).isTrue();
        assertThat(unsent.take(1, false, waiting)).isFalse();
    }

    @Test
    void wakesBlockedCallersOnceCapacityIsFree() {
        unsent.take(60, false, waiting);
        unsent.take(40, false, waiting);
        unsent.take(1, false, waiting);
        unsent.take(1, false, waiting);

        unsent.release(40);
        assertThat(woken).hasValue(0);

        unsent.release(60);
        unsent.take(10, false, waiting);
        unsent.release(10);
        assertThat(woken).hasValue(1);
    }

    @Test
    void alwaysAdmitsOneSmallMessagePerClient() {
        unsent.take(LIMIT, false, waiting);

        assertThat(unsent.take(UnsentBytes.SMALL, true, waiting)).isTrue();
        assertThat(unsent.take(UnsentBytes.SMALL, true, waiting)).isTrue();
        assertThat(unsent.take(1, false, waiting)).isFalse();
        assertThat(unsent.take(UnsentBytes.SMALL + 1, true, waiting)).isFalse();
    }
}
