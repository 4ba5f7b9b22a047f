package dev.mqttdq.egress;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.mqttdq.config.BridgeSettings;
import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.loop.CoalescedTask;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.loop.RateLimit;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.Connack;
import dev.mqttdq.mqtt.ConnectionLog;
import dev.mqttdq.mqtt.Network;
import dev.mqttdq.mqtt.OutboundPublish;
import dev.mqttdq.mqtt.RemoteException;
import dev.mqttdq.mqtt.SessionRuntime;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.MemoryQueue;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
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
    private final EventLoop loop = new EventLoop(thread.eventLoop(), "bridge", "b", "test", () -> 0, Waiter.BLOCKING);
    private final Network network = new Network();
    private final BridgeSettings settings =
            BridgeSettingsBuilder.to(1).maxInflight(1).build(Path.of(""));
    private final MemoryQueue queue = new MemoryQueue();
    private final MemoryQueue deadLetters = new MemoryQueue();
    private final PartitionFeed feed = new PartitionFeed(queue, loop, () -> {}, network.held(), () -> settings);
    private final PartitionFeeds feeds = new PartitionFeeds(List.of(queue), any -> feed);
    private final PoisonIsolation isolation = new PoisonIsolation(feeds, new AtomicLong(), 0);
    private final ConnectorContext context = new ConnectorContext(
            new SessionRuntime(loop, network, () -> Instant.EPOCH),
            (message, timeout) -> true,
            new SendingContext(
                    new ConcurrentHashMap<>(),
                    (message, latency) -> {},
                    new DeadLetters(false, 1 << 20, any -> CompletableFuture.completedFuture(deadLetters)),
                    null,
                    new RemoteLinks(),
                    new LongAdder(),
                    SendGate.OPEN),
            new ConnectionLog("b", () -> 0),
            new RepeatedWarning(() -> 0),
            new RepeatedWarning(() -> 0),
            new AtomicLong());
    private final Sender sender = new Sender(
            context,
            loop,
            settings,
            new RateLimit(0),
            feeds,
            isolation,
            new CoalescedTask(loop, feed::recordPublished),
            () -> {});

    @BeforeEach
    void connect() {
        sender.connected(Connack.UNLIMITED, false);
        queue.append("a", new byte[1]);
        queue.append("b", new byte[1]);
    }

    @AfterEach
    void close() {
        network.close();
    }

    @Test
    void settlesAllItsMessagesAndOnlyOnce() {
        Delivery delivery = send();
        assertThat(feeds.inflight()).containsExactly(delivery);
        assertThat(feeds.inflightMessages()).isEqualTo(2);

        delivery.complete(null);
        delivery.settle();
        thread.runPendingTasks();

        assertThat(queue.settled()).isEqualTo(Map.of(0L, Settlement.PUBLISHED, 1L, Settlement.PUBLISHED));
        assertThat(feeds.inflight()).isEmpty();
        assertThatIllegalStateException().isThrownBy(delivery::settle);
        assertThatIllegalStateException().isThrownBy(() -> delivery.requeue(false));
    }

    @Test
    void cannotBeSettledBeforeItsResult() {
        assertThatIllegalStateException().isThrownBy(send()::settle);
    }

    @Test
    void ignoresAResponseAfterADisconnectAndSendsAllItsMessagesAgain() {
        Delivery first = send();
        first.complete(interrupted);
        first.requeue(true);
        feed.rewind();

        first.accept(null);
        Delivery second = send();

        assertThat(queue.settled()).isEmpty();
        assertThat(second.number()).isEqualTo(2);
        assertThat(second.wasInterruptedBefore()).isTrue();
        assertThat(feed.failures(second.message(1)).attempts()).isEqualTo(1);
    }

    @Test
    void parksAllItsMessagesAfterARejection() {
        Delivery delivery = complete(new PublishFailure(PublishFailure.Kind.REJECTED, closed));

        delivery.retryAfter(Duration.ofHours(1), closed);

        assertThat(feeds.inflight()).isEmpty();
        assertThat(feed.backlog()).isEqualTo(2);
        assertThat(feed.hasNext()).isFalse();
    }

    @Test
    void settlesItsMessagesOnlyWhenTheirDeadLettersAreStored() {
        deadLetters.stall();
        complete(interrupted).deadLetter(DropReason.RETRIES_EXHAUSTED, closed);
        thread.runPendingTasks();
        assertThat(deadLetters.messages()).hasSize(2);
        assertThat(queue.settled()).isEmpty();

        deadLetters.resume();
        thread.runPendingTasks();

        assertThat(queue.settled()).containsOnlyKeys(0L, 1L);
    }

    @Test
    void isNeverBlamedForADisconnectAsAWhole() {
        send();

        assertThat(isolation.attribute(closed, feeds.inflight(), false, delay -> {}, 0))
                .isEqualTo(PublishFailure.Kind.INTERRUPTED);
        assertThat(isolation.isSearching()).isFalse();
        assertThat(isolation.window(0)).isEqualTo(1);
    }

    @Test
    void exceedsNoWindowAndRepeatsNoMessageInFlight() {
        Delivery delivery = send();

        assertThatIllegalStateException()
                .isThrownBy(() -> sender.begin(feed, delivery.message(0), List.of(), PUBLISH))
                .withMessageContaining("window");
        assertThatIllegalStateException().isThrownBy(() -> feed.sent(delivery));
    }

    private Delivery complete(@Nullable PublishFailure failure) {
        Delivery delivery = send();
        delivery.complete(failure);
        return delivery;
    }

    private Delivery send() {
        feed.replenish(2);
        thread.runPendingTasks();
        StoredMessage first = requireNonNull(feed.next());
        Delivery delivery = sender.begin(feed, first, List.of(requireNonNull(feed.next())), PUBLISH);
        delivery.onResult((attempt, failure) -> {});
        return delivery;
    }
}
