package dev.mqttdq.listener.publish;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.listener.FakeRouting;
import dev.mqttdq.listener.publish.Publication.Outcome;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The test runs the loop's tasks itself, so it can also assert what has not happened. */
class PublishQueueTest implements TaskLoop, PublishQueue.Owner {

    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final List<Runnable> timers = new ArrayList<>();
    private final List<String> reported = new ArrayList<>();
    private final FakeRouting routing = new FakeRouting();
    private final PublishBudget budget = new PublishBudget(1 << 20, 16_384);
    private final PublishQueue queue = new PublishQueue(
            routing, new SharedBatches(this), new BrokerRetry(this), this, this, null, Duration.ofSeconds(30));

    @Test
    void aMessageIsAcceptedOnlyAfterItsLastDestination() {
        CompletableFuture<BitSet> write = routing.b.stall();
        Publication both = publish("ab/1");
        assertThat(routing.a.texts()).containsExactly("ab/1");
        assertThat(both.outcome()).isEqualTo(Outcome.PENDING);

        write.complete(new BitSet());
        runTasks();

        assertThat(both.outcome()).isEqualTo(Outcome.ACCEPTED);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void aReplacedTargetGetsNothingWhileTheOldOneMayStillFail() {
        FakeRouting.Store old = routing.a;
        CompletableFuture<BitSet> write = old.stall();
        publish("a/1");
        routing.a = new FakeRouting.Store();
        publish("a/2");
        assertThat(routing.a.texts()).isEmpty();

        write.complete(new BitSet());
        runTasks();

        assertThat(old.texts()).containsExactly("a/1");
        assertThat(routing.a.texts()).containsExactly("a/2");
    }

    @Test
    void aQos2MessageThatOneDestinationHasFailedIsNoOriginal() {
        CompletableFuture<BitSet> failing = routing.a.stall();
        CompletableFuture<BitSet> slow = routing.b.stall();
        RepeatedPublishes repeats = new RepeatedPublishes(10);
        Publication first = publish("ab/1");
        repeats.add(message("ab/1"), first);
        assertThat(repeats.original(message("ab/1"))).isSameAs(first);

        failing.completeExceptionally(new IllegalStateException("stopped"));
        runTasks();
        assertThat(repeats.original(message("ab/1"))).isNull();
        slow.complete(new BitSet());
        runTasks();
        assertThat(repeats.original(message("ab/1"))).isNull();
    }

    /** A second copy would follow the client's later messages, and replace them with {@code keep = latest}. */
    @Test
    void aNewSessionRepeatsAQos2MessageOnlyWhileThatWaitsForStorage() {
        CompletableFuture<BitSet> write = routing.a.stall();
        RepeatedPublishes repeats = new RepeatedPublishes(10);
        Publication first = publish("a/1");
        repeats.add(message("a/1"), first);

        repeats.connected(false);
        assertThat(repeats.original(message("a/1"))).isSameAs(first);
        assertThat(repeats.original(message("a/other"))).isNull();

        write.complete(new BitSet());
        runTasks();
        assertThat(repeats.original(message("a/1"))).isNull();
    }

    @Test
    void messagesBehindABlockedDestinationAreChargedToIt() {
        routing.b = null;
        publish("b/1");
        publish("a/1");

        assertThat(queue.routeToCharge("a/2")).isEqualTo(routing.destinations("b/1"));
        routing.b = new FakeRouting.Store();
        queue.flush();
        assertThat(queue.routeToCharge("a/2")).isEqualTo(routing.destinations("a/2"));
    }

    @Test
    void aRefusalOfAnEarlierConnectionDoesNotStopTheNext() {
        CompletableFuture<BitSet> write = routing.b.stall();
        publish("b/keyless");
        queue.connectionClosed();
        write.complete(BitSet.valueOf(new long[] {1}));
        runTasks();

        assertThat(publish("a/1").outcome()).isEqualTo(Outcome.ACCEPTED);
    }

    @Test
    void aQos0MessageOfAClosedConnectionOvertakesNoEarlierOne() {
        routing.a = null;
        Publication earlier = publish("a/1", 1, false);
        publish("a/2", 0, false);
        Publication later = publish("a/3", 2, false);

        queue.connectionClosed();
        routing.a = new FakeRouting.Store();
        runTimers();

        assertThat(routing.a.texts()).containsExactly("a/1", "a/2");
        assertThat(earlier.outcome()).isEqualTo(Outcome.ACCEPTED);
        assertThat(later.outcome()).isEqualTo(Outcome.FAILED);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void aSecondFailureOfAMessageDropsNoneOfItsResends() {
        CompletableFuture<BitSet> firstWrite = routing.a.stall();
        CompletableFuture<BitSet> secondWrite = routing.b.stall();
        publish("ab/1", 1, false);
        routing.a = new FakeRouting.Store();
        routing.b = new FakeRouting.Store();
        firstWrite.completeExceptionally(new IllegalStateException("stopped"));
        runTasks();
        publish("ab/1", 1, false);
        publish("a/2", 0, false);

        secondWrite.completeExceptionally(new IllegalStateException("stopped"));
        runTasks();

        assertThat(routing.a.texts()).containsExactly("ab/1", "a/2");
    }

    @Test
    void aLateFailureOfAnOldConnectionAlsoFailsTheWaitingResends() {
        CompletableFuture<BitSet> firstWrite = routing.a.stall();
        publish("a/1", 1, false);
        CompletableFuture<BitSet> secondWrite = routing.a.stall();
        Publication second = publish("a/2", 2, false);
        routing.a = new FakeRouting.Store();
        firstWrite.completeExceptionally(new IllegalStateException("stopped"));
        runTasks();
        Publication resent = publish("a/1", 1, false);
        Publication qos0 = publish("a/3", 0, false);

        secondWrite.completeExceptionally(new IllegalStateException("stopped"));
        runTasks();

        assertThat(List.of(resent.outcome(), second.outcome(), qos0.outcome())).containsOnly(Outcome.FAILED);
        assertThat(routing.a.texts()).isEmpty();
    }

    @Test
    void aFailedWriteKeepsTheWillAndTheQos0MessagesOfOtherDestinations() {
        CompletableFuture<BitSet> write = routing.a.stall();
        publish("a/1", 1, false);
        routing.a = new FakeRouting.Store();
        publish("b/2", 0, false);
        queue.addWill(message("a/will", 0), budget.reserveWill(routing.destinations("a/will"), 10), true);

        write.completeExceptionally(new IllegalStateException("stopped"));
        runTasks();

        assertThat(routing.b.texts()).containsExactly("b/2");
        assertThat(routing.a.texts()).containsExactly("a/will");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void forwardedMessagesWaitForTheBrokerAndKeepTheirOrder(boolean mqtt3) {
        CompletableFuture<BitSet> write = routing.broker.stall();
        Publication first = publish("local/1", 1, mqtt3);
        routing.broker.unreachable = true;
        publish("local/2", 2, mqtt3);
        write.complete(BitSet.valueOf(new long[] {1}));
        runTasks();
        runTimers();
        assertThat(first.outcome()).isEqualTo(Outcome.PENDING);
        assertThat(reported).hasSize(1);

        routing.broker.unreachable = false;
        routing.broker.stall().complete(new BitSet());
        publish("local/3", 3, mqtt3);
        runTimers();
        assertThat(routing.broker.texts()).containsExactly("local/1", "local/1", "local/2", "local/3");
        assertThat(first.outcome()).isEqualTo(Outcome.ACCEPTED);
        assertThat(budget.usedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aForwardedMessageIsRefusedOnlyIfItHoldsUpABridge(boolean mqtt3) {
        routing.broker.unreachable = true;
        publish("a/1", 1, mqtt3);
        Publication qos0 = publish("local/0", 0, false);
        Publication forwarded = publish("local/1", 2, mqtt3);
        assertThat(forwarded.outcome()).isEqualTo(Outcome.PENDING);

        publish("a/2", 3, mqtt3);
        assertThat(forwarded.outcome()).isEqualTo(Outcome.REJECTED);
        assertThat(qos0.outcome()).isEqualTo(Outcome.PENDING);
        queue.close();
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void qos0MessagesForAnAbsentBrokerNeverPauseTheirClient() {
        routing.broker.unreachable = true;
        Publication oldest = publish("local/0", 0, false);
        for (int i = 0; i < 2_000; i++) {
            assertThat(publish("local/0", 0, false).outcome()).isEqualTo(Outcome.PENDING);
        }
        assertThat(oldest.outcome()).isEqualTo(Outcome.REJECTED);
    }

    private void runTimers() {
        tasks.addAll(timers);
        timers.clear();
        runTasks();
    }

    private static InboundPublish message(String topic) {
        return message(topic, 1);
    }

    private static InboundPublish message(String topic, int packetId) {
        byte[] payload = topic.getBytes(StandardCharsets.UTF_8);
        return new InboundPublish(
                packetId,
                topic,
                payload,
                packetId == 0 ? Qos.AT_MOST_ONCE : Qos.EXACTLY_ONCE,
                false,
                true,
                MessageProperties.NONE,
                List.of(),
                null);
    }

    private Publication publish(String topic) {
        return publish(topic, 1, true);
    }

    private Publication publish(String topic, int packetId, boolean mqtt3) {
        PublishBudget.Reservation memory = budget.open(this, queue.routeToCharge(topic), 10, 0, () -> {});
        assertThat(memory.acquire(10)).isTrue();
        Publication publication = queue.add(message(topic, packetId), memory, true, mqtt3);
        queue.flush();
        runTasks();
        return publication;
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public Future<?> schedule(Duration delay, Runnable task) {
        timers.add(task);
        return new CompletableFuture<>();
    }

    @Override
    public long nanoTime() {
        return 0;
    }

    @Override
    public InboundPublish prepare(InboundPublish publish, Destination destination) {
        return publish;
    }

    @Override
    public void progressed() {}

    @Override
    public void requestResend(String cause) {
        queue.connectionClosed();
    }

    @Override
    public void notStored(String topic, PublishRefusal refusal, boolean closes) {}

    @Override
    public void waitsForBroker(String topic) {
        reported.add(topic);
    }

    @Override
    public void expired(String topic) {}

    @Override
    public void skipped() {}
}
