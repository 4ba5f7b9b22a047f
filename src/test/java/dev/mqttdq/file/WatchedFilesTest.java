package dev.mqttdq.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WatchedFilesTest {

    private final WatchedFiles<String> files = new WatchedFiles<>("old", 1);

    private List<Boolean> afterEachPoll(BooleanSupplier question, String... versions) {
        return Stream.of(versions)
                .map(version -> {
                    files.poll(version);
                    return question.getAsBoolean();
                })
                .toList();
    }

    @Test
    void reportsAChangeOnlyAfterTheQuietPeriod() {
        assertThat(afterEachPoll(files::hasStableChange, "old", "half", "new", "new", "new"))
                .containsExactly(false, false, false, true, true);
    }

    @Test
    void stopsReportingAChangeThatIsInUse() {
        files.poll("new");
        files.markInUse();

        assertThat(afterEachPoll(files::hasStableChange, "new")).containsExactly(false);
    }

    @Test
    void becomesStableOncePerChange() {
        assertThat(afterEachPoll(files::hasJustBecomeStable, "old", "new", "new", "new"))
                .containsExactly(false, false, true, false);
    }
}
