package dev.mqttdq.egress.flow;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.egress.flow.PaceFactor.Sending;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PaceFactorTest {

    private final PaceFactor factor = new PaceFactor(PaceFactor.State.NONE);
    private int input = 50;
    private long nowNanos;

    @Test
    void doublesOnceInFifteenMinutesInWhichTooLittleIsSent() {
        pass(8, 900);
        pass(8, 900);

        assertThat(factor.state().factor()).isEqualTo(4);
    }

    @Test
    void stopsDoublingOnceTwiceTheInputIsSent() {
        for (int pass = 0; pass < 200; pass++) {
            pass(8, 72);
        }

        assertThat(factor.state().factor()).isEqualTo(8);
    }

    @Test
    void falseStartsOfTheLinkChangeNothing() {
        pass(2, 300);
        pass(2, 300);
        run(Sending.PACED, 1);

        assertThat(factor.state()).isEqualTo(PaceFactor.State.NONE);
    }

    @Test
    void aCutInALongHealthyDrainChangesNothing() {
        input = 100;

        pass(1_800, 2);

        assertThat(factor.state()).isEqualTo(PaceFactor.State.NONE);
    }

    /** The link is up for 8 s at a time. */
    @ParameterizedTest
    @CsvSource({"20, 72", "50, 72", "100, 72", "5, 392", "20, 392", "50, 392", "100, 392"})
    void aWeekOnALinkThatIsSeldomUp(int perSecond, int downSeconds) {
        long backlog = 0;
        long emptyAt = 0;
        long longestBacklogSeconds = 0;
        for (long second = 0; second < Duration.ofDays(7).toSeconds(); second++) {
            backlog += perSecond;
            Sending sending = Sending.DISCONNECTED;
            long sent = 0;
            if (second % (downSeconds + 8) >= downSeconds) {
                sent = Math.min(backlog, 200L * factor.state().factor());
                backlog -= sent;
                sending = backlog > 0 ? Sending.PACED : Sending.CAUGHT_UP;
            }
            factor.sample(sending, perSecond, sent, second * 1_000_000_000);
            emptyAt = backlog == 0 ? second : emptyAt;
            longestBacklogSeconds = Math.max(longestBacklogSeconds, second - emptyAt);
        }

        assertThat(Duration.ofSeconds(longestBacklogSeconds)).isLessThan(Duration.ofHours(3));
    }

    @Test
    void anOutageAfterACompleteDrainChangesNothing() {
        run(Sending.PACED, 8);
        run(Sending.CAUGHT_UP, 1);
        run(Sending.DISCONNECTED, 3_600);

        assertThat(factor.state()).isEqualTo(PaceFactor.State.NONE);
    }

    @Test
    void aLinkThatFailsSilentlyDoublesItToo() {
        run(Sending.PACED, 8);
        run(Sending.LIMITED, 30);
        run(Sending.DISCONNECTED, 900);

        assertThat(factor.state().factor()).isEqualTo(2);
    }

    @Test
    void endsWhenAConnectionLastsTwiceAsLongAsAnySinceItDoubled() {
        pass(8, 900);
        pass(15, 900);
        pass(3, 900);

        run(Sending.PACED, 30);
        assertThat(factor.state().factor()).isEqualTo(8);
        run(Sending.PACED, 5);
        assertThat(factor.state()).isEqualTo(PaceFactor.State.NONE);
    }

    private void pass(int upSeconds, int downSeconds) {
        run(Sending.PACED, upSeconds);
        run(Sending.DISCONNECTED, downSeconds);
    }

    private void run(Sending sending, int seconds) {
        for (int second = 0; second < seconds; second++) {
            nowNanos += 1_000_000_000;
            long sent = sending == Sending.PACED ? 200L * factor.state().factor() : 0;
            factor.sample(sending, input, sent, nowNanos);
        }
    }
}
