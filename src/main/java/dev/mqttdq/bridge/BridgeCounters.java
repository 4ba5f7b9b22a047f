package dev.mqttdq.bridge;

import dev.mqttdq.bridge.BridgeSnapshot.Local;
import dev.mqttdq.config.BridgeSettings;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.egress.DeadLetters;
import dev.mqttdq.egress.SendGate;
import dev.mqttdq.egress.SendingContext;
import dev.mqttdq.egress.flow.FlowStats;
import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.ingress.SourceMonitor;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.mqtt.RemoteException;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.Settlement;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What is counted for one bridge as long as it is configured, over all its rebuilds. How long its messages take is measured as
 * histograms {@code mqtt_dq_enqueue_latency_seconds} and {@code mqtt_dq_publish_latency_seconds}, gone with {@link #remove}.
 */
final class BridgeCounters {

    private static final Duration[] BUCKETS = {
        Duration.ofMillis(1),
        Duration.ofMillis(5),
        Duration.ofMillis(25),
        Duration.ofMillis(100),
        Duration.ofMillis(500),
        Duration.ofSeconds(2),
        Duration.ofSeconds(10),
        Duration.ofSeconds(60)
    };

    private final QueueCounters queue = new QueueCounters();
    private final Losses losses = new Losses(queue);
    private final ConcurrentMap<String, Long> retries = new ConcurrentHashMap<>();
    private final LongAdder bytesSent = new LongAdder();
    private final LongSupplier nanoTime;
    private final MeterRegistry registry;
    private final SourceMonitor source;
    private final Timer enqueue;
    private final Timer publish;
    private volatile @Nullable TestMessage followed;

    BridgeCounters(String bridge, MeterRegistry registry, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.registry = registry;
        source = new SourceMonitor(bridge, nanoTime);
        enqueue = timer("mqtt_dq_enqueue_latency", "Latency from receiving a message to storing it", bridge);
        publish = timer("mqtt_dq_publish_latency", "Latency from publishing a message to its acknowledgement", bridge);
    }

    private Timer timer(String name, String description, String bridge) {
        return Timer.builder(name)
                .description(description)
                .tag("bridge", bridge)
                .serviceLevelObjectives(BUCKETS)
                .register(registry);
    }

    SourceMonitor source() {
        return source;
    }

    QueueCounters queue() {
        return queue;
    }

    /** Looks out for a message, and no more for the one before. */
    void follow(TestMessage message) {
        followed = message;
    }

    private void tell(
            BridgeMessage message, Function<TestMessage, CompletableFuture<Duration>> place, Duration latency) {
        TestMessage test = followed;
        if (test != null && test.is(message)) {
            place.apply(test).complete(latency);
        }
    }

    /** A message came to the disk after this time. */
    void enqueued(BridgeMessage message, Duration latency) {
        enqueue.record(latency);
        tell(message, TestMessage::stored, latency);
    }

    private void published(BridgeMessage message, Duration latency) {
        publish.record(latency);
        tell(message, TestMessage::taken, latency);
    }

    /** What the connectors count with. */
    SendingContext sending(DeadLetters deadLetters, @Nullable String node, RemoteLinks links, SendGate gate) {
        return new SendingContext(retries, this::published, deadLetters, node, links, bytesSent, gate);
    }

    /** Messages without an end, as far as is counted. */
    long queued() {
        return queue.enqueue() - queue.dequeue();
    }

    /** So many messages are on disk, some of which may not have been known before. */
    void found(long onDisk) {
        queue.enqueued(Math.max(0, onDisk - queued()));
    }

    /** All that was queued stays in a directory that the bridge has left. */
    void leftBehind() {
        queue.settled(Settlement.dropped(DropReason.ORPHANED), queued());
    }

    /** All that was queued was deleted on purpose. */
    void purged() {
        queue.settled(Settlement.dropped(DropReason.PURGED), queued());
    }

    /** What there is to know of the bridge, with what was counted. */
    BridgeSnapshot snapshot(
            BridgeSettings settings,
            boolean paused,
            List<BufferSnapshot> buffers,
            List<ConnectorSnapshot> connectors,
            @Nullable DeadLetters deadLetters,
            Local local,
            @Nullable String problem,
            boolean stalled,
            FlowStats flow) {
        return new BridgeSnapshot(
                settings.name(),
                settings.source().name(),
                settings.remote().name(),
                settings.enable(),
                paused,
                queue.enqueue(),
                queue.dequeue(),
                queue.publish(),
                queue.drop(),
                DropReason.ofBridges().stream().collect(Collectors.toMap(DropReason::label, queue::drop)),
                retries,
                buffers,
                connectors,
                deadLetters == null ? 0 : deadLetters.count(),
                deadLetters == null ? null : deadLetters.last(),
                losses.now(nanoTime.getAsLong()),
                null,
                null,
                null,
                0,
                local,
                problem,
                stalled,
                false,
                settings.enable() ? source.warnings() : List.of(),
                source.sessionsLost(),
                source.brokerDrops(),
                (long) Math.ceil(flow.rttNanos() / 1e6),
                flow.window(),
                bytesSent.sum(),
                flow.bottleneck(),
                null);
    }

    void restarted() {
        losses.restart(nanoTime.getAsLong());
    }

    /** The bridge is configured no longer. */
    void remove() {
        registry.remove(enqueue);
        registry.remove(publish);
    }

    long failedConnects() {
        return retries.getOrDefault(RemoteException.Reason.CONNECT_FAILED.label(), 0L);
    }
}
