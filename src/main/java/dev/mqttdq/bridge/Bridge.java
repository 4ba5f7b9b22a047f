package dev.mqttdq.bridge;

import dev.mqttdq.bridge.retained.RetainedRestore;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.bridge.status.BufferSnapshot;
import dev.mqttdq.bridge.status.StatusRules;
import dev.mqttdq.config.ReplyRoute;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.egress.ConnectorPool;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.egress.RemoteHistory;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.egress.feed.DeliveryRecord;
import dev.mqttdq.egress.flow.Bottleneck;
import dev.mqttdq.ingress.EnqueueCounter;
import dev.mqttdq.ingress.InboundFlow;
import dev.mqttdq.ingress.IngressAdapter;
import dev.mqttdq.ingress.SourceAdapter;
import dev.mqttdq.ingress.batch.Unbatcher;
import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.ingress.session.IngressState.Presence;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.lifecycle.RunningUnit;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.AgeClock;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.replay.Replays;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.StreamKeys;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running bridge: its partitions, the inbound flow that fills them, and the connectors that empty them. A
 * configuration change replaces it, unless the change affects only the connectors or settings that are read for each
 * message.
 *
 * <p>It stops the inbound flow, then the connectors, then the partitions, so that neither side uses a closed store.
 */
final class Bridge implements RunningUnit {

    private static final Logger log = LoggerFactory.getLogger(Bridge.class);
    private static final Duration RETAINED_CHECK = Duration.ofSeconds(1);
    private static final Duration SURPLUS_CHECK = Duration.ofMillis(250);

    private final BridgeSettings settings;
    private final BridgeCounters counters;
    private final BridgeContext context;
    private final BridgePartitions partitions;
    private final SerialLoop ingressLoop;
    private final SourceAdapter ingress;

    /** Forwards the source's retained messages again; null if the source is the listener. */
    private final @Nullable RetainedRestore restore;

    private boolean restoring;

    private final InboundFlow inbound;
    private final OutboundFlow outbound;
    private final RemoteHistory remoteHistory;

    /** Null unless the bridge receives batches. */
    private final @Nullable Unbatcher unbatcher;

    /**
     * The ID of the stream that each current partition forms on a batched link; empty unless the bridge sends batches.
     */
    private final List<String> streams;

    /** Null unless the bridge keeps its delivered messages. */
    private final @Nullable Replays replays;

    private volatile BridgeSettings currentSettings;
    private volatile boolean paused;

    /**
     * Takes ownership of the partitions.
     *
     * @param node this instance's name in a cluster; null for a single instance
     */
    Bridge(
            BridgeSettings settings,
            LocalSubscription subscription,
            @Nullable String node,
            BridgePartitions partitions,
            BridgeCounters counters,
            BridgeContext context,
            Lease lease) {
        this.settings = settings;
        this.counters = counters;
        this.context = context;
        this.partitions = partitions;
        String name = settings.name();
        ingressLoop = context.network().ingressLoop(name, context.nanoTime());
        ClientRuntime runtime =
                new ClientRuntime(ingressLoop, context.network(), context.messageClock(), lease, context.systemClock());
        EnqueueCounter enqueued = new EnqueueCounter(name, counters.queue(), counters::enqueued, context.nanoTime());
        streams = settings.batch().isEnabled()
                ? partitions.newStreamIds(context.network().random())
                : List.of();
        unbatcher = settings.unbatch()
                ? new Unbatcher(
                        subscription,
                        settings.renamedFrom(),
                        new Unbatcher.Target(
                                partitions.present(),
                                enqueued,
                                keepingIn(partitions.deadLetters(), context),
                                counters::batches,
                                counters.source()),
                        context.engine().catalog(),
                        runtime)
                : null;
        currentSettings = settings;
        PartitionQueue delivered = partitions.delivered();
        replays = delivered == null
                ? null
                : new Replays(name, delivered, new ReplayTarget(this, partitions, context), runtime);

        remoteHistory =
                new RemoteHistory(settings, context.engine().catalog(), context.blockingTasks(), context.nanoTime());
        outbound = new OutboundFlow(
                settings,
                partitions,
                runtime,
                context.flows(),
                now -> counters.sending(this, context, node, now.remote(), remoteHistory.at(now.remote())));
        inbound = new InboundFlow(
                name,
                subscription,
                unbatcher == null
                        ? InboundFlow.Target.of(
                                partitions.present(),
                                this::streamOf,
                                () -> currentSettings.needsDistinctTimes(),
                                enqueued)
                        : unbatcher.intake(),
                new InboundFlow.Context(context.flows(), context.sessions(), runtime),
                counters.source());
        ingress = inbound.adapter();
        ingress.setCommitInterval(settings.queue().commitInterval());
        if (ingress instanceof IngressAdapter broker) {
            broker.setDeadline(settings.deadline());
            if (wantsRetainedInNewSessions(settings)) {
                broker.requestRetainedInNewSessions();
            }
        }
        restore = ingress instanceof IngressAdapter broker
                ? new RetainedRestore(
                        settings,
                        broker,
                        counters.queue(),
                        counters::failedConnects,
                        counters::exhaustedByCloses,
                        context.sources(),
                        context.network(),
                        context.engine().catalog(),
                        context.holdLimits().recentTopics())
                : null;
        List<PartitionQueue> receiving = partitions.present();
        ingress.observeFull(() ->
                receiving.stream().anyMatch(partition -> partition.snapshot().waitsAtLimit()));
        ingress.observeProgress(counters.claim()
                .follow(partitions.oldestFirst().stream().flatMap(List::stream).toList()));
        reconfigureIngress(settings);
    }

    /**
     * Whether {@code retain_handling = auto} requests the retained messages in a new session. Without a session expiry
     * each connect would repeat them, and with {@code site} two brokers would exchange their values.
     */
    private static boolean wantsRetainedInNewSessions(BridgeSettings settings) {
        BrokerSettings source = settings.source();
        return !source.isLocal() && !source.sessionExpiry().isZero() && settings.site() == null;
    }

    static Unbatcher.DeadLetterSink keepingIn(DeadLetters deadLetters, BridgeContext context) {
        return (batch, cause, whenDone) -> deadLetters.keep(
                new DeadLetter(
                        batch,
                        DropReason.INVALID_BATCH,
                        0,
                        cause,
                        context.messageClock().millis()),
                whenDone);
    }

    /** Whether the stored messages of a topic must no longer be sent. */
    boolean excludes(String topic) {
        return context.sources().configuration().withdraws(topic, currentSettings);
    }

    /** Passes a delivered message on to the proof of delivery, and to the copies that are kept for a replay. */
    void published(StoredMessage message, DeliveryRecord how) {
        if (how.qos() == Qos.AT_MOST_ONCE || message.message().qos() == Qos.AT_MOST_ONCE) {
            counters.claim().doubt(Doubt.QOS0);
        }
        if (replays != null) {
            replays.published(message, how);
        }
    }

    String mapResponseTopic(String responseTopic) {
        return ReplyRoute.of(context.sources().configuration(), currentSettings, responseTopic)
                .responseTopic();
    }

    private @Nullable String streamOf(int partition) {
        return streams.isEmpty() ? null : streams.get(partition);
    }

    @Override
    public void start() {
        startRestore(settings);
        counters.clearOwnWarnings();
        if (unbatcher != null) {
            // Send no receipts through the listener. It has no subscriptions for them, and its PUBACK already proves
            // that a batch is stored.
            unbatcher.listenOnly(
                    settings.batch().listenOnly() || settings.source().isListener());
            unbatcher.follow(ingress.move());
            unbatcher.start();
        }
        counters.source()
                .absence()
                .started(
                        AgeClock.downtime(context.messageClock()),
                        context.nanoTime().getAsLong());
        connectors().start();
        inbound.start();
        ingressLoop.repeat(RemoteHistory.CHECK, () -> {
            remoteHistory.saveIfDue(connectors().isConnected());
            sampleWarnings(currentSettings);
        });
        if (replays != null) {
            replays.watchSpace();
        }
        watchSurplus();
        if (ingress instanceof IngressAdapter broker) {
            context.sources().add(settings.name(), broker);
        }
    }

    /** Deletes the oldest earlier generation of partitions once it is empty (see {@link BridgePartitions}). */
    private void watchSurplus() {
        if (partitions.hasSurplus()) {
            // Run the deletion on another thread, because deleting files blocks.
            Runnable retire = () -> context.blockingTasks().execute(this::retireSurplus);
            ingressLoop.schedule(
                    SURPLUS_CHECK, () -> ingressLoop.pollUntil(partitions::isSurplusEmpty, SURPLUS_CHECK, retire));
        }
    }

    private void retireSurplus() {
        List<PartitionQueue> empty = partitions.oldestFirst().get(0);
        try {
            partitions.retireSurplus();
        } catch (StorageException e) {
            log.error("{}: cannot delete a drained partition: {}", settings.name(), e.getMessage());
        }
        outbound.retire(empty);
        watchSurplus();
    }

    /** Starts restoring retained messages if these settings need that. An edit of the destination can add the need. */
    private void startRestore(BridgeSettings now) {
        if (restore != null
                && ingress instanceof IngressAdapter broker
                && !restoring
                && RetainedRestore.appliesTo(now)) {
            restoring = true;
            broker.setRetainedPolicy(restore);
            partitions.dropOutdated(restore::outdatedCopies);
            context.sources().add(settings.name(), restore);
            ingressLoop.repeat(RETAINED_CHECK, () -> restore.check(connectors().snapshots(), outbound.reconnects()));
        }
    }

    /** Applies a change of the settings that are read for each message. */
    void reconfigure(BridgeSettings next) {
        BridgeSettings before = currentSettings;
        currentSettings = next;
        counters.reconfigure(before, next);
        connectors().reconfigure(next);
        partitions.reconfigure(next);
        if (restore != null) {
            restore.reconfigure(next);
            startRestore(next);
        }
        reconfigureIngress(next);
    }

    /** Disconnects from the destination only. Returns whether {@link #restartOutbound} may follow. */
    boolean stopOutbound() throws InterruptedException {
        return outbound.stop();
    }

    /** Connects to the destination with new settings, and applies those that are read for each message. */
    void restartOutbound(BridgeSettings next) {
        outbound.replace(next);
        counters.clearOwnWarnings();
        reconfigure(next);
        if (paused) {
            connectors().pause(true);
        }
        connectors().start();
    }

    private void reconfigureIngress(BridgeSettings next) {
        BooleanSupplier storeQos0 = next.queue().storeQos0() ? () -> true : outbound::isReachable;
        ingress.reconfigure(next.enqueueTimeout().plus(next.queue().commitInterval()), storeQos0);
        if (unbatcher != null) {
            unbatcher.storeQos0If(storeQos0);
            unbatcher.limitPartitionsTo(next.queue().maxTotalBytes());
        }
    }

    @Override
    public void pause(boolean paused) {
        if (this.paused != paused) {
            this.paused = paused;
            connectors().pause(paused);
        }
    }

    @Override
    public void leave() {
        ingress.leave();
    }

    /** Subscribes at the source again after {@link #leave} has ended the subscription for a scale-down. */
    void stay() {
        ingress.stay();
    }

    @Override
    public IngressState session() {
        return ingress.state();
    }

    @Override
    public long remaining() {
        return partitions.queued();
    }

    @Override
    public String whyRemaining() {
        if (paused) {
            return "paused by an operator";
        }
        return connectors().snapshots().stream()
                .filter(connector -> connector.problem() != null)
                .findFirst()
                .map(connector -> (connector.connected() ? "" : "remote not connected: ") + connector.problem())
                .orElseGet(this::whySlow);
    }

    private String whySlow() {
        return connectors().flow().bottleneck() == Bottleneck.RATE_LIMIT
                ? "a rate limit holds the messages back; see max_publish_rate and the remote's max_bytes_per_second"
                : "the remote has not acknowledged all messages yet";
    }

    @Override
    public void stop() throws InterruptedException {
        try {
            if (restore != null && ingress instanceof IngressAdapter broker) {
                context.sources().remove(settings.name(), broker);
                context.sources().remove(settings.name(), restore);
                restore.close();
            }
            if (replays != null) {
                replays.stop();
            }
            if (!currentSettings.queue().storeQos0()) {
                // Store what has arrived while the connectors still run. Without store_qos0, the QoS 0 messages among
                // it would be dropped once the connectors have stopped.
                inbound.drain();
            }
            try {
                outbound.stop();
            } finally {
                // The source stops last, because its broker may drop messages from then on.
                inbound.drainAndStop();
            }
            if (unbatcher != null) {
                unbatcher.stop();
            }
            remoteHistory.save();
        } finally {
            partitions.close();
            ingressLoop.close();
            outbound.close();
            counters.claim().stopped(partitions.queued() == 0 && !partitions.isAnyBroken());
        }
    }

    @Override
    public StoredMessages waiting() {
        return partitions.waiting();
    }

    @Override
    public DeadLetters deadLetters() {
        return partitions.deadLetters();
    }

    @Override
    public PartitionQueue partitionOf(String topic) {
        List<PartitionQueue> present = partitions.present();
        return present.get(OrderKey.partition(topic, present.size()));
    }

    @Override
    public void appendImported(ApplicationMessage message, AppendListener listener) {
        append(message, new Origin.Replayed(message.arrivedAtMillis()).key(), listener);
    }

    @Override
    public int resend(List<Found> found) {
        return deadLetters().resend(found, (letter, listener) -> {
            if (unbatcher != null && letter.reason() == DropReason.INVALID_BATCH) {
                unbatcher.resend(letter.message(), listener);
            } else if (letter.reason() == DropReason.CLOCK_STEP) {
                // Give it a new arrival time. It expired through a step of the clock, and with its old time it would
                // expire again.
                append(letter.arrivingNow(context.messageClock()), Origin.Resent.KEY, listener);
            } else {
                append(letter.message(), Origin.Resent.KEY, listener);
            }
        });
    }

    /** Stores a message that does not come from the source. */
    void append(ApplicationMessage message, String key, AppendListener listener) {
        List<PartitionQueue> present = partitions.present();
        int partition = OrderKey.partition(message.topic(), present.size());
        present.get(partition).append(message, StreamKeys.withStream(key, streamOf(partition)), listener);
    }

    @Nullable
    Replays replays() {
        return replays;
    }

    BridgeSettings currentSettings() {
        return currentSettings;
    }

    ConnectorPool connectors() {
        return outbound.connectors();
    }

    boolean isPaused() {
        return paused;
    }

    /** @param now the current settings, which {@link #reconfigure} may have changed */
    BridgeSnapshot snapshot(BridgeSettings now) {
        List<List<PartitionSnapshot>> generations = partitions.snapshots();
        List<PartitionSnapshot> all = generations.stream().flatMap(List::stream).toList();
        long[] limits = BufferSnapshot.limitsOf(
                all,
                now.queue().maxTotalBytes(),
                now.queue().hasAutomaticLimit() ? context.freeBytes(now) : OptionalLong.empty());
        List<BufferSnapshot> buffers = IntStream.range(0, all.size())
                .mapToObj(index -> buffer(index, all.get(index), limits[index]))
                .toList();
        ConnectorPool connectors = connectors();
        List<ConnectorSnapshot> pool = connectors.snapshots();
        List<ConnectorSnapshot> sending = pool.stream()
                .map(connector -> connector.withDispatched(dispatched(connector.index(), pool.size(), generations)))
                .toList();
        Duration idle = Duration.ofNanos(context.nanoTime().getAsLong() - connectors.lastProgressNanos());
        IngressState session = ingress.state();
        boolean stalled = StatusRules.isStalled(idle, buffers);
        Error error = ingressLoop.error() == null ? connectors.error() : ingressLoop.error();
        if (error != null) {
            counters.taskFailed(error);
        }
        sampleWarnings(now);
        return counters.snapshot(
                        now,
                        buffers,
                        sending,
                        deadLetters(),
                        local(session),
                        session.problem(),
                        stalled,
                        connectors.flow())
                .withLinks(connectors.version(), context.network().warnings(now.source()), connectors.warnings())
                .withNextAttempt(context.systemClock(), ingress.untilNextAttempt(), connectors.untilNextAttempt());
    }

    /** It also runs on a timer, because a warning must reach the log even if nobody requests the status. */
    private void sampleWarnings(BridgeSettings now) {
        long oldestAgeMillis = partitions.snapshots().stream()
                .flatMap(List::stream)
                .mapToLong(partition -> AgeClock.ageMillis(context.messageClock(), partition.oldestArrivalMillis()))
                .max()
                .orElse(0);
        counters.sample(now, connectors().flow(), oldestAgeMillis, AgeClock.isBehind(context.messageClock()));
    }

    private BufferSnapshot buffer(int index, PartitionSnapshot partition, long limitBytes) {
        return new BufferSnapshot(
                index,
                BufferSnapshot.Status.RUNNING,
                partition.buffered(),
                partition.bytesOnDisk(),
                limitBytes,
                AgeClock.ageMillis(context.messageClock(), partition.oldestArrivalMillis()),
                partition.problem(),
                partition.broken());
    }

    /**
     * Counts the messages that a connector has read from its partitions, and whose delivery or drop is not recorded on
     * disk yet.
     */
    private static long dispatched(int connector, int poolSize, List<List<PartitionSnapshot>> generations) {
        return generations.stream()
                .flatMapToLong(partitions -> IntStream.range(0, partitions.size())
                        .filter(index -> index % poolSize == connector)
                        .mapToLong(index -> partitions.get(index).dispatched()))
                .sum();
    }

    private static Local local(IngressState session) {
        if (session.presence() != Presence.STAYING) {
            return Local.DRAINING;
        }
        if (!session.connected()) {
            return Local.DISCONNECTED;
        }
        if (session.subscribed()) {
            return session.problem() == null ? Local.SUBSCRIBED : Local.LOOPING;
        }
        return session.problem() == null ? Local.SUBSCRIBING : Local.REFUSED;
    }
}
