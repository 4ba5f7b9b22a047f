package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mqttdq.store.disk.log.SimulatedDisk;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The delivery guarantees hold for a fixed set of seeds. {@code -Dsimulation.seeds} sets how many. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SimulationTest {

    private static final long DEFAULT_SEED_COUNT = 2;

    /** Rare sequences of faults that the first seeds do not contain. */
    private static final long REMOVED_DURING_FAILED_RENAME = 1226;

    private static final long RESTORED_DURING_SESSION_DRAIN = 97_000_000_151L;
    private static final long SUSPECTED_AFTER_LONG_BACK_OFF = 97_000_000_305L;
    private static final long POISON_IN_FORMER_PARTITIONS = 102_000_000_923L;
    private static final long RECEIPT_BEHIND_INBOUND_MESSAGES = 101_000_000_485L;
    private static final long QOS_2_ON_A_FLAPPING_LINK = 104_000_000_221L;
    private static final long GATED_ON_A_FLAPPING_LINK = 106_200_000_274L;
    private static final long REDELIVERY_BEHIND_QOS_2 = 165_010_000_004L;
    static final long ACKNOWLEDGED_AFTER_RECONNECT = 548;

    private final Simulator simulator = new Simulator();
    private int passed;

    @BeforeEach
    void requireInodes() {
        SimulatedDisk.assumeSupported();
    }

    @AfterAll
    void close() {
        simulator.close();
    }

    /** Half of the seeds, because {@link EvenSeedsSimulationTest} runs the others in another JVM at the same time. */
    LongStream seeds() {
        return allSeeds().filter(seed -> seed % 2 == 1);
    }

    long seedCount() {
        return Long.getLong("simulation.seeds", DEFAULT_SEED_COUNT);
    }

    /** The default run has no time for the rare sequences. Every longer one includes them. */
    LongStream allSeeds() {
        LongStream first = LongStream.rangeClosed(1, seedCount());
        if (seedCount() <= DEFAULT_SEED_COUNT) {
            return first;
        }
        return LongStream.concat(
                        first,
                        LongStream.of(
                                REMOVED_DURING_FAILED_RENAME,
                                RESTORED_DURING_SESSION_DRAIN,
                                SUSPECTED_AFTER_LONG_BACK_OFF,
                                POISON_IN_FORMER_PARTITIONS,
                                RECEIPT_BEHIND_INBOUND_MESSAGES,
                                QOS_2_ON_A_FLAPPING_LINK,
                                GATED_ON_A_FLAPPING_LINK,
                                REDELIVERY_BEHIND_QOS_2,
                                ACKNOWLEDGED_AFTER_RECONNECT))
                .distinct();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Order(1)
    void theGuaranteesHold(long seed) {
        assertThat(simulator.run(seed).delivered()).isPositive();
        passed++;
    }

    @Test
    @Order(2)
    void theInvariantsReachNearlyAllMessagesAndEveryRareEvent() {
        assumeTrue(passed == seeds().count() && passed >= 150, "the shares vary too much with fewer than 300 seeds");
        Reach reach = simulator.reach;
        System.out.println(reach);
        for (Reach.Invariant invariant : Reach.Invariant.values()) {
            assertThat(reach.checkedShare(invariant))
                    .as("%s in%n%s", invariant, reach)
                    .isGreaterThan(invariant.minimumShare);
        }
        assertThat(reach.missingEvents()).as("events that no seed has reached").isEmpty();
    }

    @Test
    @Order(2)
    void theLivenessPhaseReachesHealthyMessagesAndStuckRoutes() {
        assumeTrue(passed == seeds().count() && passed >= 30, "fewer than 60 seeds may miss a lasting fault");
        Reach reach = simulator.reach;
        for (Reach.Invariant invariant : List.of(Reach.Invariant.PROGRESS, Reach.Invariant.VISIBLE)) {
            assertThat(reach.checkedShare(invariant))
                    .as("%s in%n%s", invariant, reach)
                    .isGreaterThan(invariant.minimumShare);
        }
        assertThat(reach.missingEvents())
                .doesNotContain(
                        Reach.Event.LASTING_FLAPPING_LINK,
                        Reach.Event.LASTING_POISON_TOPIC,
                        Reach.Event.LASTING_POISON_ON_EVERY_TOPIC,
                        Reach.Event.LASTING_DENIED_TOPIC,
                        Reach.Event.LASTING_DIRECTORY_FAILURE);
    }
}
