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
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** The test runs the loop's tasks itself, so it can also assert what has not happened. */
class PublishQueueTest implements TaskLoop, PublishQueue.Owner {

    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final FakeRouting routing = new FakeRouting();
    private final PublishBudget budget = new PublishBudget(1 << 20, 16_384);
    private final PublishQueue queue =
            new PublishQueue(routing, new SharedBatches(this), this, this, null, Duration.ofSeconds(30));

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

    private static InboundPublish message(String topic) {
        byte[] payload = topic.getBytes(StandardCharsets.UTF_8);
        return new InboundPublish(
                1, topic, payload, Qos.EXACTLY_ONCE, false, true, MessageProperties.NONE, List.of(), null);
    }

    private Publication publish(String topic) {
        PublishBudget.Reservation memory = budget.open(this, queue.routeToCharge(topic), 10, 0, () -> {});
        assertThat(memory.acquire(10)).isTrue();
        Publication publication = queue.add(message(topic), memory, true, true);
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
    public void skipped() {}
}
