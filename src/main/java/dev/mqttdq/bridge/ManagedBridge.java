package dev.mqttdq.bridge;

import dev.mqttdq.bridge.complete.ClaimRules;
import dev.mqttdq.bridge.complete.DeliveryClaim;
import dev.mqttdq.bridge.names.InheritedBacklog;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.bridge.status.CompletenessReport;
import dev.mqttdq.bridge.status.Trend;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.NameChange.Answer;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.egress.flow.FlowStats;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.LocalSubscription.Instance;
import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.lifecycle.ClosedQueue;
import dev.mqttdq.lifecycle.Drainable;
import dev.mqttdq.lifecycle.ManagedUnit;
import dev.mqttdq.lifecycle.StoredCounters;
import dev.mqttdq.lifecycle.StoredPause;
import dev.mqttdq.message.TestMessage;
import dev.mqttdq.replay.Replays;
import dev.mqttdq.status.Pause;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.status.WarningRegistry;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.OrphanQueue;
import dev.mqttdq.store.engine.Ownership;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A configured bridge, running or not. If it is enabled, its queue is opened. Otherwise the queue is <i>set aside</i>:
 * it is renamed and left undelivered, as an orphan. Its counters survive rebuilds. Belongs to the thread
 * {@code bridge-manager}; any thread may read its state.
 */
final class ManagedBridge extends ManagedUnit<BridgePartitions, Bridge> {

    private static final Logger log = LoggerFactory.getLogger(ManagedBridge.class);

    private final String name;
    private final Predicate<LogId> ending;
    private final Predicate<BridgeSettings> coupled;
    private final BridgeContext context;
    private final OpenOrphans orphans;
    private final BridgeCounters counters;
    private final DeliveryClaim claim;
    private final MissingCopies missingCopies;
    private final Trend trend = new Trend();
    private volatile Configuration configuration;
    private volatile LogId directory;
    private final StoredPause pause;
    private final StoredCounters storedCounters;
    private final InheritedBacklog inherited;
    private volatile @Nullable LastKnown lastKnown;

    private record LastKnown(BridgeSnapshot snapshot, long atNanos) {}

    /**
     * @param configuration contains this bridge, as does every later one
     * @param ending whether a previous user of a directory is still stopping
     * @param coupled whether a bridge must run in the same process as others, because they share a connection or a
     *     limit
     */
    ManagedBridge(
            String name,
            Configuration configuration,
            BridgeContext context,
            OpenOrphans orphans,
            InheritedBacklog inherited,
            Predicate<LogId> ending,
            Predicate<BridgeSettings> coupled) {
        this.coupled = coupled;
        this.name = name;
        this.orphans = orphans;
        this.inherited = inherited;
        this.ending = ending;
        this.configuration = configuration;
        this.context = context;
        claim = new DeliveryClaim(
                name, context.engine().catalog(), context.messageClock(), context.nanoTime(), context.blockingTasks());
        counters = new BridgeCounters(name, context.meters(), context.nanoTime(), context.holdLimits(), claim);
        missingCopies = new MissingCopies(name, context);
        directory = ownDirectory();
        pause = pauseOf(name, context.engine());
        storedCounters = new StoredCounters(context.engine().catalog(), directory, counters.queue());
        // Restore the brokers' known connection limits already here, because the connections for status messages open
        // before any bridge runs.
        restoreConnectionLimits();
    }

    static StoredPause pauseOf(String bridge, Engine engine) {
        return new StoredPause(engine.catalog(), engine.bridgePauseKey(bridge));
    }

    private void restoreConnectionLimits() {
        for (BrokerSettings broker : List.of(settings().source(), settings().remote())) {
            context.sessions()
                    .exclusiveClientId(broker)
                    .ifPresent(clientId -> context.network().restoreConnectionLimit(broker, clientId));
        }
    }

    BridgeSettings settings() {
        return Objects.requireNonNull(configuration.bridges().get(name));
    }

    boolean isOrWas(String bridge) {
        return bridge.equals(name) || bridge.equals(settings().renamedFrom());
    }

    private LogId ownDirectory() {
        return context.engine().bridgeLogs().root(settings());
    }

    /** Sets the configuration for the next start. A queue that has yet to be set aside keeps its directory. */
    void replace(Configuration next) {
        BrokerSettings source = settings().source();
        configuration = next;
        if (!settings().source().subscribesLike(source)) {
            counters.source().registry().clear(WarningKind.FIRST_HOP_FAILED);
        }
        if (!ownDirectory().equals(directory) && (isWanted() || isRetired())) {
            counters.queue().setBacklogAside();
            missingCopies.leftBehind();
            directory = ownDirectory();
        }
        renew();
    }

    /** Applies per-message settings without a rebuild; returns false if the bridge is not running. */
    boolean reconfigure(Configuration next) {
        Bridge running = running();
        if (running == null) {
            return false;
        }
        configuration = next;
        prepareClaim(false);
        running.reconfigure(settings());
        log.info("{}: applied the new settings without reconnecting", this);
        return true;
    }

    /** Stops its connectors, on any thread. Returns false if it needs a full rebuild, or is not running. */
    boolean stopOutbound() {
        Bridge running = running();
        try {
            return running != null && running.stopOutbound();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Starts new connectors after {@link #stopOutbound}. */
    void restartOutbound(Configuration next) {
        configuration = next;
        restoreConnectionLimits();
        prepareClaim(false);
        Objects.requireNonNull(running()).restartOutbound(settings());
        log.info(
                "{}: reconnecting to {} with the new settings; the source stays connected",
                this,
                settings().remote().displayName());
    }

    void removed() {
        counters.remove();
        log.warn("{}: removed from the configuration; its queue stays in {} as an orphan", this, directory);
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
    protected void restoreCounters() {
        super.restoreCounters();
        counters.restarted();
        lastKnown = null;
    }

    @Override
    protected void keepFigures() {
        lastKnown = new LastKnown(present(), context.nanoTime().getAsLong());
    }

    @Override
    protected boolean needsPinning() {
        return coupled.test(settings());
    }

    /** Whether this instance includes the bridge in its status: because it is the owner, or because no instance is. */
    boolean isReportedHere() {
        return isOwned() || ownership().owner(directory) == null || ownership().isLocal(directory);
    }

    private Ownership ownership() {
        return context.engine().ownership();
    }

    private boolean isAgreed() {
        return ownership().isAgreed(Drainable.Kind.BRIDGE.label());
    }

    @Override
    protected void stay() {
        super.stay();
        counters.drainBy(OptionalLong.empty());
        Bridge running = running();
        if (running != null) {
            running.stay();
        }
    }

    void finishBy(long deadlineNanos) {
        counters.drainBy(OptionalLong.of(deadlineNanos));
    }

    DeliveryTap tap() {
        return counters.tap();
    }

    void follow(TestMessage message) {
        counters.follow(message);
    }

    /** Any thread may call this. See {@link BridgeOperations#recordFirstHop}. */
    void recordFirstHop(BrokerSettings tested, @Nullable String failure) {
        if (!settings().source().subscribesLike(tested)) {
            return;
        }
        WarningRegistry warnings = counters.source().registry();
        if (failure == null) {
            warnings.clear(WarningKind.FIRST_HOP_FAILED);
        } else {
            warnings.raise(
                    WarningKind.FIRST_HOP_FAILED,
                    "The last test of the source broker failed, so messages may be lost while mqtt-dq is down",
                    failure);
        }
    }

    BridgeSnapshot snapshot() {
        counters.updateSetAside(orphans.setAside(name), orphans.takeDrops(name));
        BridgeSnapshot now;
        if (!ownership().isShared()) {
            now = present();
        } else if (isOwned()) {
            now = present().ownedBy(configuration.nodeName());
        } else {
            now = withLastKnownBacklog(unowned());
        }
        now = now.with(CompletenessReport.of(claim.report(), claimObstacle()));
        Pause paused = isWanted() ? pause.get() : null;
        return trend.sample(
                paused == null ? now : now.with(paused),
                context.engine().bridgeLogs().freeBytes(directory),
                settings().queue().hasAutomaticLimit(),
                context.systemClock().instant());
    }

    private BridgeSnapshot withLastKnownBacklog(BridgeSnapshot unowned) {
        Bridge running = running();
        if (running != null) {
            return unowned.withBacklogOf(running.snapshot(settings()), Duration.ZERO);
        }
        LastKnown last = lastKnown;
        if (last == null) {
            return unowned;
        }
        return unowned.withBacklogOf(
                last.snapshot(), Duration.ofNanos(context.nanoTime().getAsLong() - last.atNanos()));
    }

    private BridgeSnapshot unowned() {
        Ownership.Member owner = ownership().owner(directory);
        String reason = owner == null || ownership().isLocal(directory)
                ? ownership().whyUnowned(directory)
                : "its owner " + owner.node() + " does not respond or does not have it in its configuration";
        return counters.snapshot(
                        settings(),
                        List.of(),
                        List.of(),
                        null,
                        isWanted() ? Local.DISCONNECTED : Local.SUBSCRIBED,
                        isWanted() ? reason : null,
                        false,
                        FlowStats.NONE)
                .ownedBy(BridgeSnapshot.NO_OWNER);
    }

    private BridgeSnapshot present() {
        Bridge running = running();
        BridgeSettings now = settings();
        if (running != null) {
            return running.snapshot(now);
        }
        Local enabled = problem() == null ? Local.OPENING : Local.DISCONNECTED;
        Local local = now.enable() ? enabled : Local.SUBSCRIBED;
        return counters.snapshot(now, List.of(), List.of(), null, local, problem(), false, FlowStats.NONE);
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public LogId directory() {
        return directory;
    }

    @Override
    protected boolean isWanted() {
        return settings().enable();
    }

    @Override
    protected Optional<String> clientId() {
        return isWanted() ? Optional.of(subscription().clientId()).filter(id -> !id.isEmpty()) : Optional.empty();
    }

    private LocalSubscription subscription() {
        return subscription(configuration, settings(), context.sessions());
    }

    static LocalSubscription subscription(Configuration now, BridgeSettings settings, SessionStore sessions) {
        if (settings.source().isListener()) {
            LocalSubscription listener =
                    LocalSubscription.ofListener(settings.name(), settings.source(), Selection.of(settings));
            List<String> names = Stream.of(settings.name(), settings.renamedFrom())
                    .filter(Objects::nonNull)
                    .toList();
            // A bridge with a deadline leaves a former session unread.
            return settings.deadline().isZero() ? listener.succeeding(names, sessions) : listener;
        }
        String shareGroup = now.cluster().enabled() ? now.shareGroup(settings) : null;
        LocalSubscription subscription = LocalSubscription.of(
                settings.name(),
                settings.renamedFrom(),
                settings.source(),
                Selection.of(settings),
                new Instance(now.nodeName(), shareGroup),
                sessions);
        if (now.subscribersWithClientIdOf(settings.source()).size() > 1) {
            return subscription.sharingClientId(sessions);
        }
        return subscription;
    }

    @Override
    protected CompletableFuture<BridgePartitions> open() {
        context.engine().bridgeLogs().register(directory, name);
        takeOver(settings().renamedFrom());
        settleInheritedBacklog();
        boolean isNew = !context.engine().bridgeLogs().holdsQueue(directory);
        if (isNew) {
            counters.startedEmpty();
        }
        prepareClaim(isNew);
        new StoredSelections(context.engine().catalog())
                .save(name, subscription().wanted());
        OrphanCopies.savePeriod(settings(), context.engine().catalog());
        missingCopies.opening(settings(), directory);
        return BridgePartitions.open(settings(), directory, context, counters.queue());
    }

    /** Tells the claim about the settings, before they take effect. */
    private void prepareClaim(boolean isQueueNew) {
        if (claimObstacle() == null) {
            claim.prepare(configuration.nodeName(), directory, settings().queue(), isQueueNew);
        } else {
            claim.suspend();
        }
    }

    private @Nullable String claimObstacle() {
        return ClaimRules.obstacle(
                settings(),
                configuration.cluster().enabled() || context.engine().catalog().isShared());
    }

    /** Sets aside the backlog of a former node name, or acts on the operator's answer; see {@link InheritedBacklog}. */
    private void settleInheritedBacklog() {
        BridgeLogs logs = context.engine().bridgeLogs();
        if (inherited.isInDoubt(settings(), configuration) && logs.holdsQueue(directory)) {
            setAsideInheritedBacklog();
        }
        inherited.examined();
        String queue = inherited.queue();
        if (queue == null || inherited.answer() == Answer.PENDING) {
            return;
        }
        if (inherited.answer() == Answer.RENAMED) {
            takeBack(queue);
        }
        leaveInheritedBacklog();
    }

    private void setAsideInheritedBacklog() {
        ClosedQueue closed = BridgePartitions.closed(name, directory, context);
        long backlog = closed.backlog();
        if (backlog == 0) {
            return;
        }
        Instant now = context.systemClock().instant();
        String orphan = closed.unusedName(now);
        BridgeLogs logs = context.engine().bridgeLogs();
        pause.set(InheritedBacklog.pause(now));
        OrphanCopies.copyPeriod(name, orphan, context.engine().catalog());
        inherited.record(orphan);
        try {
            missingCopies.purging(() -> logs.setAside(directory, orphan));
        } catch (StorageException e) {
            if (logs.holdsQueue(directory)) {
                // Otherwise the next attempt would take the queue for one that is set aside already.
                inherited.forget();
            }
            throw e;
        }
        logs.register(directory, name);
        log.warn(
                "{}: paused, because its {} queued messages are from a former node name, and may be another site's;"
                        + " they wait in the orphaned queue {} until you run 'mqtt-dq site renamed' or 'mqtt-dq site copied'",
                this,
                backlog,
                orphan);
    }

    private void takeBack(String orphan) {
        BridgeLogs logs = context.engine().bridgeLogs();
        orphans.closeNamed(orphan::equals);
        LogId queue = logs.find(orphan).orElse(null);
        if (queue == null) {
            return;
        }
        if (ending.test(queue)) {
            throw new StorageException(StorageException.Kind.LOCKED, "the queue '" + orphan + "' is still closing");
        }
        if (InheritedBacklog.hasCaused(pause.get())) {
            // It has sent nothing since, so the older messages can keep their retain flag.
            counters.startedEmpty();
        }
        logs.adopt(directory, queue);
        log.info("{}: took back the backlog of the former node name", this);
    }

    /** Whether it has set a backlog aside because of a new node name, and has not acted on the answer yet. */
    boolean hasInheritedBacklog() {
        return isWanted() && inherited.queue() != null;
    }

    /** Whether it has such a backlog, or may set one aside when it opens. */
    boolean mayAwaitAnswer() {
        return hasInheritedBacklog() || (isWanted() && inherited.isInDoubt(settings(), configuration));
    }

    /** Resumes delivery, and leaves whatever is still set aside as an orphan. */
    void leaveInheritedBacklog() {
        storedPause().load();
        if (InheritedBacklog.hasCaused(pause.get())) {
            pause(null);
        }
        inherited.forget();
    }

    /** Adopts the queue stored under its former name, if there is one. */
    private void takeOver(@Nullable String former) {
        if (former == null) {
            return;
        }
        LogId queue = context.engine().bridgeLogs().find(former).orElse(null);
        StoredPause formerPause = pauseOf(former, context.engine());
        formerPause.load();
        if (queue == null && formerPause.get() == null) {
            return;
        }
        if (!isAgreed()) {
            throw new StorageException(
                    StorageException.Kind.LOCKED,
                    "the rename of '" + former + "' waits until all instances have the same configuration");
        }
        takeOverPause(formerPause);
        if (queue == null) {
            return;
        }
        if (ending.test(queue)) {
            throw new StorageException(StorageException.Kind.LOCKED, "bridge '" + former + "' is still stopping");
        }
        boolean isRename = !context.engine().bridgeLogs().holdsQueue(directory) && !isSetAsideByAnotherBridge(former);
        claim.takeOver(former, queue, configuration.nodeName(), isRename);
        if (isSetAsideByAnotherBridge(former)) {
            // The bridge that set this queue aside is running again, and may have sent newer retained messages. Create
            // our own queue first, because adopted partitions are marked as recovered only if there is one.
            context.engine().bridgeLogs().prepare(directory, settings().bufferPoolSize());
            counters.adoptedForeignQueue();
        }
        context.engine().bridgeLogs().adopt(directory, queue);
        log.info("{}: took over the backlog of renamed bridge '{}'", this, former);
    }

    /**
     * Ends the pause. It also ends a pause under the bridge's former name, which the bridge would otherwise take over
     * when it opens.
     */
    void resume() {
        pause(null);
        String former = settings().renamedFrom();
        if (former != null) {
            pauseOf(former, context.engine()).set(null);
        }
    }

    /**
     * Moves a pause from the former name to this bridge, so that a renamed bridge stays paused. A bridge that already
     * has a queue of its own is not renamed but only recovers messages, so it keeps running.
     */
    private void takeOverPause(StoredPause former) {
        Pause paused = former.get();
        if (paused != null) {
            if (!context.engine().bridgeLogs().holdsQueue(directory)) {
                pause.set(paused);
            }
            former.set(null);
        }
    }

    /** Whether another bridge has set this queue aside, and is enabled again. */
    private boolean isSetAsideByAnotherBridge(String former) {
        BridgeSettings origin = configuration.bridges().get(OrphanQueue.originalName(former));
        return origin != null && origin.enable() && !origin.name().equals(name);
    }

    @Override
    protected Bridge run(BridgePartitions open) {
        open.requireAllOpen();
        // With a shared catalog, another instance may have recorded a connection limit since this object was created.
        restoreConnectionLimits();
        String node = configuration.cluster().enabled() ? configuration.nodeName() : null;
        long gapMillis = missingCopies.starting(settings(), open.delivered() != null);
        Bridge bridge = new Bridge(settings(), subscription(), node, open, counters, context, lease());
        Replays replays = bridge.replays();
        if (replays != null) {
            replays.delivered().noteEarlierGap(gapMillis);
        }
        bridge.pause(pause.get() != null);
        return bridge;
    }

    @Override
    protected void close(BridgePartitions open) {
        open.close();
    }

    /** Sets its queue aside, so that it starts empty when it is enabled again. */
    @Override
    protected boolean retire() {
        if (!context.mayPurge().getAsBoolean() || !isAgreed()) {
            return false;
        }
        claim.suspend();
        // The counters give up the backlog even if the rename fails. If the bridge is then enabled again, its
        // partitions count the messages that they find.
        counters.queue().setBacklogAside();
        BridgeLogs logs = context.engine().bridgeLogs();
        Pause paused = pause.get();
        if (logs.exists(directory)) {
            missingCopies.purging(this::setAside);
            orphans.added();
        } else {
            logs.delete(directory);
        }
        // Store the pause again, because the Kafka engine deletes a bridge's documents when its queue is renamed.
        if (paused != null && pause.get() == null) {
            pause.set(paused);
        }
        return true;
    }

    private void setAside() {
        boolean hasSession = configuration.brokers().stream()
                .anyMatch(broker -> LocalSubscription.storedClientId(name, broker, context.sessions())
                        .isPresent());
        try {
            BridgePartitions.closed(name, directory, context)
                    .setAside(
                            context.systemClock().instant(),
                            hasSession,
                            aside -> OrphanCopies.copyPeriod(
                                    name, aside, context.engine().catalog()));
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.FULL
                    && context.engine().bridgeLogs().holdsQueue(directory)) {
                // The rename needs a little free space. Open the queue under its present name, so that it can drop
                // messages: it may be the only one that can make room.
                orphans.openInPlace(name, directory);
            }
            throw e;
        }
    }

    /** Whether it is disabled, and its queue has yet to be set aside. */
    boolean awaitsSettingAside() {
        return !isWanted() && !isRetired() && context.engine().bridgeLogs().holdsQueue(directory);
    }

    @Override
    protected long counted() {
        return counters.queued();
    }

    @Override
    public String toString() {
        return name;
    }
}
