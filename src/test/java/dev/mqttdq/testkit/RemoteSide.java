package dev.mqttdq.testkit;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.egress.ConnectorPool;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.egress.feed.RetainedOrder;
import dev.mqttdq.egress.feed.SendingContext;
import dev.mqttdq.egress.flow.FlowStats;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.egress.retry.RetryAdvice;
import dev.mqttdq.egress.retry.SubscribedTopics;
import dev.mqttdq.egress.send.RemotePublisher;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.partition.PartitionQueues;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.integration.channel.DirectChannel;

/**
 * The remote half of a bridge: partitions on disk, and the connectors that send their messages. The test appends the
 * messages itself.
 */
public final class RemoteSide implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration STOP_GRACE = Duration.ofSeconds(5);

    private final QueueCounters counters = new QueueCounters();
    private final ConcurrentMap<String, Long> retries = new ConcurrentHashMap<>();
    private final MemoryQueue deadLetters = new MemoryQueue();
    private final InstantSource clock;
    private final Loops loops;
    private final List<PartitionQueue> partitions;
    private final ConnectorPool pool;

    private RemoteSide(BridgeSettings settings, InstantSource clock, RemoteLinks links) {
        this.clock = clock;
        loops = new Loops(settings.name() + "-egress", clock);
        PartitionQueues queues = new PartitionQueues(new DiskLogStore(clock), clock, System::nanoTime);
        partitions = IntStream.range(0, settings.bufferPoolSize())
                .mapToObj(index -> open(queues, settings, index))
                .toList();
        pool = new ConnectorPool(
                settings,
                List.of(partitions),
                loops.runtime(),
                outbound(),
                new SendingContext(
                        retries,
                        (message, latency) -> {},
                        new DeadLetters(
                                false,
                                settings.queue().deadLetterBytes(),
                                false,
                                (how, drops) -> CompletableFuture.completedFuture(deadLetters)),
                        null,
                        links,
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
    }

    /** Opened and sending. */
    public static RemoteSide started(BridgeSettings settings) {
        return started(settings, InstantSource.system());
    }

    /** The same with the test's clock. */
    public static RemoteSide started(BridgeSettings settings, InstantSource clock) {
        RemoteSide side = opened(settings, clock);
        side.start();
        return side;
    }

    /** Opened, but not connected until {@link #start}. */
    public static RemoteSide opened(BridgeSettings settings, InstantSource clock) {
        return new RemoteSide(settings, clock, new RemoteLinks());
    }

    /** Not started yet, on links that other bridges share. */
    public static RemoteSide sharing(BridgeSettings settings, RemoteLinks links) {
        return new RemoteSide(settings, InstantSource.system(), links);
    }

    public FlowStats flow() {
        return pool.flow();
    }

    public void start() {
        pool.start();
    }

    public void pause() {
        pool.pause(true);
    }

    public void resume() {
        pool.pause(false);
    }

    /** The memory that it shares with the other bridges of its process. */
    public HeapShare memory() {
        return loops.runtime().network().held();
    }

    private PartitionQueue open(PartitionQueues queues, BridgeSettings settings, int index) {
        return StoreFutures.await(queues.begin(
                DiskLogStore.id(
                        settings.queue().baseDir().resolve(settings.name()).resolve(Integer.toString(index))),
                new PartitionId(settings.name(), index),
                new PartitionSettings(
                        settings.queue().segBytes(), settings.queue().maxTotalBytes(), true),
                counters));
    }

    public static DirectChannel outbound() {
        RemotePublisher publisher = new RemotePublisher();
        publisher.setBeanFactory(new DefaultListableBeanFactory());
        publisher.setAdviceChain(List.of(new RetryAdvice()));
        publisher.afterPropertiesSet();
        DirectChannel channel = new DirectChannel();
        channel.subscribe(publisher);
        return channel;
    }

    /** The partitions, by index; for an ingress to fill. */
    public List<PartitionQueue> partitions() {
        return partitions;
    }

    /** Stores a message of this text, without properties; on disk on return. */
    public void append(String topic, String text, Qos qos) {
        append(topic, text.getBytes(StandardCharsets.UTF_8), qos, MessageProperties.NONE);
    }

    /** Stores a message that arrives now; on disk on return. */
    public void append(String topic, byte[] payload, Qos qos, MessageProperties properties) {
        append(new ApplicationMessage(topic, payload, qos, false, clock.millis(), properties));
    }

    /** Stores a message; on disk on return. */
    public void append(ApplicationMessage message) {
        appendAll(List.of(message));
    }

    /** Stores messages in this order; on disk on return. */
    public void appendAll(List<ApplicationMessage> messages) {
        CompletableFuture<?>[] stored = messages.stream().map(this::begin).toArray(CompletableFuture[]::new);
        CompletableFuture.allOf(stored)
                .orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .join();
    }

    private CompletableFuture<Void> begin(ApplicationMessage message) {
        CompletableFuture<Void> stored = new CompletableFuture<>();
        partitions
                .get(OrderKey.partition(message.topic(), partitions.size()))
                .append(message, AppendListener.of(stored));
        return stored;
    }

    /** Stores messages whose texts count from {@code from}. */
    public void appendEach(String topic, int from, int count, Qos qos) {
        for (int i = from; i < from + count; i++) {
            append(topic, i + " ", qos);
        }
    }

    public QueueCounters counters() {
        return counters;
    }

    /** The messages that were dead-lettered. */
    public MemoryQueue deadLetters() {
        return deadLetters;
    }

    /** The number of retries for this reason. */
    public long retried(String reason) {
        return retries.getOrDefault(reason, 0L);
    }

    /** The only connector, or the first. */
    public ConnectorSnapshot connector() {
        return pool.snapshots().get(0);
    }

    public List<ConnectorSnapshot> connectors() {
        return pool.snapshots();
    }

    /** When the remote last accepted a message, or there was none to send. */
    public long lastProgressNanos() {
        return pool.lastProgressNanos();
    }

    /** Waits until all connectors are connected. */
    public RemoteSide awaitConnected() {
        await("connected")
                .atMost(PATIENCE)
                .until(() -> pool.snapshots().stream().allMatch(ConnectorSnapshot::connected));
        return this;
    }

    /** Waits until the first connector reports a problem that contains this text. */
    public void awaitProblem(String part) {
        await(part)
                .atMost(PATIENCE)
                .until(() -> String.valueOf(connector().problem()).contains(part));
    }

    /** Waits until this many messages were stored. */
    public void awaitStored(int count) {
        await(count + " stored").atMost(PATIENCE).until(() -> counters.enqueue() >= count);
    }

    /** Waits until all stored messages are settled. */
    public RemoteSide awaitDrained() {
        await("drained").atMost(PATIENCE).until(() -> counters.dequeue() == counters.enqueue());
        return this;
    }

    /** Stops as a bridge does; queued messages stay on disk. */
    @Override
    public void close() {
        try {
            pool.stop(STOP_GRACE);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        partitions.forEach(PartitionQueue::close);
        loops.close();
    }
}
