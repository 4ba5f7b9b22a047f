package dev.mqttdq.bridge;

import dev.mqttdq.bridge.OpenOrphans.Session;
import dev.mqttdq.bridge.OpenOrphans.Wanted;
import dev.mqttdq.bridge.complete.ClaimFile;
import dev.mqttdq.bridge.names.InheritedBacklog;
import dev.mqttdq.bridge.names.RevertedRenames;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.NameChange;
import dev.mqttdq.config.NameChange.Answer;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.egress.RemoteHistory;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.ingress.batch.PositionStore;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.lifecycle.LifecycleManager.Times;
import dev.mqttdq.lifecycle.MonthlyTraffic;
import dev.mqttdq.lifecycle.StoredPause;
import dev.mqttdq.message.TestMessage;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.client.ConnectDelay;
import dev.mqttdq.replay.Replays;
import dev.mqttdq.startup.Phases;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.OrphanQueue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the configured bridges. A change rebuilds only those whose settings differ; the others keep their connections
 * and counters.
 *
 * <p>The backlog stays on disk during a rebuild, and the broker session holds new messages. A stock broker holds no QoS
 * 0 message, so a change that concerns only the destination keeps the source connected. A removed bridge leaves an
 * <i>orphaned queue</i>, which nothing delivers, and takes it back if it is added again. A disabled bridge's queue is
 * <i>set aside</i>: it becomes an orphan under another name, so that the bridge starts empty when it is enabled.
 * Changes run on the thread {@code bridge-manager}.
 */
final class BridgeManager extends LifecycleManager<ManagedBridge> implements BridgeOperations {

    private static final Logger log = LoggerFactory.getLogger(BridgeManager.class);

    private final ActiveConfiguration configurations;
    private final BridgeContext context;
    private final OpenOrphans openOrphans;
    private final OrphanCopies copies;
    private final TopicMoves moves;
    private final MonthlyTraffic traffic;
    private final RevertedRenames renames;

    /** The followed configuration, with the {@code renamed_from} that {@link #renames} supplies. */
    private volatile Configuration applied;

    /**
     * The warnings about the topic edits of the configuration that {@link #reserve} last received. Only the
     * configuration thread uses it.
     */
    private List<String> editWarnings = List.of();

    /** The {@code renamed_from} of removed bridges, by their name. */
    private final Map<String, String> formerNames = new HashMap<>();

    BridgeManager(ActiveConfiguration configurations, BridgeContext context, Times times) {
        super(
                Kind.BRIDGE,
                configurations,
                context.sessions(),
                context.engine().ownership(),
                context.nanoTime(),
                context.messageClock(),
                context.network(),
                times);
        this.configurations = configurations;
        this.context = context;
        openOrphans = new OpenOrphans(context, this::reconcileSoon);
        copies = new OrphanCopies(context);
        traffic = new MonthlyTraffic(
                context.network().meters(),
                () -> serversByRemote(configurations.current()),
                context.engine().catalog(),
                context.systemClock(),
                context.nanoTime(),
                context.network().platform().waiter());
        StoredSelections selections = new StoredSelections(context.engine().catalog());
        renames = new RevertedRenames(
                context.engine().bridgeLogs(),
                bridge -> selections.history(bridge).map(SelectionHistory::inherited));
        applied = renames.atStart(followed());
        moves = new TopicMoves(context, () -> applied, this::isLeavingSource);
        context.sessions().callbacks().findMovesWith(moves::begin);
        // Registered before startup, so that the API never shows an incomplete list.
        addMissing(applied, true);
        configurations.addListener(this);
    }

    private static Map<String, String> serversByRemote(Configuration configuration) {
        return configuration.remotes().values().stream()
                .collect(Collectors.toMap(BrokerSettings::name, BrokerSettings::server));
    }

    private boolean isLeavingSource(String name) {
        return remains().stream().anyMatch(progress -> progress.name().equals(name));
    }

    private void addMissing(Configuration configuration, boolean atStart) {
        for (String name : configuration.bridges().keySet()) {
            if (!all().containsKey(name)) {
                InheritedBacklog inherited =
                        new InheritedBacklog(name, context.engine().catalog(), configurations, atStart);
                add(new ManagedBridge(
                        name, configuration, context, openOrphans, inherited, this::isStillOpen, this::isCoupled));
            }
        }
    }

    @Override
    public void finishBy(long deadlineNanos) {
        // With the Kafka engine, a scale-down delivers no backlog, because the next owner continues with it.
        if (!remains().isEmpty()) {
            all().values().forEach(bridge -> bridge.finishBy(deadlineNanos));
        }
    }

    @Override
    protected void follow(Configuration writtenBefore, Configuration written) {
        Configuration before = applied;
        Configuration now = renames.afterReload(writtenBefore, before, written);
        applied = now;
        copies.stop();
        openOrphans.stopDrains();
        openOrphans.closeNamed(orphan -> now.bridges().values().stream()
                .anyMatch(bridge -> orphan.equals(bridge.name()) || orphan.equals(bridge.renamedFrom())));
        ConfigurationDiff diff = ConfigurationDiff.between(before, now);
        List<ManagedBridge> removed =
                named(diff.bridges(ConfigurationDiff.Kind.REMOVED)).toList();
        all().values().removeAll(removed);
        // Close all old connections before opening a new one. Otherwise a connection that several bridges share would
        // alternate between the old and the new settings.
        List<ManagedBridge> redirected = stopOutbound(
                named(diff.bridges(ConfigurationDiff.Kind.OUTBOUND_ONLY)).toList());
        List<ManagedBridge> replaced = named(diff.bridges().keySet())
                .filter(bridge -> !redirected.contains(bridge))
                .filter(bridge -> diff.bridges().get(bridge.name()) != ConfigurationDiff.Kind.SENDING_ONLY
                        || !bridge.reconfigure(now))
                .toList();
        end(Stream.concat(removed.stream(), replaced.stream()).toList());
        for (ManagedBridge bridge : removed) {
            bridge.removed();
            formerNames.compute(
                    bridge.name(), (name, earlier) -> bridge.settings().renamedFrom());
        }
        replaced.forEach(bridge -> bridge.replace(now));
        redirected.forEach(bridge -> bridge.restartOutbound(now));
        all().values().stream()
                .filter(bridge -> !replaced.contains(bridge))
                .forEach(bridge -> moves.recordNeighbours(bridge.settings()));
        addMissing(now, false);
    }

    /** Returns the bridges whose connectors have stopped. The others need a full rebuild. */
    private List<ManagedBridge> stopOutbound(List<ManagedBridge> bridges) {
        Set<ManagedBridge> stopped = ConcurrentHashMap.newKeySet();
        inParallel(bridges, bridge -> {
            if (bridge.stopOutbound()) {
                stopped.add(bridge);
            }
        });
        return bridges.stream().filter(stopped::contains).toList();
    }

    @Override
    public List<Problem> reserve(Configuration active, Configuration candidate) {
        editWarnings = TopicEdit.warnings(active, candidate);
        return List.of();
    }

    @Override
    public List<String> losses() {
        return editWarnings;
    }

    @Override
    protected List<String> drainUnusedSessions(List<BrokerSettings> brokers) {
        List<OrphanQueue> removed = brokers.isEmpty()
                ? List.of()
                : orphans().stream()
                        .filter(orphan -> !isConfigured(orphan.bridge()))
                        .toList();
        undoUnfinishedRenames(removed, brokers);
        List<Session> sessions = new ArrayList<>();
        Map<String, Wanted> wanted = new TreeMap<>();
        for (OrphanQueue orphan : removed) {
            for (Session session : sessionsOf(orphan.bridge(), brokers)) {
                sessions.add(session);
                wanted.putIfAbsent(orphan.bridge(), new Wanted(orphan.bridge(), orphan.directory(), session));
            }
        }
        // Check this before listing the set-aside queues, because another instance may set a queue aside in between.
        for (ManagedBridge bridge : all().values()) {
            if (!brokers.isEmpty() && bridge.awaitsSettingAside()) {
                sessions.addAll(sessionsOf(bridge.name(), brokers));
            }
        }
        List<Wanted> setAside = setAsideQueues(brokers, sessions);
        setAside.forEach(queue -> wanted.putIfAbsent(queue.name(), queue));
        List<String> unfinished = new ArrayList<>(openOrphans.update(wanted.values()));
        sessions.forEach(session -> unfinished.add(session.clientId()));
        deleteEmpty(setAside);
        return unfinished;
    }

    private List<Session> sessionsOf(String bridge, List<BrokerSettings> brokers) {
        return brokers.stream()
                .flatMap(broker -> LocalSubscription.storedClientId(bridge, broker, context.sessions()).stream()
                        .map(clientId -> new Session(bridge, broker, clientId)))
                .toList();
    }

    /**
     * Lists the queues that disabled bridges have set aside. If such a bridge still has a session at its source, that
     * session is to be drained into its newest queue.
     *
     * @param sessions receives those sessions
     */
    private List<Wanted> setAsideQueues(List<BrokerSettings> brokers, List<Session> sessions) {
        BridgeLogs logs = context.engine().bridgeLogs();
        List<String> newestFirst = logs.names().stream()
                .filter(name -> OrphanQueue.isOfDisabled(name) && !isConfigured(name))
                .sorted(Comparator.reverseOrder())
                .toList();
        List<Wanted> queues = new ArrayList<>();
        for (String name : newestFirst) {
            String bridge = OrphanQueue.originalName(name);
            boolean isTaken =
                    sessions.stream().anyMatch(session -> session.bridge().equals(bridge));
            List<Session> own = isTaken || isEnabled(bridge) ? List.of() : sessionsOf(bridge, brokers);
            openOrphans.rootOf(name).or(() -> logs.find(name)).ifPresent(root -> {
                sessions.addAll(own);
                queues.add(new Wanted(name, root, own.isEmpty() ? null : own.get(0)));
            });
        }
        return queues;
    }

    private void deleteEmpty(List<Wanted> setAside) {
        try {
            openOrphans.closeEmpty(setAside).forEach(empty -> deleteOrphan(empty.name(), empty.root()));
        } catch (StorageException e) {
            log.warn("Cannot delete an empty orphaned queue: {}; retrying", e.getMessage());
        }
    }

    private boolean isEnabled(String name) {
        return all().values().stream().anyMatch(bridge -> bridge.isOrWas(name) && bridge.isWanted());
    }

    private boolean isStillOpen(LogId directory) {
        return isEnding(directory) || openOrphans.isClosing(directory);
    }

    private boolean isConfigured(String name) {
        return all().values().stream().anyMatch(bridge -> bridge.isOrWas(name));
    }

    /**
     * Returns the session of a renamed bridge to its former name if the bridge was removed in the middle of the rename.
     * It claims the session before it adopts the queue, so the session would otherwise have no queue to be drained
     * into, and would be ended with its messages.
     */
    private void undoUnfinishedRenames(List<OrphanQueue> removed, List<BrokerSettings> brokers) {
        Set<String> orphaned = removed.stream().map(OrphanQueue::bridge).collect(Collectors.toSet());
        formerNames.keySet().removeIf(this::isConfigured);
        formerNames.forEach((name, former) -> {
            if (orphaned.contains(former) && !orphaned.contains(name)) {
                brokers.forEach(broker -> context.sessions().reassign(name, former, broker.server()));
            }
        });
    }

    /**
     * Whether the bridge must run in the same process as other bridges, because they share a connection, a byte rate or
     * priorities, which are coordinated only within one process.
     */
    private boolean isCoupled(BridgeSettings bridge) {
        BrokerSettings remote = bridge.remote();
        return remote.connections() > 0
                || remote.link().maxBytesPerSecond() > 0
                || remote.link().clientid() != null
                || bridge.source().link().clientid() != null
                || followed().bridges().values().stream()
                        .anyMatch(other -> other.priority() != bridge.priority()
                                && other.remote().key().equals(remote.key()));
    }

    @Override
    protected String sharedSettings(Configuration configuration) {
        return configuration.bridges().values().stream()
                .map(bridge -> Arrays.asList(
                                bridge.name(),
                                bridge.enable(),
                                bridge.renamedFrom(),
                                bridge.source().server(),
                                bridge.source().clientidPrefix(),
                                bridge.filterTopic().all().stream()
                                        .map(TopicFilter::value)
                                        .toList())
                        .toString())
                .collect(Collectors.joining());
    }

    @Override
    protected void stopDraining() {
        openOrphans.closeNamed(any -> true);
        copies.stop();
    }

    @Override
    protected boolean hasWork() {
        return super.hasWork() || copies.isNeeded();
    }

    @Override
    protected boolean tidy() {
        boolean expired = expireCopies();
        boolean forgotten = forgetClaimsOfRemoved();
        return followNameChange() && expired && forgotten;
    }

    private boolean forgetClaimsOfRemoved() {
        try {
            if (context.mayPurge().getAsBoolean()) {
                ClaimFile.deleteExcept(context.engine().catalog(), this::isConfigured);
            }
            return true;
        } catch (StorageException e) {
            log.warn("Cannot delete the complete period of a removed bridge: {}; retrying", e.getMessage());
            return false;
        }
    }

    /** Applies the answer to a change of the node name. Returns false while a bridge still waits for it. */
    private boolean followNameChange() {
        NameChange change = configurations.nameChange();
        if (change == null) {
            return true;
        }
        boolean complete = true;
        for (ManagedBridge bridge : all().values()) {
            try {
                if (bridge.hasInheritedBacklog() && change.answer() == Answer.COPIED) {
                    bridge.leaveInheritedBacklog();
                } else if (bridge.hasInheritedBacklog() && change.answer() == Answer.RENAMED) {
                    // The bridge takes its queue back when it opens again.
                    end(List.of(bridge));
                    copies.stop();
                }
                // Nothing announces the answer, so poll for it.
                complete &= !bridge.mayAwaitAnswer();
            } catch (StorageException e) {
                log.warn("{}: cannot apply the answer to the new node name: {}; retrying", bridge, e.getMessage());
                complete = false;
            }
        }
        return complete;
    }

    /**
     * Lets the copies of delivered messages in orphaned queues expire, except in the queues that a renamed bridge
     * adopts.
     */
    private boolean expireCopies() {
        if (!context.mayPurge().getAsBoolean() || !isAgreed() || !copies.isNeeded()) {
            return true;
        }
        List<OrphanQueue> left = orphans().stream()
                .filter(orphan -> all().values().stream()
                        .noneMatch(bridge ->
                                orphan.bridge().equals(bridge.settings().renamedFrom())))
                .toList();
        List<OrphanQueue> closed =
                left.stream().filter(orphan -> !isEnding(orphan.directory())).toList();
        return copies.update(closed) && closed.size() == left.size();
    }

    private Stream<ManagedBridge> named(Collection<String> names) {
        return names.stream().flatMap(name -> Stream.ofNullable(all().get(name)));
    }

    @Override
    public List<Problem> notInEffect(ConfigurationDiff diff) {
        return all().values().stream()
                .filter(bridge -> isRunning() && diff.bridges().containsKey(bridge.name()))
                .flatMap(bridge -> Stream.ofNullable(bridge.problem())
                        .map(problem -> new Problem("bridges." + bridge.name(), null, problem)))
                .toList();
    }

    @Override
    public List<BridgeSnapshot> bridges() {
        return snapshots(ManagedBridge::isReportedHere);
    }

    @Override
    public List<BridgeSnapshot> allExcept(Set<String> reported) {
        return snapshots(bridge -> !reported.contains(bridge.name()));
    }

    private List<BridgeSnapshot> snapshots(Predicate<ManagedBridge> which) {
        Map<String, Long> thisMonth = traffic.thisMonth();
        Map<String, Long> lastMonth = traffic.lastMonth();
        return all().values().stream()
                .filter(which)
                .map(bridge -> bridge.snapshot().withTraffic(thisMonth, lastMonth))
                .toList();
    }

    MonthlyTraffic traffic() {
        return traffic;
    }

    @Override
    public Optional<LogId> unit(String name) {
        ManagedBridge bridge = all().get(name);
        return bridge == null
                ? orphans().stream()
                        .filter(orphan -> orphan.bridge().equals(name))
                        .map(OrphanQueue::directory)
                        .findFirst()
                : Optional.of(bridge.directory()).filter(unit -> bridge.isWanted());
    }

    @Override
    public void pause(String name, Pause pause) {
        ManagedBridge bridge = enabled(name);
        change(() -> bridge.pause(pause));
        log.info("{}: paused {}", bridge, pause.origin());
    }

    @Override
    public void resume(String name) {
        ManagedBridge bridge = enabled(name);
        change(() -> {
            stay(bridge);
            bridge.resume();
        });
        retry(name);
        log.info("{}: resumed by an operator", bridge);
    }

    @Override
    public void retry(String name) {
        BridgeSettings settings = enabled(name).settings();
        ConnectDelay.endBackOff(context.network(), settings.source());
        ConnectDelay.endBackOff(context.network(), settings.remote());
    }

    private ManagedBridge enabled(String name) {
        ManagedBridge bridge = all().get(name);
        if (bridge == null || !bridge.settings().enable()) {
            throw new UnknownBridgeException(name);
        }
        return bridge;
    }

    @Override
    public TestMessage follow(String name) {
        TestMessage message = new TestMessage();
        enabled(name).follow(message);
        return message;
    }

    @Override
    public void recordFirstHop(BridgeSettings tested, @Nullable String failure) {
        named(List.of(tested.name())).forEach(bridge -> bridge.recordFirstHop(tested.source(), failure));
    }

    @Override
    public DeliveryTap tap(String name) {
        return enabled(name).tap();
    }

    @Override
    public QueueContents contents(String name) {
        return whileRunning(enabled(name));
    }

    @Override
    public Optional<Replays> replays(String name) {
        return Optional.ofNullable(whileRunning(enabled(name)).replays());
    }

    @Override
    public List<OrphanQueue> orphans() {
        return context.engine().bridgeLogs().orphans(inUse());
    }

    /**
     * Whether a queue of this name exists. It reads no volume, because one that hangs must not delay a change of the
     * configuration.
     */
    @Override
    public boolean hasOrphan(String name) {
        return context.engine().bridgeLogs().names().contains(name);
    }

    private List<LogId> inUse() {
        return all().values().stream().map(ManagedBridge::directory).toList();
    }

    @Override
    public Optional<Pause> storedPause(String bridge) {
        StoredPause stored = ManagedBridge.pauseOf(bridge, context.engine());
        stored.load();
        return Optional.ofNullable(stored.get());
    }

    @Override
    public long orphanedMessages(String bridge) {
        return countOrphaned(
                bridge,
                root -> openOrphans.messages(root).orElseGet(() -> {
                    openOrphans.closeNamed(bridge::equals);
                    return BridgePartitions.closed(bridge, root, context).messages();
                }));
    }

    @Override
    public long orphanedCopies(String bridge) {
        return countOrphaned(
                bridge, root -> BridgePartitions.closed(bridge, root, context).copies());
    }

    private long countOrphaned(String bridge, ToLongFunction<LogId> count) {
        AtomicLong messages = new AtomicLong();
        forOrphans(orphans(bridge), root -> messages.addAndGet(count.applyAsLong(root)));
        return messages.get();
    }

    @Override
    public List<OrphanQueue> purgeOrphans(String bridge) {
        List<OrphanQueue> found = orphans(bridge);
        forOrphans(found, directory -> {
            openOrphans.closeNamed(bridge::equals);
            if (openOrphans.isClosing(directory)) {
                throw new StorageException(StorageException.Kind.LOCKED, "the queue is still closing; retry later");
            }
            deleteOrphan(bridge, directory);
            log.warn("{}: orphaned queue in {} deleted by an operator", bridge, directory);
        });
        return found;
    }

    private void deleteOrphan(String bridge, LogId directory) {
        context.engine().bridgeLogs().delete(directory);
        if (!all().containsKey(bridge)) {
            new StoredSelections(context.engine().catalog()).delete(bridge);
            copies.forget(bridge);
            ManagedBridge.pauseOf(bridge, context.engine()).set(null);
            new StoredGaps(context.engine().catalog(), context.nanoTime()).delete(bridge);
            RemoteHistory.delete(context.engine().catalog(), bridge);
            PositionStore.delete(context.engine().catalog(), bridge);
        }
    }

    private List<OrphanQueue> orphans(String bridge) {
        List<OrphanQueue> found = orphans().stream()
                .filter(orphan -> orphan.bridge().equals(bridge))
                .toList();
        if (found.isEmpty()) {
            throw new UnknownBridgeException(bridge);
        }
        return found;
    }

    /**
     * Applies an action to the directory of each orphaned queue. It runs on the manager's thread, so that no bridge can
     * adopt one meanwhile.
     */
    private void forOrphans(List<OrphanQueue> orphans, Consumer<LogId> action) {
        change(() -> {
            if (!isAgreed()) {
                throw new StorageException(
                        StorageException.Kind.LOCKED,
                        "the bridge may still be configured at another instance; retry when all have the same configuration");
            }
            copies.stop();
            // Afterwards, reopen the orphaned queues and copies that are closed for the action.
            reconcileSoon();
            List<LogId> inUse = inUse();
            orphans.stream()
                    .map(OrphanQueue::directory)
                    .filter(directory -> !inUse.contains(directory) && !isStillOpen(directory))
                    .forEach(action);
        });
    }

    @Override
    public int getPhase() {
        return Phases.BRIDGES;
    }
}
