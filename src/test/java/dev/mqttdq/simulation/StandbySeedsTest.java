package dev.mqttdq.simulation;

import static dev.mqttdq.simulation.Link.State.REFUSING;
import static dev.mqttdq.simulation.Link.State.SILENT;
import static dev.mqttdq.simulation.Link.State.UP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.simulation.StandbySite.Server;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Outages of the link, of each of two servers and of both. In even seeds, the servers are nodes of one cluster. */
@Tag("slow")
@Tag("simulation")
class StandbySeedsTest {

    private static final int OUTAGES_PER_SEED = 4;

    /** Covers the keep-alive, an unanswered attempt to resume a session, the back-off and the checks. */
    private static final int RECOVERY_SECONDS = 420;

    @TempDir
    private Path directory;

    private Random random;
    private StandbySite boat;
    private boolean cluster;
    private boolean publishing = true;
    private final List<String> readings = new ArrayList<>();

    /** The commands that must arrive. */
    private final List<String> kept = new ArrayList<>();

    /** The commands that a separate standby has queued during the current outage. */
    private final List<String> keptByStandby = new ArrayList<>();

    /** The commands that were published at a separate standby long after the return to the primary. */
    private final List<String> stale = new ArrayList<>();

    static LongStream seeds() {
        long first = Long.getLong("standby.firstSeed", 1);
        return LongStream.range(first, first + Integer.getInteger("standby.seeds", 100));
    }

    private void start(long seed) {
        // Neighbouring seeds give java.util.Random similar first values.
        random = new Random(new Random(seed).nextLong());
        cluster = seed % 2 == 0;
        boat = new StandbySite(directory, cluster, Duration.ofMillis(pick(List.of(10, 100, 700))));
        boat.primary.broker.maxInflight = 20;
        boat.standby.broker.maxInflight = 20;
        String protocol = pick(List.of("proto_ver = v5", "proto_ver = v5", "proto_ver = v4"));
        String sharing = pick(List.of("connections = 0", "connections = 0", "connections = 1", "clientid = boat"));
        boat.start("remotes.cloud { %s, %s }".formatted(protocol, sharing));
        keepPublishing();
    }

    @AfterEach
    void close() {
        boat.close();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void nothingGoesToTheStandbyIfOnlyTheLinkFails(long seed) {
        start(seed);
        for (int i = 0; i < OUTAGES_PER_SEED; i++) {
            disturbLink();
            runUpTo(pick(List.of(1, 10, 60)));
        }

        assertThatNothingIsLost();
        assertThat(boat.standby.readings).as("%s", boat.site.trace).isEmpty();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void nothingThatABrokerKeptIsLostAndNoCommandIsStale(long seed) {
        start(seed);
        for (int i = 0; i < OUTAGES_PER_SEED; i++) {
            boolean standbyStaysUp = disturb();
            if (random.nextBoolean()) {
                // A further outage during the return may cut off what is left at a separate standby.
                runUpTo(60);
            } else {
                boat.run(RECOVERY_SECONDS);
                kept.addAll(standbyStaysUp ? keptByStandby : List.of());
                Optional.ofNullable(cluster ? null : boat.standby.command()).ifPresent(stale::add);
            }
            keptByStandby.clear();
        }

        assertThatNothingIsLost();
        assertThat(stale).as("%s", boat.site.trace).isEmpty();
    }

    /** A sender ashore uses the primary while that is up. */
    private void keepPublishing() {
        boat.site.scheduler.after(Duration.ofMillis(random.nextInt(20_000)), () -> {
            if (!publishing) {
                return;
            }
            readings.add(boat.reading());
            if (boat.primary.isUp() || cluster) {
                kept.add(boat.primary.command());
            } else if (boat.standby.isUp() && boat.receivesFromStandby) {
                keptByStandby.add(boat.standby.command());
            }
            keepPublishing();
        });
    }

    /** Returns whether the standby was up throughout. */
    private boolean disturb() {
        int kind = random.nextInt(6);
        if (kind == 0) {
            disturbLink();
            return true;
        }
        Server first = kind == 1 ? boat.standby : boat.primary;
        first.setState(pick(List.of(REFUSING, REFUSING, SILENT)));
        runUpTo(pick(List.of(5, 60, 300)));
        switch (kind) {
            case 2 -> {
                boat.standby.setState(pick(List.of(REFUSING, SILENT)));
                runUpTo(120);
                pick(List.of(boat.primary, boat.standby)).setState(UP);
                runUpTo(120);
            }
            case 3 -> {
                boat.setLink(pick(List.of(REFUSING, SILENT)));
                runUpTo(200);
                boat.primary.setState(pick(List.of(REFUSING, UP)));
                boat.setLink(UP);
                runUpTo(120);
            }
            case 4 ->
                boat.restart(() -> {
                    runUpTo(120);
                    boat.primary.setState(pick(List.of(REFUSING, UP)));
                });
            default -> {}
        }
        boat.primary.setState(UP);
        boat.standby.setState(UP);
        return kind > 2;
    }

    /** One outage or stall, or several in quick succession. */
    private void disturbLink() {
        for (int left = pick(List.of(1, 1, 10)); left > 0; left--) {
            int longest = pick(List.of(1, 6, 40, 130));
            if (random.nextInt(4) == 0) {
                stall(Duration.ofMillis(1 + random.nextInt(1_000 * longest)));
            } else {
                boat.setLink(pick(List.of(REFUSING, REFUSING, SILENT)));
                runUpTo(longest);
                boat.setLink(UP);
            }
            runUpTo(pick(List.of(1, 4)));
        }
    }

    private void stall(Duration time) {
        long end = boat.site.scheduler.nanoTime() + time.toNanos();
        boat.site.trace.fault("the link stalls for " + time);
        for (Link link : List.of(boat.primary.link, boat.standby.link)) {
            link.stall(time);
            link.onConnect = connection -> connection.stall(Duration.ofNanos(end - boat.site.scheduler.nanoTime()));
        }
        boat.site.run(time);
    }

    private void assertThatNothingIsLost() {
        publishing = false;
        boat.run(RECOVERY_SECONDS);
        String last = boat.reading();
        kept.add(boat.primary.command());
        boat.run(5);

        Set<String> arrived = new HashSet<>(boat.primary.readings);
        arrived.addAll(boat.standby.readings);
        assertThat(arrived).as("%s", boat.site.trace).containsAll(readings);
        assertThat(boat.primary.readings).as("%s", boat.site.trace).contains(last);
        assertThat(boat.commands()).as("%s", boat.site.trace).containsAll(kept);
        for (String bridge : List.of("up", "down")) {
            assertThat(boat.site.bridge(bridge).status())
                    .as(boat.site.bridge(bridge).statusReason())
                    .isEqualTo(BridgeStatus.OK);
        }
    }

    private void runUpTo(int seconds) {
        boat.site.run(Duration.ofMillis(1 + random.nextInt(1_000 * seconds)));
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
