package dev.mqttdq.egress;

import static dev.mqttdq.simulation.SimulatedRemote.LATENCY;
import static dev.mqttdq.simulation.SimulatedRemote.bridge;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.egress.feed.DeliveryProblem.Cause;
import dev.mqttdq.egress.feed.RetainedOrder;
import dev.mqttdq.egress.feed.SendingContext;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.egress.retry.SubscribedTopics;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.Will;
import dev.mqttdq.simulation.SimulatedRemote;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.MemoryQueue;
import dev.mqttdq.testkit.PaceInputs;
import dev.mqttdq.testkit.RemoteSide;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Real connectors and MQTT connections against a model broker, in virtual time. */
class ConnectorTest {

    private final SimulatedRemote remote = new SimulatedRemote();
    private final MemoryQueue queue = new MemoryQueue();

    @AfterEach
    void close() {
        remote.close();
    }

    @Test
    void qos1OfOneBridgeIsNotLostWhileAnotherFillsTheQos2QuotaOfASharedConnection() {
        MemoryQueue other = new MemoryQueue();
        connect(bridge().version(ProtocolVersion.V4).sharedConnections(1), queue);
        connect(bridge().version(ProtocolVersion.V4).sharedConnections(1).name("other"), other);

        append(other, 20, Qos.EXACTLY_ONCE, 10);
        remote.runFor(LATENCY.dividedBy(2));
        append(queue, 5, Qos.AT_LEAST_ONCE, 10);

        remote.runUntil(
                "all is settled", () -> queue.settled().size() + other.settled().size() == 25);
        assertThat(remote.deliveries()).containsOnly(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    void aResumedSessionDeliversExactlyOnce(ProtocolVersion version) {
        interruptBeforeRelease(bridge().version(version), 10);

        assertThat(deliveriesAfterRepair()).containsExactly(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    void aSessionThatAnotherClientReplacedIsNotResumed(ProtocolVersion version) {
        interruptBeforeRelease(bridge().version(version), 10);

        remote.replaceSessions("connector-");

        assertThat(deliveriesAfterRepair()).containsExactly(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    void theEmptySessionOfAnUnansweredAttemptIsNotResumed(ProtocolVersion version) {
        interruptBeforeRelease(bridge().version(version), 10);
        remote.restart();

        remote.dropResponses();
        int attempts = remote.connectionAttempts();
        remote.runUntil("it connects again", () -> remote.connectionAttempts() > attempts);
        remote.runFor(LATENCY.multipliedBy(3));

        assertThat(deliveriesAfterRepair()).containsExactly(1);
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "0, 8", "200, 1", "200, 8", "300, 3", "100, 40"})
    void aRemoteThatClosesAboveARateGetsEveryMessageWithLessThanOneConnectionEach(int intervalMillis, int topics) {
        deliver300UnderAQuota(intervalMillis, topics);

        assertThat(remote.connectionAttempts()).isLessThan(300);
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "0, 8", "200, 1", "200, 8", "300, 3", "100, 40"})
    void aRemoteThatNamesItsQuotaGetsEveryMessageOnFewConnections(int intervalMillis, int topics) {
        remote.giveReasons();
        deliver300UnderAQuota(intervalMillis, topics);

        assertThat(remote.connectionAttempts()).isLessThan(50 + topics / 4);
    }

    private void deliver300UnderAQuota(int intervalMillis, int topics) {
        remote.setQuota(30);
        connect(bridge().version(ProtocolVersion.V5), queue);
        for (int i = 0; i < 300; i++) {
            queue.append(remote.message("t" + i % topics, Qos.AT_LEAST_ONCE, 10));
            remote.runFor(Duration.ofMillis(intervalMillis));
        }
        remote.runUntil("all is settled", () -> queue.settled().size() == 300);
        assertThat(remote.deliveries()).doesNotContain(0);
    }

    /** The interval decides when the quota recovers. */
    @ParameterizedTest
    @ValueSource(ints = {0, 20, 40, 60, 80, 100, 120, 140, 160, 180, 200, 220, 240, 260, 280, 300, 310, 320, 330})
    void aRemoteThatClosesAboveARateGetsATopicInOrder(int intervalMillis) {
        remote.setQuota(30);
        connect(bridge(), queue);

        for (int i = 0; i < 100; i++) {
            queue.append(remote.message("t", Qos.AT_LEAST_ONCE, 10));
            remote.runFor(Duration.ofMillis(intervalMillis));
        }
        remote.runUntil("all is settled", () -> queue.settled().size() == 100);

        assertThat(remote.deliveries()).doesNotContain(0);
        assertThat(remote.overtaken()).isZero();
    }

    @Test
    void theStatusSuggestsARateLimitWhileClosesAreTransient() {
        remote.setQuota(30);
        ConnectorPool pool = connect(bridge(), queue);
        append(queue, 200, Qos.AT_LEAST_ONCE, 10);
        remote.runUntil(
                "it is reported", () -> pool.isConnected() && problem(pool).contains("set max_publish_rate"));

        assertThat(cause(pool)).isEqualTo(Cause.RATE_LIMITED);
        remote.setQuota(0);
        remote.runUntil("all is settled", () -> queue.snapshot().messages() == 0);
        remote.runFor(Duration.ofSeconds(2));
        assertThat(problem(pool)).isEmpty();
    }

    @Test
    void transientClosesNeitherHideAPoisonMessageNorPreventItsTimeout() {
        remote.setQuota(30);
        ConnectorPool pool = connect(bridge(), queue);
        append(queue, 200, Qos.AT_LEAST_ONCE, 10);
        remote.runUntil("it is reported", () -> problem(pool).contains("set max_publish_rate"));
        remote.setQuota(0);
        remote.runUntil("all is settled", () -> queue.snapshot().messages() == 0);

        queue.append(remote.poison("poison"));
        remote.runUntil("the message is named", () -> problem(pool).contains("after publishing to out/poison"));
        assertThat(cause(pool)).isEqualTo(Cause.POISON_SUSPECTED);

        for (int i = 0; i < 320 && !queue.settled().containsKey(200L); i++) {
            append(queue, 1, Qos.AT_LEAST_ONCE, 10);
            remote.runFor(Duration.ofSeconds(1));
        }
        assertThat(queue.settled()).containsEntry(200L, Settlement.dropped(DropReason.HUNG_UP));
    }

    private static String problem(ConnectorPool pool) {
        return Objects.requireNonNullElse(pool.snapshots().get(0).problem(), "");
    }

    @Test
    void qos0FlowsToARemoteThatIgnoresPings() {
        remote.ignorePings();
        connect(bridge(), queue);

        append(queue, 110, Qos.AT_MOST_ONCE, 2_000);
        remote.runUntil("all is settled", () -> queue.settled().size() == 110);

        assertThat(remote.deliveries()).containsOnly(1);
        assertThat(remote.connectionAttempts()).isOne();
    }

    @Test
    void aSuspendedSessionReturnsMemoryThatOthersNeed() {
        // With this many partitions, the message exceeds the share of one, and needs a loan.
        interruptBeforeRelease(bridge().partitions(1_024), 100_000);
        AtomicBoolean granted = new AtomicBoolean();

        assertThat(remote.network().held().borrow(Long.MAX_VALUE / 2, () -> granted.set(true)))
                .isFalse();

        remote.runUntil("the other loan is granted", granted::get);
    }

    @Test
    void aPauseDuringAnOutageLetsAnOperatorDeleteTheMessagesOfASuspendedSession() {
        ConnectorPool pool = interruptBeforeRelease(bridge(), 10);

        pool.pause(true);
        remote.runFor(Duration.ofSeconds(1));

        assertThat(pool.snapshots().get(0).inflight()).isZero();
        assertThat(queue.delete(List.of(0L)).join()).isOne();
        pool.pause(false);
        append(queue, 1, Qos.EXACTLY_ONCE, 10);
        assertThat(deliveriesAfterRepair()).containsExactly(0, 1);
    }

    @Test
    void qos0OverALinkThatDiedSilentlyIsSentAgain() {
        connect(bridge(), queue);
        remote.dropEverything();

        append(queue, 3, Qos.AT_MOST_ONCE, 10);
        remote.runFor(Duration.ofSeconds(5));

        assertThat(deliveriesAfterRepair()).containsExactly(1, 1, 1);
    }

    @Test
    void aPlannedReconnectDoesNotForgetAHangUp() {
        BridgeSettingsBuilder settings = bridge().link(Map.of("clientid", "device"));
        BrokerSettings device = settings.build(Path.of("")).remote();
        ConnectorPool pool = connect(settings, queue);
        queue.append(remote.poison("poison"));
        remote.runUntil("it is reported", () -> cause(pool) == DeliveryProblem.Cause.POISON_SUSPECTED);

        // Changing the will replaces the shared connection: first during an attempt, then after its CONNACK.
        int attempts = remote.connectionAttempts();
        remote.runUntil("it connects again", () -> remote.connectionAttempts() > attempts);
        remote.network().setSharedWill(device, new Will("first", new byte[0], Qos.AT_LEAST_ONCE, true));
        remote.runFor(LATENCY);
        assertThat(cause(pool)).isEqualTo(DeliveryProblem.Cause.POISON_SUSPECTED);
        remote.runUntil("it is connected", pool::isConnected);
        remote.network().setSharedWill(device, new Will("second", new byte[0], Qos.AT_LEAST_ONCE, true));
        remote.runUntil("it is disconnected", () -> !pool.isConnected());
        assertThat(cause(pool)).isEqualTo(DeliveryProblem.Cause.POISON_SUSPECTED);

        append(queue, 1, Qos.AT_LEAST_ONCE, 10);
        // The wait below lasts hang_up_timeout_s. A retry just before its end delays the last one by a slot of 10 s.
        remote.runFor(Duration.ofSeconds(11));
        remote.runUntil("all is settled", () -> queue.snapshot().messages() == 0);
        assertThat(queue.settled()).containsEntry(0L, Settlement.dropped(DropReason.HUNG_UP));
    }

    @Test
    void reportsTheCauseOfEachProblem() {
        remote.giveReasons();
        remote.beginOutage();
        ConnectorPool pool = start(bridge().version(ProtocolVersion.V5), queue);
        assertThat(cause(pool)).isEqualTo(DeliveryProblem.Cause.NOT_CONNECTED_YET);
        remote.runUntil("the attempt fails", () -> cause(pool) == DeliveryProblem.Cause.DISCONNECTED);
        remote.repairLink();

        for (int takeovers = 0; takeovers < 3; takeovers++) {
            remote.runUntil("it has reconnected", pool::isConnected);
            remote.replaceSessions("connector-");
            remote.runUntil("it is disconnected", () -> !pool.isConnected());
        }

        assertThat(cause(pool)).isEqualTo(DeliveryProblem.Cause.CLIENT_ID_CONFLICT);
    }

    private static DeliveryProblem.Cause cause(ConnectorPool pool) {
        return pool.snapshots().get(0).cause();
    }

    /**
     * Begins an outage after the PUBREC of a QoS 2 message, with its PUBREL in transit. Only its own session can
     * deliver it now.
     */
    private ConnectorPool interruptBeforeRelease(BridgeSettingsBuilder settings, int bytes) {
        ConnectorPool pool = connect(settings.persistentSession(), queue);
        append(queue, 1, Qos.EXACTLY_ONCE, bytes);
        remote.runUntil("it is sent", () -> pool.snapshots().get(0).inflight() == 1);
        remote.runFor(LATENCY.multipliedBy(5).dividedBy(2));
        remote.beginOutage();
        remote.runFor(Duration.ofSeconds(3));
        assertThat(pool.snapshots().get(0).inflight())
                .as("kept for the session")
                .isOne();
        assertThat(remote.deliveries()).containsExactly(0);
        return pool;
    }

    private List<Integer> deliveriesAfterRepair() {
        remote.repairLink();
        remote.runUntil("all is settled", () -> queue.snapshot().messages() == 0);
        return remote.deliveries();
    }

    private void append(MemoryQueue target, int count, Qos qos, int bytes) {
        for (int i = 0; i < count; i++) {
            target.append(remote.message("t" + qos.value(), qos, bytes));
        }
    }

    private ConnectorPool connect(BridgeSettingsBuilder settings, MemoryQueue partition) {
        ConnectorPool pool = start(settings, partition);
        remote.runUntil("it is connected", pool::isConnected);
        return pool;
    }

    private ConnectorPool start(BridgeSettingsBuilder settings, MemoryQueue partition) {
        ConnectorPool pool = new ConnectorPool(
                settings.build(Path.of("")),
                List.of(List.of(partition)),
                remote.runtime(),
                RemoteSide.outbound(),
                new SendingContext(
                        new ConcurrentHashMap<>(),
                        (message, latency) -> {},
                        new DeadLetters(false, 0, false, (any, drops) -> new CompletableFuture<>()),
                        null,
                        new RemoteLinks(),
                        HoldLimits.of(MemoryBudget.OF_PROCESS),
                        new LongAdder(),
                        new LongAdder(),
                        new LongAdder(),
                        () -> {},
                        () -> true,
                        stats -> {},
                        InstantSource.system(),
                        (stored, how) -> {},
                        (message, added) -> {},
                        new RetainedOrder(HoldLimits.of(MemoryBudget.OF_PROCESS).recentTopics()),
                        PaceInputs.receiving(() -> 0),
                        new LongAdder(),
                        new SubscribedTopics(),
                        topic -> false,
                        topic -> topic));
        pool.start();
        return pool;
    }
}
