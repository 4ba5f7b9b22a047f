package dev.mqttdq.bridge.retained;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.retained.RestoreSchedule.Progress;
import dev.mqttdq.bridge.retained.RestoreSchedule.Totals;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RestoreScheduleTest {

    private final RestoreSchedule schedule = new RestoreSchedule("2");
    private long epoch = 1;
    private long reconnects;
    private long failedConnects;
    private long poisonMessages;
    private long arrivals;
    private long dequeued;

    @Test
    void restoresOnceAfterTheStartAReconnectOrAGap() {
        assertThat(List.of(check(), check())).containsExactly(true, false);
        reconnects++;
        assertThat(restoresWithin(10)).isOne();
        epoch++;
        assertThat(List.of(check(), check())).containsExactly(true, false);
    }

    @Test
    void waitsUntilThePreviousRestoreIsDelivered() {
        check();
        arrivals = 20;
        reconnects++;
        assertThat(restoresWithin(100)).isZero();

        dequeued = 20;
        assertThat(check()).isTrue();
    }

    @Test
    void doesNotRestoreAPoisonMessageUnlessTheRemoteWasDown() {
        check();
        reconnects++;
        poisonMessages++;
        assertThat(restoresWithin(100)).isZero();

        reconnects++;
        poisonMessages++;
        failedConnects++;
        assertThat(check()).isTrue();
    }

    @Test
    void waitsForAnOppositeBridgeThatIsBehindOrGoesFirst() {
        assertThat(check(new Progress(false, false, "3"))).isFalse();
        assertThat(check(new Progress(true, true, "1"))).isFalse();
        assertThat(check(new Progress(true, true, "3"))).isTrue();

        reconnects++;
        assertThat(restoresWithin(10, new Progress(true, true, "3"))).isZero();
        assertThat(check(new Progress(true, false, "3"))).isTrue();
    }

    @Test
    void catchesUpUnderSteadyTrafficOnceItsBacklogIsForwarded() {
        check();
        for (int second = 0; second < 60; second++) {
            arrivals += 10;
            check();
        }
        assertThat(schedule.progress().caughtUp()).isFalse();

        dequeued = arrivals - 10;
        check();
        assertThat(schedule.progress().caughtUp()).isTrue();
    }

    @Test
    void restoresBecomeRareWhileReconnectsContinueAndFollowTheLastOne() {
        long restores = 0;
        for (int i = 0; i < 360; i++) {
            reconnects++;
            failedConnects++;
            restores += restoresWithin(10);
        }

        assertThat(restores).as("in an hour").isBetween(6L, 15L);
        assertThat(restoresWithin(60)).isOne();
    }

    private long restoresWithin(int seconds, Progress... opposite) {
        return IntStream.range(0, seconds).filter(second -> check(opposite)).count();
    }

    private boolean check(Progress... opposite) {
        schedule.observe(new Totals(
                true, true, epoch, reconnects, 0, failedConnects, poisonMessages, arrivals, arrivals, dequeued));
        return schedule.beginIfDue(true, List.of(opposite));
    }
}
