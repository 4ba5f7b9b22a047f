package dev.mqttdq.egress.send;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.egress.feed.ConnectorContext;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.feed.PartitionFeeds;
import dev.mqttdq.egress.feed.RetainedOrder;
import dev.mqttdq.egress.feed.SendingContext;
import dev.mqttdq.egress.flow.DrainPace;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.egress.retry.HangUpEvidence;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.egress.retry.SubscribedTopics;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.CoalescedTask;
import dev.mqttdq.loop.RateLimit;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.client.RetryTurns;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.MemoryQueue;
import dev.mqttdq.testkit.PaceInputs;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A delivery of two messages, through a real feed. The test plays the retry advice. */
class DeliveryTest {

    private static final OutboundPublish PUBLISH =
            new OutboundPublish("batch", new byte[2], Qos.AT_LEAST_ONCE, false, MessageProperties.NONE);

    private final RemoteException closed = RemoteException.disconnected(0x80);
    private final PublishFailure interrupted = new PublishFailure(PublishFailure.Kind.INTERRUPTED, closed);
    private final EmbeddedChannel thread = new EmbeddedChannel();
    private final SerialLoop loop = new SerialLoop(thread.eventLoop(), "bridge", "b", "test", () -> 0, Waiter.BLOCKING);
    private final Network network = new Network();
    private final BridgeSettings settings =
            BridgeSettingsBuilder.to(1).maxInflight(1).build(Path.of(""));
    private final MemoryQueue queue = new MemoryQueue();
    private final MemoryQueue deadLetters = new MemoryQueue();
    private final PartitionFeed feed = new PartitionFeed(
            queue, loop, () -> {}, network.held(), HoldLimits.of(MemoryBudget.OF_PROCESS), () -> settings);
    private final PartitionFeeds feeds =
            new PartitionFeeds(List.of(new PartitionFeeds.Source(queue, false, List.of(), () -> false)), any -> feed);

    private final ConnectorContext context = new ConnectorContext(
            new ClientRuntime(loop, network, () -> Instant.EPOCH),
            (message, timeout) -> true,
            new SendingContext(
                    new ConcurrentHashMap<>(),
                    (message, latency) -> {},
                    new DeadLetters(
                            false, 1 << 20, false, (any, drops) -> CompletableFuture.completedFuture(deadLetters)),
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
                    topic -> topic),
            new ConnectionLog("b", () -> 0),
            new RepeatedWarning(() -> 0),
            new RepeatedWarning(() -> 0),
            new HangUpEvidence("b", new BackOff(network.random()), 0),
            new AtomicReference<>(new RateLimit(0)),
            new DrainPace(List.of(feed.queue()), PaceInputs.receiving(() -> 0), InstantSource.system(), 0));
    private final MessageSender sender = new MessageSender(
            new Sender.Parts(context, loop, feeds, new CoalescedTask(loop, feed::recordPublished), new Owner()),
            settings);

    private static final class Owner implements Sender.Owner {

        @Override
        public void remoteResponded() {}

        @Override
        public void linkProgressed() {}

        @Override
        public boolean suspendSession() {
            return false;
        }

        @Override
        public boolean canAffordHangUp() {
            return true;
        }

        @Override
        public RetryTurns retryTurns() {
            return new RetryTurns();
        }
    }

    @BeforeEach
    void connect() {
        sender.connected(Connack.UNLIMITED, false);
        queue.append("a", new byte[1]);
    }

    @AfterEach
    void close() {
        network.close();
    }

    @Test
    void settlesItsMessageOnlyOnce() {
        Delivery delivery = send();
        assertThat(sender.inflight).containsExactly(delivery);

        delivery.complete(null);
        delivery.settle();
        thread.runPendingTasks();

        assertThat(queue.settled()).isEqualTo(Map.of(0L, Settlement.PUBLISHED));
        assertThat(sender.inflight).isEmpty();
        assertThatIllegalStateException().isThrownBy(delivery::settle);
        assertThatIllegalStateException().isThrownBy(() -> delivery.requeue(false));
    }

    @Test
    void cannotBeSettledBeforeItsResult() {
        assertThatIllegalStateException().isThrownBy(send()::settle);
    }

    @Test
    void ignoresAResponseAfterADisconnectAndSendsItsMessageAgain() {
        Delivery first = send();
        first.complete(interrupted);
        first.requeue(true);
        feed.rewind();

        first.accept(null);
        Delivery second = send();

        assertThat(queue.settled()).isEmpty();
        assertThat(second.number()).isEqualTo(2);
        assertThat(feed.failures(second.message).attempts()).isEqualTo(1);
    }

    @Test
    void parksItsMessageAfterARejection() {
        Delivery delivery = complete(new PublishFailure(PublishFailure.Kind.REJECTED, closed));

        delivery.retryAfter(Duration.ofHours(1), closed);

        assertThat(sender.inflight).isEmpty();
        assertThat(feeds.backlog()).isEqualTo(1);
        assertThat(feed.hasNext()).isFalse();
    }

    @Test
    void settlesItsMessageOnlyWhenItsDeadLetterIsStored() {
        deadLetters.stall();
        complete(interrupted).deadLetter(DropReason.RETRIES_EXHAUSTED, closed);
        thread.runPendingTasks();
        assertThat(deadLetters.messages()).hasSize(1);
        assertThat(queue.settled()).isEmpty();

        deadLetters.resume();
        thread.runPendingTasks();

        assertThat(queue.settled()).containsOnlyKeys(0L);
    }

    @Test
    void exceedsNoWindowAndRepeatsNoMessageInFlight() {
        Delivery delivery = send();

        assertThatIllegalStateException()
                .isThrownBy(() -> sender.begin(feed, delivery.message, PUBLISH))
                .withMessageContaining("window");
        assertThatIllegalStateException().isThrownBy(() -> feed.sent(delivery.message));
    }

    private Delivery complete(@Nullable PublishFailure failure) {
        Delivery delivery = send();
        delivery.complete(failure);
        return delivery;
    }

    private Delivery send() {
        feed.replenish(2);
        thread.runPendingTasks();
        Delivery delivery = sender.begin(feed, requireNonNull(feed.next()), PUBLISH);
        delivery.onResult((attempt, failure) -> {});
        return delivery;
    }
}
