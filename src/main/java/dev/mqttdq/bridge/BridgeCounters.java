package dev.mqttdq.bridge;

import dev.mqttdq.batch.BatchStats;
import dev.mqttdq.bridge.complete.DeliveryClaim;
import dev.mqttdq.bridge.status.ArrivalFieldWatch;
import dev.mqttdq.bridge.status.BacklogForecast;
import dev.mqttdq.bridge.status.BatchWatch;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.bridge.status.BufferSnapshot;
import dev.mqttdq.bridge.status.CompletenessReport;
import dev.mqttdq.bridge.status.LinkReport;
import dev.mqttdq.bridge.status.LiveFirstWatch;
import dev.mqttdq.bridge.status.Losses;
import dev.mqttdq.bridge.status.MessageCounts;
import dev.mqttdq.bridge.status.PublishRateWatch;
import dev.mqttdq.bridge.status.SourceReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.egress.RemoteHistory;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.egress.feed.RetainedOrder;
import dev.mqttdq.egress.feed.SendingContext;
import dev.mqttdq.egress.flow.Bottleneck;
import dev.mqttdq.egress.flow.DrainPace;
import dev.mqttdq.egress.flow.FlowStats;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.ArrivalField;
import dev.mqttdq.message.TestMessage;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.Settlement;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The counters of one bridge, kept across rebuilds for as long as it is configured. They include the histograms {@code
 * mqtt_dq_enqueue_latency_seconds} and {@code mqtt_dq_publish_latency_seconds}, which {@link #remove} unregisters.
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

    private final DeliveryClaim claim;
    private final QueueCounters queue;
    private final Losses losses;
    private final ConcurrentMap<String, Long> retries = new ConcurrentHashMap<>();
    private final LongAdder bytesSent = new LongAdder();
    private final LongAdder exhaustedByCloses = new LongAdder();
    private final LongAdder noSubscribers = new LongAdder();
    private final LiveFirstWatch liveFirst;
    private final LongAdder received = new LongAdder();
    private final DeliveryTap tap = new DeliveryTap();
    private final AtomicReference<BatchStats> batches = new AtomicReference<>(BatchStats.NONE);
    private final LongSupplier nanoTime;
    private final MeterRegistry registry;
    private final SourceMonitor source;
    private final BatchWatch batchWatch;
    private final ArrivalFieldWatch arrivalFields;
    private final PublishRateWatch publishRate;
    private final RetainedOrder retainedOrder;
    private final Timer enqueue;
    private final Timer publish;
    private volatile @Nullable TestMessage followed;
    private volatile OptionalLong drainDeadline = OptionalLong.empty();
    private volatile long setAside;

    BridgeCounters(
            String bridge, MeterRegistry registry, LongSupplier nanoTime, HoldLimits limits, DeliveryClaim claim) {
        this.claim = claim;
        queue = new QueueCounters(claim);
        losses = new Losses(queue);
        retainedOrder = new RetainedOrder(limits.recentTopics());
        this.nanoTime = nanoTime;
        this.registry = registry;
        source = new SourceMonitor(bridge, nanoTime);
        source.registry().observe(claim::warned);
        batchWatch = new BatchWatch(bridge, source.registry());
        arrivalFields = new ArrivalFieldWatch(source.registry(), nanoTime);
        publishRate = new PublishRateWatch(source.registry(), nanoTime);
        liveFirst = new LiveFirstWatch(source.registry());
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

    /**
     * Raises a warning for an error that has ended one of the bridge's tasks. The task's event loop has already logged
     * it.
     */
    void taskFailed(Error error) {
        source.registry()
                .raise(
                        WarningKind.TASK_FAILED,
                        error.getClass().getName(),
                        "Restart the service. Raise -Xmx after an OutOfMemoryError, and report any other error with its stack trace from the log");
    }

    /** Clears the warnings that do not come from the source. The bridge was rebuilt, possibly with other settings. */
    void clearOwnWarnings() {
        source.registry().clear(WarningKind.TASK_FAILED);
        batchWatch.reset();
        arrivalFields.reset();
        publishRate.reset();
    }

    /** Resets the warnings that depend on a setting which has changed without a rebuild. */
    void reconfigure(BridgeSettings before, BridgeSettings next) {
        if (!Objects.equals(before.arrival(), next.arrival())) {
            arrivalFields.reset();
        }
        if (before.maxPublishRate() != next.maxPublishRate()) {
            publishRate.reset();
        }
    }

    /**
     * Updates the warnings that follow from the bridge's state rather than from an event. Call it periodically.
     */
    void sample(BridgeSettings settings, FlowStats flow, long oldestAgeMillis, boolean clockIsBehind) {
        liveFirst.sample(settings.liveFirst() && flow.bottleneck() != Bottleneck.NONE, oldestAgeMillis);
        arrivalFields.sampleClock(clockIsBehind && (settings.arrivalField() != null || settings.arrivalProperty()));
        long packets = settings.batch().isEnabled()
                ? Objects.requireNonNull(batches.get()).sent()
                : queue.publish();
        // Add the drops to the backlog, because a queue at its size or age limit stops growing although the input is
        // too fast.
        long tooLate = queue.drop(DropReason::isOfAge);
        long excess = queued() + queue.drop(DropReason.OVERFLOW) + tooLate;
        publishRate.sampleLimit(settings.maxPublishRate(), flow.bottleneck() == Bottleneck.RATE_LIMIT, packets, excess);
    }

    /**
     * Sets the time by which the backlog must be delivered, so that the automatic rate limit can rise to meet it.
     *
     * @param deadlineNanos the deadline of a scale-down; empty once that is cancelled
     */
    void drainBy(OptionalLong deadlineNanos) {
        drainDeadline = deadlineNanos;
    }

    DeliveryTap tap() {
        return tap;
    }

    DeliveryClaim claim() {
        return claim;
    }

    QueueCounters queue() {
        return queue;
    }

    /** Tracks a test message, instead of the previous one. */
    void follow(TestMessage message) {
        followed = message;
    }

    private void completeIfFollowed(
            ApplicationMessage message, Function<TestMessage, CompletableFuture<Duration>> stage, Duration latency) {
        TestMessage test = followed;
        if (test != null && test.is(message)) {
            stage.apply(test).complete(latency);
        }
    }

    /** A message was stored. */
    void enqueued(ApplicationMessage message, Duration latency) {
        received.increment();
        liveFirst.stored(message);
        enqueue.record(latency);
        completeIfFollowed(message, TestMessage::stored, latency);
    }

    private void published(ApplicationMessage message, Duration latency) {
        publish.record(latency);
        tap.delivered(message);
        completeIfFollowed(message, TestMessage::taken, latency);
    }

    private void countArrivalField(ApplicationMessage message, boolean added, BridgeSettings settings) {
        ArrivalField field = settings.arrival();
        if (field == null || message.payload().length == 0 || TestMessage.isAny(message.payload())) {
            return;
        }
        if (added) {
            arrivalFields.added();
        } else {
            arrivalFields.skipped(field, message.payload());
        }
    }

    /** Collects what the bridge's connectors to a remote need, with callbacks that update these counters. */
    SendingContext sending(
            Bridge bridge,
            BridgeContext context,
            @Nullable String node,
            BrokerSettings remote,
            RemoteHistory.Server history) {
        return new SendingContext(
                retries,
                this::published,
                bridge.deadLetters(),
                node,
                context.links(),
                context.holdLimits(),
                bytesSent,
                exhaustedByCloses,
                noSubscribers,
                () -> claim.doubt(Doubt.UNHEARD),
                context.sources().gateTo(remote),
                this::batches,
                context.systemClock(),
                bridge::published,
                (message, added) -> countArrivalField(message, added, bridge.currentSettings()),
                retainedOrder,
                new DrainPace.Inputs(received::sum, source.absence(), history.paceFactor(), () -> drainDeadline),
                liveFirst.sentFirst(),
                history.topics(),
                bridge::excludes,
                bridge::mapResponseTopic);
    }

    void batches(BatchStats more) {
        batches.accumulateAndGet(more, BatchStats::plus);
        batchWatch.observe(more);
    }

    /** The number of messages that are neither delivered nor dropped, according to the counters. */
    long queued() {
        return queue.enqueue() - queue.dequeue();
    }

    /**
     * Updates the figures of the queues that were <i>set aside</i>: renamed and left undelivered when the bridge was
     * disabled.
     *
     * @param messages the number of messages in those queues
     * @param dropped the number that were dropped from them since the last call, because their volume was nearly full
     */
    void updateSetAside(long messages, long dropped) {
        setAside = messages;
        // These messages left the counters when they were set aside. Count them as enqueued again, like messages found
        // at a start, so that their drops balance.
        queue.enqueued(dropped);
        queue.settled(Settlement.dropped(DropReason.OVERFLOW), dropped);
    }

    /**
     * Notes that the bridge has a new queue, so that {@link RetainedOrder} knows every retained message that was ever
     * sent from it.
     */
    void startedEmpty() {
        retainedOrder.setComplete(true);
    }

    /**
     * Notes that the bridge takes over the messages of another one. {@link RetainedOrder} does not know which retained
     * messages that bridge has sent since.
     */
    void adoptedForeignQueue() {
        retainedOrder.setComplete(false);
    }

    /** Combines the given state with the counters. */
    BridgeSnapshot snapshot(
            BridgeSettings settings,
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
                false,
                null,
                new MessageCounts(
                        queue.enqueue(),
                        queue.dequeue(),
                        queue.publish(),
                        queue.drop(),
                        DropReason.ofBridges().stream().collect(Collectors.toMap(DropReason::label, queue::drop)),
                        retries,
                        arrivalFields.skippedTotal(),
                        noSubscribers.sum(),
                        setAside,
                        liveFirst.sentFirst().sum(),
                        liveFirst.sentFirstInDrain()),
                buffers,
                connectors,
                losses.report(deadLetters, nanoTime.getAsLong()),
                BacklogForecast.UNKNOWN,
                local,
                problem,
                stalled,
                false,
                new SourceReport(
                        settings.enable() ? source.warnings() : List.of(),
                        source.sessionsLost(),
                        source.brokerDrops(),
                        source.echoes(),
                        source.deadlineGaps().toMillis()),
                LinkReport.of(flow, bytesSent.sum()),
                CompletenessReport.NONE,
                settings.batch().isEnabled() || settings.unbatch() ? batches.get() : null,
                null);
    }

    void restarted() {
        losses.restart();
        retainedOrder.setComplete(false);
    }

    /** Unregisters the meters and frees shared memory, because the bridge was removed from the configuration. */
    void remove() {
        registry.remove(enqueue);
        registry.remove(publish);
        retainedOrder.close();
    }

    long exhaustedByCloses() {
        return exhaustedByCloses.sum();
    }

    long failedConnects() {
        return retries.getOrDefault(RemoteException.Reason.CONNECT_FAILED.label(), 0L);
    }
}
