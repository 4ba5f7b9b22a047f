package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.simulation.ModelBroker.Outgoing;
import dev.mqttdq.simulation.ModelBroker.Session;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a bridge with {@code deadline = 30s} delivers and reports, at a round trip of 600 ms. */
@Tag("slow")
@Tag("ci")
class DeadlineScenariosTest {

    private static final Duration DEADLINE = Duration.ofSeconds(30);

    @TempDir
    private Path directory;

    private DeadlineSite commands;
    private ScriptedSite site;

    private void create(Duration deadline, boolean v5) {
        commands = new DeadlineSite(directory, deadline, v5, Duration.ofMillis(600));
        site = commands.site;
    }

    private void start(boolean v5) {
        create(DEADLINE, v5);
        commands.startAndSubscribe();
    }

    @AfterEach
    void noCommandWasLate() {
        commands.close();
        assertThat(commands.late).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"30, true, 4000", "30, false, 4000", "5, true, 1000", "5, false, 200", "30, true, 40"})
    void aHealthyLinkDeliversEveryCommand(int seconds, boolean v5, int longestGapMillis) {
        create(Duration.ofSeconds(seconds), v5);
        commands.startAndSubscribe();
        Random random = new Random(1);
        List<Integer> sent = new ArrayList<>();

        while (site.scheduler.nanoTime() < Duration.ofSeconds(90).toNanos()) {
            sent.add(commands.publish(random.nextInt(3), false));
            site.run(Duration.ofMillis(random.nextInt(longestGapMillis)));
        }
        site.run(DEADLINE);

        assertThat(commands.delivered).containsAll(sent);
    }

    @ParameterizedTest
    @CsvSource({"true, REFUSING", "false, REFUSING", "true, SILENT"})
    void aCommandThatIsSentDuringAShortCutArrives(boolean v5, Link.State cut) {
        start(v5);
        // The worst moment is just before the response to a ping.
        site.run(Duration.ofMillis(9_900));

        site.uplink.setState(cut);
        site.run(Duration.ofSeconds(2));
        int command = commands.publish();
        site.run(Duration.ofSeconds(2));
        site.uplink.setState(Link.State.UP);
        site.run(DEADLINE);

        assertThat(commands.delivered).containsExactly(command);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLongCutDiscardsTheSessionWithoutReportingALoss(boolean v5) {
        start(v5);

        site.uplink.setState(Link.State.REFUSING);
        commands.publish();
        site.run(DEADLINE);
        site.uplink.setState(Link.State.UP);
        site.run(DEADLINE);
        int fresh = commands.publish();
        site.run(Duration.ofSeconds(1));

        assertThat(commands.delivered).containsExactly(fresh);
        assertThat(commands.bridge().status()).isEqualTo(BridgeStatus.OK);
        assertThat(commands.bridge().toString()).contains("session_discarded").doesNotContain("session_lost");
    }

    /** Publishes a command twice a second for this long, and returns their numbers. */
    private List<Integer> publishFor(Duration time) {
        List<Integer> sent = new ArrayList<>();
        for (long left = time.toMillis(); left > 0; left -= 500) {
            sent.add(commands.publish());
            site.run(Duration.ofMillis(500));
        }
        return sent;
    }

    private void assertThatAllArrive(List<Integer> sent) {
        site.run(DEADLINE);
        assertThat(commands.delivered).as("%s", site.trace).containsAll(sent);
    }

    @ParameterizedTest
    @CsvSource({"true, REFUSING", "false, REFUSING", "true, SILENT"})
    void commandsArriveSoonAfterALongOutageAlsoBesideAnotherBridge(boolean v5, Link.State outage) {
        create(DEADLINE, v5);
        commands.settings = "bridges.up { remote = cloud, filter_topic = \"up/#\" }";
        commands.startAndSubscribe();

        site.uplink.setState(outage);
        site.run(Duration.ofSeconds(130));
        site.uplink.setState(Link.State.UP);
        site.run(DEADLINE.dividedBy(4));

        assertThatAllArrive(publishFor(DEADLINE));
    }

    @Test
    void aBrokerThatRefusesTheLoginGetsTheUsualBackOff() {
        start(true);
        List<Long> refusals = new ArrayList<>();
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                refusals.add(site.scheduler.nanoTime());
                return Verdict.reject(0x87);
            }
        });

        site.uplink.cut();
        site.run(Duration.ofMinutes(10));

        assertThat(refusals).hasSizeBetween(10, 20);
    }

    /** Returns the attempts of an hour, long after the outage has begun. */
    private int attemptsInAnHour() {
        site.uplink.cut();
        site.run(Duration.ofMinutes(10));
        AtomicInteger attempts = new AtomicInteger();
        site.uplink.onConnect = site.uplink.onConnect.andThen(connection -> attempts.incrementAndGet());
        site.run(Duration.ofHours(1));
        return attempts.get();
    }

    @Test
    void aServerThatAcceptsTcpAndStaysSilentGetsTheUsualBackOff() {
        start(true);

        site.uplink.setState(Link.State.SILENT);

        assertThat(attemptsInAnHour()).isBetween(30, 60);
    }

    @Test
    void aServerThatAcceptsTcpAndClosesGetsTheUsualBackOff() {
        start(false);

        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                return Verdict.CLOSE;
            }
        });

        // An attempt may open a further socket for another protocol version.
        assertThat(attemptsInAnHour()).isBetween(30, 160);
    }

    @Test
    void aWrittenReconnectDelayAlsoFollowsAnAttemptWithoutAResponse() {
        create(DEADLINE, true);
        commands.settings = "remotes.cloud.max_reconnect_delay_s = 60";
        commands.startAndSubscribe();
        AtomicInteger attempts = new AtomicInteger();
        site.uplink.onConnect = connection -> attempts.incrementAndGet();

        site.uplink.setState(Link.State.SILENT);
        site.run(Duration.ofMinutes(3));

        assertThat(attempts.get()).isBetween(3, 10);
    }

    @Test
    void aLinkThatHasBecomeMuchSlowerIsUsed() {
        start(true);
        site.uplink.setState(Link.State.REFUSING);
        site.uplink = new Link(site.scheduler, site.cloud, Duration.ofSeconds(2));
        site.run(Duration.ofMinutes(6));

        assertThatAllArrive(publishFor(DEADLINE));
    }

    @ParameterizedTest
    @CsvSource({"30, 4", "120, 4", "120, 15"})
    void frequentResetsLoseNoCommand(int deadlineSeconds, int lifetimeSeconds) {
        create(Duration.ofSeconds(deadlineSeconds), true);
        commands.startAndSubscribe();
        List<Integer> sent = new ArrayList<>();

        while (sent.size() < 500) {
            sent.addAll(publishFor(Duration.ofSeconds(lifetimeSeconds)));
            site.uplink.setState(Link.State.REFUSING);
            sent.addAll(publishFor(Duration.ofMillis(500)));
            site.uplink.setState(Link.State.UP);
        }

        assertThatAllArrive(sent);
    }

    @Test
    void anUploadThatDelaysThePingsLosesNoCommand() {
        start(true);
        site.run(Duration.ofSeconds(10));
        int connections = site.cloud.subscribeRequests.size();
        List<Integer> sent = new ArrayList<>();

        site.uplink.queueingDelay = Duration.ofSeconds(8);
        for (int i = 0; i < 90; i++) {
            sent.add(commands.publish());
            site.run(Duration.ofSeconds(2));
        }

        assertThatAllArrive(sent);
        assertThat(site.cloud.subscribeRequests).hasSize(connections);
    }

    @Test
    void aWindowThatWasWiderDuringABurstHidesNoTime() {
        create(DEADLINE, true);
        site.cloud.maxInflight = 500;
        commands.startAndSubscribe();
        for (int i = 0; i < 1_000; i++) {
            commands.publish();
            site.run(Duration.ofMillis(10));
        }
        site.run(DEADLINE);

        site.cloud.model.sessions.values().forEach(session -> session.connection.window = 20);
        for (int i = 0; i < 2_000; i++) {
            commands.publish();
        }
        site.run();

        assertThat(commands.delivered).hasSizeBetween(1_100, 2_999);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSessionAtAwsIsNeverResumedBecauseItsReplayIsPaced(boolean v5) {
        create(DEADLINE, v5);
        commands.settings = "remotes.cloud.profile = aws-iot-core";
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public void resumed(Session session, Link.Connection transport) {
                for (int i = 0; !session.queued.isEmpty(); i++) {
                    Outgoing stored = session.queued.remove();
                    site.scheduler.after(Duration.ofMillis(100L * i), () -> site.cloud.model.queue(session, stored));
                }
            }
        });
        commands.startAndSubscribe();

        site.uplink.setState(Link.State.REFUSING);
        for (int i = 0; i < 500; i++) {
            commands.publish();
        }
        site.run(Duration.ofSeconds(2));
        site.uplink.setState(Link.State.UP);
        site.run(Duration.ofSeconds(10));

        assertThatAllArrive(publishFor(DEADLINE.multipliedBy(2)));
        assertThat(commands.bridge().toString()).contains("session_discarded").doesNotContain("session_lost");
    }

    @Test
    void aDiscardedSessionGivesThePeriodInWhichCommandsWereMissed() {
        start(true);
        site.run(Duration.ofMinutes(1));
        assertThat(commands.bridge().sourceReport().warnings()).isEmpty();

        site.uplink.setState(Link.State.REFUSING);
        site.run(Duration.ofMinutes(1));
        site.uplink.setState(Link.State.UP);
        site.run(DEADLINE);

        assertThat(commands.bridge().toString()).containsPattern("from 2026-01-01T00:00:5.Z to 2026-01-01T00:02:0.Z");
        assertThat(commands.bridge().sourceReport().deadlineGapMs()).isBetween(60_000L, 72_000L);

        site.stop();
        commands.startAndSubscribe();
        assertThat(commands.bridge().toString()).contains("before the bridge started at 2026-01-01T00:02:");
    }

    @Test
    void aLateCommandBecomesADeadLetterAndTheStatusStaysOk() {
        start(true);

        site.loopback.setState(Link.State.REFUSING);
        int command = commands.publish();
        site.run(DEADLINE);
        site.loopback.setState(Link.State.UP);
        site.run(DEADLINE);

        assertThat(site.deadLetters("commands")).containsExactly(Integer.toString(command));
        assertThat(commands.bridge().counts().dropByReason()).containsEntry("late", 1L);
        assertThat(commands.bridge().status()).isEqualTo(BridgeStatus.OK);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyANewRetainedCommandIsForwarded(boolean v5) {
        create(DEADLINE, v5);
        commands.publish(1, true);
        commands.startAndSubscribe();

        int fresh = commands.publish(1, true);
        site.run(Duration.ofSeconds(2));

        assertThat(commands.delivered).containsExactly(fresh);
        assertThat(site.deadLetters("commands")).isEmpty();
    }

    @Test
    void theTimeBehindTheBrokersWindowCounts() {
        start(true);
        site.cloud.maxInflight = 10;
        site.uplink.cut();
        site.run(Duration.ofSeconds(8));

        // Their transfer would take a minute.
        for (int i = 0; i < 1_000; i++) {
            commands.publish();
        }
        site.run();

        assertThat(commands.delivered).hasSizeBetween(300, 500);
    }

    @Test
    void aFullDiskHidesNoTimeBehindAWindowOfOne() {
        create(DEADLINE, true);
        site.cloud.maxInflight = 1;
        commands.startAndSubscribe();

        site.disk.setExhausted(true);
        commands.publish();
        commands.publish();
        site.run(Duration.ofMinutes(1));
        site.disk.setExhausted(false);
        site.run();
        int fresh = commands.publish();
        site.run(Duration.ofSeconds(1));

        assertThat(commands.delivered).containsExactly(fresh);
    }

    /** Like NATS, the broker resends the commands that a cut has interrupted only when their timer ends. */
    private void resendAfter(Duration ackWait) {
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                Session session = site.cloud.model.sessions.get(connection.clientId);
                if (session != null) {
                    session.inflight.forEach((packetId, message) -> site.scheduler.after(ackWait, () -> {
                        if (session.connection != null) {
                            session.connection.resend(packetId, message);
                        }
                    }));
                    session.inflight.clear();
                }
                return Verdict.ACCEPT;
            }
        });
    }

    private int publishIntoACut() {
        int command = commands.publish();
        site.uplink.cut();
        return command;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCommandThatIsResentLongAfterTheReconnectIsLate(boolean cutsAgain) {
        create(Duration.ofSeconds(20), false);
        resendAfter(Duration.ofSeconds(30));
        commands.startAndSubscribe();
        site.run(Duration.ofMinutes(2));

        int command = publishIntoACut();
        site.run(Duration.ofSeconds(24));
        if (cutsAgain) {
            site.uplink.cut();
        }
        site.run(DEADLINE);

        assertThat(site.deadLetters("commands")).containsExactly(Integer.toString(command));
    }

    @Test
    void aCommandThatIsResentWithinItsDeadlineArrives() {
        create(Duration.ofSeconds(60), false);
        resendAfter(Duration.ofSeconds(30));
        commands.startAndSubscribe();
        site.run(Duration.ofMinutes(2));

        int command = publishIntoACut();
        site.run();

        assertThat(commands.delivered).containsExactly(command);
    }

    @Test
    void aRedeliveredCommandKeepsItsAge() {
        start(true);
        site.run(Duration.ofMillis(5_700));

        // The command waits in the network for the second ping. The bridge's acknowledgement is then lost.
        site.uplink.stall(Duration.ofMillis(4_500));
        int command = commands.publish();
        site.hangStorage(Duration.ofSeconds(7));
        site.run(Duration.ofSeconds(6));
        site.uplink.cut();
        site.run(DEADLINE);

        assertThat(site.local.values("commands/#"))
                .containsExactly(Integer.toString(command), Integer.toString(command));
    }
}
