package dev.mqttdq.egress.flow;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.egress.flow.PaceFactor.Sending;
import org.junit.jupiter.api.Test;

class PaceFactorTest {

    private static final int INPUT = 50;

    private final PaceFactor factor = new PaceFactor(PaceFactor.State.NONE);
    private long nowNanos;

    @Test
    void doublesOnceForEachConnectionThatSendsTooLittle() {
        pass(8, 392);
        pass(8, 392);

        assertThat(factor.state().factor()).isEqualTo(4);
    }

    @Test
    void stopsDoublingOnceTwiceTheInputIsSent() {
        for (int pass = 0; pass < 20; pass++) {
            pass(8, 72);
        }

        assertThat(factor.state().factor()).isEqualTo(8);
    }

    @Test
    void aFlappingLinkDoublesItAtMostOnceAMinute() {
        for (int pass = 0; pass < 11; pass++) {
            pass(1, 9);
        }

        assertThat(factor.state().factor()).isEqualTo(2);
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
        run(Sending.DISCONNECTED, 60);

        assertThat(factor.state().factor()).isEqualTo(2);
    }

    @Test
    void endsWhenAConnectionLastsTwiceAsLongAsAnySinceItDoubled() {
        pass(8, 392);
        pass(15, 392);
        pass(3, 392);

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
            factor.sample(sending, INPUT, sent, nowNanos);
        }
    }
}
