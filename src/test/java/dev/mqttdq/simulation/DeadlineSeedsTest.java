package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The two promises of a deadline. No command outlives it, whatever happens to the links, the process, the disk and the
 * clock. And none is lost on a link that works.
 */
@Tag("slow")
@Tag("simulation")
class DeadlineSeedsTest {

    private static final int FAULTS_PER_SEED = 6;
    private static final int OUTAGES_PER_SEED = 2;

    private enum Disturbance {
        CUT,
        SILENCE,
        ONE_WAY,
        STALL,
        FREEZE,
        SUSPEND,
        STOP,
        CRASH,
        FULL_DISK,
        HUNG_DISK,
        CLOCK_STEP,
        BURST
    }

    private Random random;
    private DeadlineSite commands;
    private ScriptedSite site;
    private Duration deadline;
    private boolean publishing = true;

    /** The commands that must arrive. */
    private final List<Integer> due = new ArrayList<>();

    static LongStream seeds() {
        long first = Long.getLong("deadline.firstSeed", 1);
        return LongStream.range(first, first + Integer.getInteger("deadline.seeds", 500));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aCommandIsDeliveredInTimeOrNever(long seed, @TempDir Path directory) throws IOException {
        // Neighbouring seeds give java.util.Random similar first values.
        random = new Random(new Random(seed).nextLong());
        deadline = Duration.ofSeconds(pick(List.of(5, 10, 30)));
        Duration roundTrip = Duration.ofMillis(pick(List.of(10, 100, 600)));
        try (DeadlineSite running = new DeadlineSite(directory, deadline, seed % 2 == 0, roundTrip)) {
            commands = running;
            site = running.site;
            site.cloud.maxInflight = pick(List.of(10, 20, 32, Integer.MAX_VALUE));
            if (random.nextInt(4) == 0) {
                site.cloud.model.policies.add(new GrowingWindow());
            }
            commands.publish(1, true);
            site.run(deadline.multipliedBy(2));
            commands.startAndSubscribe();
            keepPublishing(deadline.dividedBy(pick(List.of(3, 20))));

            for (int i = 0; i < FAULTS_PER_SEED; i++) {
                site.run(upTo(deadline.dividedBy(pick(List.of(1, 10)))));
                disturb();
            }
            publishing = false;
            site.run();
            int last = commands.publish();
            site.run(deadline);

            assertThat(commands.late).isEmpty();
            assertThat(commands.delivered).contains(last);
            assertThat(commands.bridge().status())
                    .as(commands.bridge().statusReason())
                    .isEqualTo(BridgeStatus.OK);
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void noCommandIsLostOnAWorkingLink(long seed, @TempDir Path directory) {
        random = new Random(new Random(seed).nextLong());
        deadline = Duration.ofSeconds(pick(List.of(30, 30, 60, 120)));
        Duration roundTrip = Duration.ofMillis(pick(List.of(10, 100, 600)));
        try (DeadlineSite running = new DeadlineSite(directory, deadline, seed % 2 == 0, roundTrip)) {
            commands = running;
            site = running.site;
            site.cloud.maxInflight = pick(List.of(10, 20, Integer.MAX_VALUE));
            commands.startAndSubscribe();
            Duration longestGap = deadline.dividedBy(pick(List.of(3, 30)));
            publishFor(Duration.ofSeconds(3), longestGap);

            for (int i = 0; i < OUTAGES_PER_SEED; i++) {
                for (int cuts = pick(List.of(0, 1, 8)); cuts > 0; cuts--) {
                    cutBriefly(longestGap);
                }
                publishFor(deadline.dividedBy(3), longestGap);
                site.run(Duration.ofSeconds(3));
                assertThat(commands.delivered).as("%s", site.trace).containsAll(due);

                setUplink(pick(List.of(Link.State.REFUSING, Link.State.SILENT)));
                site.run(upTo(deadline.multipliedBy(pick(List.of(1, 3)))));
                setUplink(Link.State.UP);
                site.run(deadline.dividedBy(4));
                publishFor(deadline, longestGap);
            }
            site.run(deadline);

            assertThat(commands.delivered).as("%s", site.trace).containsAll(due);
            assertThat(commands.late).isEmpty();
        }
    }

    /** Cuts the link for under a fifth of the deadline. The next connection lasts for three seconds or more. */
    private void cutBriefly(Duration longestGap) {
        setUplink(Link.State.REFUSING);
        publishFor(upTo(deadline.dividedBy(pick(List.of(5, 50)))), longestGap);
        setUplink(Link.State.UP);
        site.runUntil(() -> !commands.bridge().local().equals(BridgeSnapshot.Local.DISCONNECTED));
        publishFor(Duration.ofSeconds(3).plus(upTo(deadline.dividedBy(pick(List.of(3, 300))))), longestGap);
    }

    private void setUplink(Link.State state) {
        site.trace.fault("link " + state);
        site.uplink.setState(state);
    }

    private void publishFor(Duration time, Duration longestGap) {
        long end = site.scheduler.nanoTime() + time.toNanos();
        while (site.scheduler.nanoTime() < end) {
            due.add(commands.publish(pick(List.of(1, 1, 2)), false));
            site.run(Duration.ofNanos(Math.min(upTo(longestGap).toNanos(), end - site.scheduler.nanoTime())));
        }
    }

    /** Widens a connection's window with every second delivery while a backlog waits, up to a limit. */
    private static final class GrowingWindow implements BrokerPolicy {
        @Override
        public void sent(ModelConnection connection, ModelBroker.Outgoing message, boolean duplicate) {
            if (!connection.session.queued.isEmpty()
                    && connection.session.lastPacketId % 2 == 0
                    && connection.window < 200) {
                connection.window++;
            }
        }
    }

    private void keepPublishing(Duration longestGap) {
        site.scheduler.after(upTo(longestGap), () -> {
            if (publishing) {
                commands.publish(pick(List.of(0, 1, 1, 1, 2)), random.nextInt(10) == 0);
                keepPublishing(longestGap);
            }
        });
    }

    /** A command that has to wait for the local broker uses up its deadline, so any hidden wait before shows. */
    private void disturb() throws IOException {
        Duration time = upTo(pick(List.of(deadline.dividedBy(3), deadline, deadline.multipliedBy(3))));
        boolean withoutLocalBroker = random.nextInt(3) == 0;
        if (withoutLocalBroker) {
            site.loopback.setState(Link.State.REFUSING);
        }
        commands.publish();
        site.run(Duration.ofMillis(random.nextInt(400)));
        apply(pick(List.of(Disturbance.values())), time);
        if (withoutLocalBroker) {
            site.run(upTo(deadline));
            site.loopback.setState(Link.State.UP);
        }
    }

    private void apply(Disturbance disturbance, Duration time) throws IOException {
        switch (disturbance) {
            case CUT -> impairUplink(Link.State.REFUSING, time);
            case SILENCE -> impairUplink(Link.State.SILENT, time);
            case ONE_WAY -> impairUplink(Link.State.ONE_WAY, time);
            case STALL -> {
                site.uplink.stall(time);
                long end = site.scheduler.nanoTime() + time.toNanos();
                site.uplink.onConnect =
                        connection -> connection.stall(Duration.ofNanos(end - site.scheduler.nanoTime()));
                site.run(time);
                site.uplink.onConnect = connection -> {};
            }
            case FREEZE -> {
                site.freeze(time);
                site.run(time);
            }
            case SUSPEND -> commands.suspend(time);
            case STOP -> {
                site.stop();
                restartAfter(time);
            }
            case CRASH -> {
                site.crash();
                restartAfter(time);
            }
            case FULL_DISK -> {
                site.disk.setExhausted(true);
                publishBurst(40);
                site.run(time);
                site.disk.setExhausted(false);
            }
            case HUNG_DISK -> {
                site.hangStorage(time);
                publishBurst(40);
                site.run(time);
            }
            case CLOCK_STEP -> {
                commands.stepClock(Duration.ofSeconds(pick(List.of(-3_600, -20, 20, 3_600))));
                // A suspension that cancels a step back shows on neither clock.
                site.run(deadline.multipliedBy(2));
            }
            case BURST -> publishBurst(300);
        }
    }

    private void impairUplink(Link.State state, Duration time) {
        site.uplink.setState(state);
        publishBurst(pick(List.of(1, 100)));
        site.run(time);
        site.uplink.setState(Link.State.UP);
    }

    /** A machine without a battery-backed clock continues with the time at which it stopped. */
    private void restartAfter(Duration time) {
        site.run(time);
        if (random.nextBoolean()) {
            commands.stepClock(time.negated());
        }
        commands.start();
    }

    private void publishBurst(int most) {
        for (int left = 1 + random.nextInt(most); left > 0; left--) {
            commands.publish();
        }
    }

    private Duration upTo(Duration longest) {
        return Duration.ofMillis(1 + random.nextLong(longest.toMillis()));
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
