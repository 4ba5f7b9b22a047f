package dev.mqttdq.simulation;

import static dev.mqttdq.simulation.Link.State.REFUSING;
import static dev.mqttdq.simulation.Link.State.SILENT;
import static dev.mqttdq.simulation.Link.State.UP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.simulation.StandbySite.Server;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Outages of the link, of each of two servers and of both, with faults aimed at the drain of the standby's session. In
 * every third seed, the servers are nodes of one cluster. Every command that a server has queued for the site must
 * arrive.
 */
@Tag("slow")
@Tag("ci")
class StandbySeedsTest {

    private static final int OUTAGES_PER_SEED = 4;

    /** Covers the keep-alive, the back-offs, the checks, and a backlog that arrives one message at a time. */
    private static final int RECOVERY_SECONDS = 1_500;

    /** Over all seeds: the commands that were published at a separate standby, and those of them that must arrive. */
    private static int standbyCommands;

    private static int checkedStandbyCommands;

    @TempDir
    private Path directory;

    private Random random;
    private StandbySite boat;
    private boolean cluster;
    private int window;

    /** Whether the sender ashore publishes each command at both servers. */
    private boolean mirrored;

    private boolean publishing = true;
    private boolean killed;
    private final List<String> readings = new ArrayList<>();

    /** The commands that each broker has queued for the site, in order. */
    private final Map<ScriptedBroker, List<String>> queued = new LinkedHashMap<>();

    static LongStream seeds() {
        long first = Long.getLong("standby.firstSeed", 1);
        return LongStream.range(first, first + Integer.getInteger("standby.seeds", 15));
    }

    private void start(long seed) {
        // Neighbouring seeds give java.util.Random similar first values.
        random = new Random(new Random(seed).nextLong());
        cluster = seed % 3 == 0;
        mirrored = !cluster && random.nextInt(4) == 0;
        boat = new StandbySite(directory, cluster, Duration.ofMillis(pick(List.of(10, 100, 700))));
        window = pick(List.of(1, 2, 5, 20));
        Duration timePerPacket = Duration.ofMillis(pick(List.of(0, 0, 10, 50)));
        for (Server server : List.of(boat.primary, boat.standby)) {
            server.broker.maxInflight = window;
            server.link.timePerPacket = timePerPacket;
        }
        String protocol = pick(List.of("v5", "v5", "v4"));
        boat.standby.hasSubscriber = cluster || protocol.equals("v4") || random.nextBoolean();
        String sharing = pick(List.of("connections = 0", "connections = 0", "connections = 1", "clientid = boat"));
        boat.start("remotes.cloud { proto_ver = %s, %s }".formatted(protocol, sharing));
        // The bridge learns that each topic has a subscriber at the primary.
        Stream.generate(boat::reading).limit(3).forEach(readings::add);
        boat.run(5);
        keepPublishing();
    }

    @AfterEach
    void close() {
        boat.close();
    }

    @AfterAll
    static void mostCommandsOfTheStandbyWereChecked() {
        assertThat(checkedStandbyCommands).isGreaterThanOrEqualTo(standbyCommands * 9 / 10);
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
    void nothingThatAServerQueuedIsLostAndNoSessionIsLeft(long seed) throws IOException {
        start(seed);
        for (int i = 0; i < OUTAGES_PER_SEED; i++) {
            disturb();
            for (int faults = random.nextInt(3); faults > 0; faults--) {
                disturbDrain();
            }
            runUpTo(pick(List.of(10, 60, 400)));
        }

        assertThatNothingIsLost();
    }

    /** A sender ashore uses the primary while that is up. */
    private void keepPublishing() {
        boat.site.scheduler.after(Duration.ofMillis(random.nextInt(20_000)), () -> {
            if (!publishing) {
                return;
            }
            readings.add(boat.reading());
            if (boat.primary.isUp() || cluster) {
                command(boat.primary);
            }
            boolean isMirrored = mirrored && !boat.standby.subscribers().isEmpty();
            if (!cluster && boat.standby.isUp() && (!boat.primary.isUp() || isMirrored)) {
                command(boat.standby);
            }
            keepPublishing();
        });
    }

    private void command(Server server) {
        String command = server.command();
        boolean atSeparateStandby = !cluster && server.equals(boat.standby);
        standbyCommands += atSeparateStandby ? 1 : 0;
        if (command != null) {
            checkedStandbyCommands += atSeparateStandby ? 1 : 0;
            queued.computeIfAbsent(server.broker, any -> new ArrayList<>()).add(command);
        } else {
            // Only a separate standby may lack the site's subscription.
            assertThat(atSeparateStandby).as("%s", boat.site.trace).isTrue();
        }
    }

    /** Publishes hundreds of commands at the standby, if the site has subscribed there. */
    private void burst() {
        if (boat.standby.isUp() && !boat.standby.subscribers().isEmpty()) {
            IntStream.range(0, 100 + random.nextInt(200)).forEach(any -> command(boat.standby));
        }
    }

    private void disturb() throws IOException {
        int kind = random.nextInt(8);
        if (kind == 0) {
            disturbLink();
            return;
        }
        Server first = kind == 1 ? boat.standby : boat.primary;
        first.setState(pick(List.of(REFUSING, REFUSING, SILENT)));
        runUpTo(pick(List.of(60, 300, 300)));
        burst();
        switch (kind) {
            case 2 -> {
                boat.standby.setState(pick(List.of(REFUSING, SILENT)));
                runUpTo(120);
                pick(List.of(boat.primary, boat.standby)).setState(UP);
                runUpTo(120);
            }
            case 3, 4 -> {
                boat.setLink(pick(List.of(REFUSING, SILENT)));
                runUpTo(200);
                boat.primary.setState(pick(List.of(REFUSING, UP, UP)));
                boat.setLink(UP);
                runUpTo(pick(List.of(1, 120)));
            }
            case 5 ->
                boat.restart(() -> {
                    runUpTo(120);
                    boat.primary.setState(pick(List.of(REFUSING, UP)));
                });
            case 6 -> kill();
            default -> {}
        }
        boat.primary.setState(UP);
        boat.standby.setState(UP);
    }

    /** Waits for the next connection to the standby, which may be that of a drain, and disturbs it in any state. */
    private void disturbDrain() throws IOException {
        int connects = boat.standby.connects.size();
        boat.site.scheduler.runUntil(() -> boat.standby.connects.size() > connects, Duration.ofSeconds(60));
        runUpTo(pick(List.of(1, 6, 20, 60)));
        if (random.nextBoolean()) {
            burst();
        }
        switch (random.nextInt(4)) {
            case 0 -> kill();
            case 1 -> disturbLink();
            default -> {
                Server server = pick(List.of(boat.primary, boat.standby, boat.standby));
                server.setState(pick(List.of(REFUSING, REFUSING, SILENT)));
                runUpTo(pick(List.of(1, 10, 120)));
                server.setState(UP);
            }
        }
    }

    private void kill() throws IOException {
        killed = true;
        boat.kill();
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
        command(boat.primary);
        boat.run(5);

        Set<String> arrived = new HashSet<>(boat.primary.readings);
        arrived.addAll(boat.standby.readings);
        assertThat(arrived).as("%s", boat.site.trace).containsAll(readings);
        assertThat(boat.primary.readings).as("%s", boat.site.trace).contains(last);
        List<String> commands = boat.commands();
        Set<String> distinct = new LinkedHashSet<>(commands);
        for (List<String> ofBroker : queued.values()) {
            assertThat(distinct.stream().filter(Set.copyOf(ofBroker)::contains).toList())
                    .as("%s", boat.site.trace)
                    .isEqualTo(ofBroker);
        }
        // Only what was in flight on a lost connection is repeated. A kill also repeats what was being forwarded.
        int connections = boat.primary.sessionConnects() + boat.standby.sessionConnects();
        if (!killed) {
            assertThat(commands.size() - distinct.size())
                    .as("%s", boat.site.trace)
                    .isLessThanOrEqualTo(window * (connections - 1));
        }
        if (!cluster) {
            assertThat(boat.standby.subscribers()).as("%s", boat.site.trace).isEmpty();
        }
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
