package dev.mqttdq.simulation;

import static dev.mqttdq.simulation.TwinScenario.outage;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A link that is up for 8 s at a time. {@code -Dseldom.hours} makes the run longer. */
@Tag("slow")
@Tag("simulation")
class SeldomUpLinkTest {

    @ParameterizedTest
    @CsvSource({"30, 72", "10, 392"})
    void theBacklogEndsWithinThreeHoursAndStaysSmall(int perSecond, int downSeconds, @TempDir Path directory) {
        int passSeconds = downSeconds + 8;
        int passesInThreeHours = (int) Duration.ofHours(3).toSeconds() / passSeconds;
        int passes = passesInThreeHours * Integer.getInteger("seldom.hours", 3) / 3;

        TwinRun run = TwinRun.of(outage(perSecond, 0).seldomUp(8, downSeconds, passes), false, directory);

        List<Long> backlogs = run.backlogAfterPass;
        assertThat(backlogs.subList(passesInThreeHours - 1, passes)).allMatch(backlog -> backlog <= perSecond);
        assertThat(run.received).hasSize(run.published);
    }
}
