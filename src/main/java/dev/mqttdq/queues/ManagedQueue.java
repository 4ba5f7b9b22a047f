package dev.mqttdq.queues;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.lifecycle.ManagedUnit;
import dev.mqttdq.lifecycle.StoredCounters;
import dev.mqttdq.lifecycle.StoredPause;
import dev.mqttdq.message.AgeClock;
import dev.mqttdq.queues.dispatch.Dispatcher;
import dev.mqttdq.queues.dispatch.Priority;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.registry.CommonQueueSettings;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.queues.registry.Retention;
import dev.mqttdq.response.queue.QueueStats;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.engine.Ownership;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A defined queue, running or not. Its counters survive rebuilds, and its subscriptions wait for it meanwhile. It does
 * not start before its registry entry is durable, because without that entry its messages could not be found after a
 * restart.
 */
final class ManagedQueue extends ManagedUnit<PartitionQueue, MessageQueue> {

    static final Duration SUBSCRIBE_TIMEOUT = Duration.ofSeconds(10);

    final QueueCounters counters;
    final Dispatcher.Counters dispatched = new Dispatcher.Counters();
    private final QueueStatus status;
    private final QueueContext context;
    private volatile QueueDefinition definition;
    private volatile CommonQueueSettings commonSettings;
    private volatile boolean compresses;
    private final StoredPause pause;
    private final StoredCounters storedCounters;

    /** The store's last known statistics, which are reported while the queue is not running. */
    private volatile PartitionSnapshot lastStored = PartitionSnapshot.empty(null, false);

    private volatile long lastDeadLetters;

    ManagedQueue(
            QueueDefinition definition, CommonQueueSettings commonSettings, boolean compresses, QueueContext context) {
        this.definition = definition;
        this.commonSettings = commonSettings;
        this.compresses = compresses;
        this.context = context;
        Evictions evictions = new Evictions(this::name, this::keepsAsDeadLetter, context.nanoTime());
        counters = new QueueCounters(evictions);
        status = new QueueStatus(counters, dispatched, evictions, this::keepsAsDeadLetter);
        pause = context.stores().pause(definition.id());
        storedCounters = context.stores().counters(definition.id(), counters);
    }

    private interface Action {
        void on(MessageQueue queue) throws InterruptedException;
    }

    private void ifRunning(Action action) {
        MessageQueue running = running();
        if (running != null) {
            try {
                action.on(running);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    void reconfigure(QueueDefinition next) {
        boolean sameFilter =
                next.settings().topicFilter().equals(definition.settings().topicFilter());
        definition = next;
        ifRunning(sameFilter ? MessageQueue::reconfigure : MessageQueue::renewSession);
    }

    void renewSession(CommonQueueSettings next) {
        boolean sameSession = commonSettings.subscribesLike(next);
        commonSettings = next;
        ifRunning(sameSession ? MessageQueue::reconfigure : MessageQueue::renewSession);
    }

    /** Applies {@code queues.compress}, which needs no new session. */
    void compress(boolean enabled) {
        if (enabled != compresses) {
            compresses = enabled;
            ifRunning(MessageQueue::reconfigure);
        }
    }

    boolean compresses() {
        return compresses;
    }

    @Override
    protected StoredPause storedPause() {
        return pause;
    }

    @Override
    protected StoredCounters storedCounters() {
        return storedCounters;
    }

    @Override
    protected void keepFigures() {
        ifRunning(queue -> {
            lastStored = queue.stored();
            lastDeadLetters = queue.deadLetters().count();
        });
    }

    @Override
    protected void restoreCounters() {
        super.restoreCounters();
        lastDeadLetters = 0;
        lastStored = PartitionSnapshot.empty(null, false);
    }

    private Ownership ownership() {
        return context.stores().ownership();
    }

    /** Null unless it is running. */
    @Nullable
    DeadLetters deadLetters() {
        MessageQueue running = running();
        return running == null ? null : running.deadLetters();
    }

    /**
     * Whether this instance reports the queue in its API. It does unless another instance owns the queue, so every
     * instance reports a queue that has no owner.
     */
    boolean isHere() {
        return context.instances().ownerOf(name()) != Instances.Owner.ANOTHER;
    }

    @Override
    protected void quiesce() {
        ifRunning(MessageQueue::quiesce);
    }

    /** Yields true when the queue has subscribed, and another value if it does not run or the timeout passes. */
    CompletableFuture<?> subscribed() {
        if (ownership().isShared()) {
            return context.instances().awaitSubscribed(name());
        }
        MessageQueue running = running();
        return running == null
                ? CompletableFuture.completedFuture(null)
                : context.network()
                        .completeAfter(SUBSCRIBE_TIMEOUT, running.subscribed().thenApply(done -> true));
    }

    QueueDefinition definition() {
        return definition;
    }

    CommonQueueSettings commonSettings() {
        return commonSettings;
    }

    @Override
    public String name() {
        return definition.name();
    }

    @Override
    public LogId directory() {
        return context.stores().directory(definition.id());
    }

    @Override
    protected boolean isWanted() {
        return !isHeldElsewhere() && context.registry().options().enable() != Switch.OFF;
    }

    /** In a disk cluster, an instance runs only the queues whose data it holds; see {@link DiskClusterQueues}. */
    private boolean isHeldElsewhere() {
        boolean inCluster = commonSettings.instance().shareGroup() != null;
        return inCluster && !isStarted() && !context.stores().exists(definition.id());
    }

    @Override
    protected Optional<String> clientId() {
        return Optional.of(commonSettings
                        .subscription(definition, context.sessions())
                        .clientId())
                .filter(id -> !id.isEmpty());
    }

    @Override
    protected CompletableFuture<PartitionQueue> open() {
        if (!context.registry().isOnDisk(definition)) {
            throw new StorageException(StorageException.Kind.IO, "cannot start until the queue registry is writable");
        }
        counters.reopening();
        return context.stores().open(definition, partitionSettings(null), counters);
    }

    /**
     * The store's settings for the current definition.
     *
     * @param evictionHandler dead-letters the messages that limits evict. It is null while the store is opening; if
     *     evicted messages must be dead-lettered, the limits are suspended until there is a handler.
     */
    PartitionSettings partitionSettings(@Nullable BiConsumer<StoredMessage, DropReason> evictionHandler) {
        MessageQueueSettings settings = definition.settings();
        boolean kept = keepsAsDeadLetter(DropReason.TOO_OLD);
        boolean awaitsDeadLetters = kept && evictionHandler == null;
        QueueLimits limits = awaitsDeadLetters ? QueueLimits.NONE : limits(settings, kept ? evictionHandler : null);
        return PartitionSettings.ofQueue(settings.lastValue(), true, limits)
                .groupedBy(settings.groupLevels())
                .waitingWhenFull(settings.waitsWhenFull())
                .compressing(compresses)
                .droppingExpired()
                .reportingDepartures(settings.outcomeQueue() != null)
                .preferring(Priority.of(settings, commonSettings.publisher()));
    }

    private QueueLimits limits(
            MessageQueueSettings settings, @Nullable BiConsumer<StoredMessage, DropReason> evictionHandler) {
        long period = settings.retention().toMillis();
        boolean waitsForFullIndex = retention() == Retention.ONLY_IF_INDEX_IS_FULL;
        return new QueueLimits(
                settings.maxMessages(),
                settings.maxMessageBytes(),
                waitsForFullIndex ? Long.MAX_VALUE : period,
                evictionHandler,
                settings.maxGroupMessages(),
                Long.MAX_VALUE,
                period,
                !settings.deadLetterLimits());
    }

    private Retention retention() {
        return Retention.of(definition.settings(), commonSettings.written());
    }

    /** Whether a message that a limit removes for this reason becomes a dead letter. */
    private boolean keepsAsDeadLetter(DropReason reason) {
        if (reason == DropReason.TOO_OLD) {
            return retention() != Retention.DELETES;
        }
        return reason.isEviction() && definition.settings().deadLetterLimits();
    }

    @Override
    protected MessageQueue run(PartitionQueue open) {
        return new MessageQueue(this, open, context);
    }

    @Override
    protected void close(PartitionQueue open) {
        open.close();
    }

    @Override
    protected long counted() {
        return counters.enqueue() - counters.dequeue();
    }

    @Override
    public String toString() {
        return "queue " + name();
    }

    /** The queue's current statistics and status. Thread-safe. */
    QueueView view() {
        MessageQueue running = running();
        PartitionSnapshot stored = running == null ? lastStored : running.stored();
        IngressState session = running == null ? IngressState.INITIAL : running.session();
        DeadLetters letters = deadLetters();
        Pause paused = pause.get();
        QueueStatus.Result assessed = status.assess(
                new QueueStatus.Facts(
                        definition.settings(),
                        stored,
                        session,
                        letters,
                        whyNotRunning(),
                        commonSettings.problem(),
                        running == null ? null : running.outcomeProblem(),
                        running == null ? null : running.deadLetterProblem(),
                        paused,
                        isDeadLetterQueue()),
                context.nanoTime().getAsLong());
        long expired = counters.drop(DropReason::isOfAge);
        long replaced = counters.drop(DropReason.REPLACED);
        // All other reasons count as dropped, so that the statistics add up.
        long dropped =
                counters.drop(reason -> !reason.isOfAge() && !reason.isByOperator() && reason != DropReason.REPLACED);

        return new QueueView(
                definition,
                new QueueStats(
                        stored.messages(),
                        stored.liveBytes(),
                        stored.bytesOnDisk(),
                        AgeClock.ageMillis(context.clock(), stored.oldestArrivalMillis()),
                        dispatched.consumers.get(),
                        dispatched.silent.get(),
                        dispatched.inflight.get(),
                        counters.enqueue(),
                        dispatched.delivered.sum(),
                        counters.publish(),
                        dispatched.rejected.sum(),
                        replaced,
                        expired,
                        dropped,
                        session.subscribed() && isOwned() && commonSettings.source() != null,
                        assessed.problem(),
                        letters == null ? lastDeadLetters : letters.count(),
                        assessed.findings(),
                        counters.drop(DropReason.DELETED),
                        counters.drop(DropReason.TOO_OLD),
                        counters.skippedOutcomes().sum(),
                        counters.drop(DropReason.EXPORTED),
                        counters.drop(DropReason.RESENT)),
                paused,
                session.notices());
    }

    private boolean isDeadLetterQueue() {
        // The search of all queues is expensive, but runs only for the few queues that have no source.
        return !definition.settings().hasSource()
                && context.registry().all().stream()
                        .flatMap(other -> Stream.ofNullable(other.settings().deadLetterQueue()))
                        .distinct()
                        .flatMap(target -> context.settingsOf(target).stream())
                        .anyMatch(target -> target.name().equals(name()));
    }

    @Override
    protected @Nullable String whyNotRunning() {
        if (!isOwned()) {
            return "no instance runs this queue: " + ownership().whyUnowned(directory());
        }
        if (isHeldElsewhere()) {
            return "this instance does not hold the queue, and " + DiskClusterQueues.REFUSAL;
        }
        return isOpening() ? "loading stored messages" : problem();
    }
}
