package dev.mqttdq.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RepeatedWarningTest {

    // A monotonic clock may begin anywhere, below zero too.
    private final AtomicLong clock = new AtomicLong(Long.MAX_VALUE - 1);
    private final List<Runnable> later = new ArrayList<>();
    private final List<Long> ends = new ArrayList<>();
    private final RepeatedWarning warning = new RepeatedWarning(clock::get, ends::add, later::add);
    private final List<Long> said = new ArrayList<>();

    @Test
    void logsImmediatelyThenAfterFiveAndTwentySecondsWithACount() {
        warning.warn(said::add);
        pass(Duration.ofMillis(4999));
        warning.warn(said::add);
        warning.warn(said::add);
        assertThat(said).containsExactly(0L);

        pass(Duration.ofMillis(1));
        warning.warn(said::add);
        pass(Duration.ofSeconds(19));
        warning.warn(said::add);
        assertThat(said).containsExactly(0L, 2L);

        pass(Duration.ofSeconds(1));
        warning.warn(said::add);
        assertThat(said).containsExactly(0L, 2L, 1L);
    }

    @Test
    void logsSuppressedWarningsLaterWithoutAFurtherOccurrence() {
        warning.warn(said::add);
        warning.warn(said::add);
        warning.warn(said::add);
        assertThat(said).containsExactly(0L);

        passMinute();

        assertThat(said).containsExactly(0L, 1L);
    }

    @Test
    void aLastingFaultLogsItsStartFewSummariesAndItsEnd() {
        for (int minute = 0; minute < 60; minute++) {
            warning.warn(10, said::add);
            passMinute();
        }
        assertThat(said).hasSize(6);
        assertThat(ends).isEmpty();

        for (int minute = 0; minute < 4; minute++) {
            passMinute();
        }
        assertThat(said.stream().mapToLong(Long::longValue).sum()).isEqualTo(600);
        assertThat(ends).containsExactly(600L);
        assertThat(later).isEmpty();

        warning.warn(1, said::add);
        assertThat(said).endsWith(1L);
    }

    private void passMinute() {
        pass(Duration.ofMinutes(1));
        assertThat(later).hasSize(1);
        later.remove(0).run();
    }

    private void pass(Duration time) {
        clock.addAndGet(time.toNanos());
    }
}
