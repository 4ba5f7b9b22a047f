package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The guarantees hold in rare sequences of closes that the seeds of {@link SimulationTest} do not contain. */
@Tag("slow")
@Tag("ci")
class ReconnectSeedsTest {

    @ParameterizedTest(name = "{1}")
    @CsvSource({
        "106000001029, an idle user of a shared connection first in line for a retry",
        "106200000206, a check for a connection limit with the client ID of a pooled connection",
        "106300000088, an overflow that first settles superseded values in flight",
        "106300000420, retained copies of a disabled bridge in a shared session",
        "106400000132, a slow source that sends only oversized messages for over a minute",
        "134000000419, poison on every topic with two connects for each session",
        "135000000611, a rate-limited drain after a ban",
        "136000000583, a persistent session at AWS on a flapping link",
        "137000000820, a lost CONNACK just before a ban",
        "155000001180, poison in the minute after a recovery with two connects for each session",
        "155000001513, users with a retry permit that join a shared connection at a fallback server"
    })
    void theGuaranteesHold(long seed, String sequence) throws Exception {
        try (Simulator simulator = new Simulator()) {
            assertThat(simulator.run(seed).delivered()).as(sequence).isPositive();
        }
    }

    /**
     * It must not inherit the early closes of the poison message before it. About one in six timings of this seed's
     * cuts meets the documented delay of QoS 2 on a flapping link instead. If a change moves them there, choose a
     * redraw that fails only without the reset of {@code earlyCloses} in {@code ClosePolicy}.
     */
    @Test
    void aHealthySuspectThatIsCutAfterItsPubrecIsNotParked() {
        try (Simulator simulator = new Simulator()) {
            assertThat(simulator.run(136_000_000_820L, 9).delivered()).isPositive();
        }
    }
}
