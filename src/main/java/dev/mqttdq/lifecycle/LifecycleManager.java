package dev.mqttdq.lifecycle;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.reload.ConfigurationListener;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.ingress.session.SessionCleanup;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.lifecycle.DrainReport.Progress;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.startup.DataPath;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import dev.mqttdq.store.engine.Ownership;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Reconciles all bridges, or all message queues, with the configuration. Each of them is a <i>unit</i>
 * ({@link ManagedUnit}), and only those that changed are touched. The manager decides which units run, its
 * {@link Placement} decides on which instance, and {@link UnitRunner} starts and stops them. Failures are retried, a
 * directory is never deleted while its previous user is stopping, and unused broker sessions are ended.
 *
 * <p>A manager is new, then active, then quiesced (it accepts no changes), then stopped; it never restarts. While it is
 * active, it may also be in {@linkplain #standBy standby} or {@linkplain #drain() draining}.
 *
 * <p>All changes run on one thread, {@code <kind>-manager}, which starts with its first task. {@link #start} applies
 * any configuration change that preceded it.
 */
public abstract class LifecycleManager<M extends ManagedUnit<?, ?>>
        implements SmartLifecycle, DataPath, ConfigurationListener, Drainable {

    private static final Logger log = LoggerFactory.getLogger(LifecycleManager.class);
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration DEFERRAL = Duration.ofSeconds(1);

    private final Kind kind;
    private final ActiveConfiguration configurations;
    private final SessionStore sessions;
    private final Ownership ownership;
    private final SerialLoop loop;
    private final UnitRunner<M> runner;
    private final SessionCleanup sessionCleanup;
    private final Placement<M> placement;
    private final AtomicBoolean reconcileRequested = new AtomicBoolean();
    private final Queue<Runnable> deferred = new ConcurrentLinkedQueue<>();
    private final Times times;
    private final Map<String, M> all = new ConcurrentSkipListMap<>();

    private volatile Configuration followed;
    /** Whether cluster mode is enabled in the last configuration that was applied completely. */
    private volatile boolean clustered;
    /** The reason for the standby, in which no unit may start; null outside the standby. */
    private volatile @Nullable String standby;

    private volatile boolean draining;
    private volatile boolean running;
    /** Whether the manager is running and still accepts changes. */
    private volatile boolean active;

    private @Nullable Future<?> nextReconcile;
    private long nextDueNanos;

    /**
     * @param retry the delay before a failed step is retried
     * @param stop how long stopping units may block other changes
     */
    public record Times(Duration retry, Duration stop) {

        public static final Times DEFAULT = new Times(BackOff.STEADY, Duration.ofSeconds(20));
    }

    protected LifecycleManager(
            Kind kind,
            ActiveConfiguration configurations,
            SessionStore sessions,
            Ownership ownership,
            LongSupplier nanoTime,
            InstantSource messageClock,
            Network network,
            Times times) {
        this.kind = kind;
        this.configurations = configurations;
        this.sessions = sessions;
        this.ownership = ownership;
        this.times = times;
        loop = network.platform().dedicatedLoop(kind.label() + "-manager", nanoTime);
        runner = new UnitRunner<>(
                network.platform().waiter(),
                network.platform().parallel(kind.label() + "-stop"),
                times,
                this::execute,
                () -> active,
                () -> reconcileIn(times.retry()));
        sessionCleanup = new SessionCleanup(sessions, new ClientRuntime(loop, network, messageClock));
        Handovers<M> handovers = new Handovers<>(ownership, runner);
        placement = ownership.isShared()
                ? new LeasedPlacement<>(kind.label(), ownership, handovers, this::refresh)
                : new LocalPlacement<>(handovers, sessions);
        sessions.callbacks().unsubscribeOnlyIf(this::isAgreed);
        sessions.followNodeName(configurations);
        sessions.callbacks().whenSaveFails(() -> loop.execute(this::scheduleRetry));
        followed = configurations.current();
        clustered = followed.cluster().enabled();
    }

    /** Updates {@link #all} for a new configuration. This and the following hooks run on the manager's thread. */
    protected abstract void follow(Configuration before, Configuration now);

    /** The settings on which instances with shared storage must agree before any of them removes something. */
    protected abstract String sharedSettings(Configuration configuration);

    /** Applies what other instances have stored; false if that is unreadable, so that nothing may be removed. */
    protected boolean refresh() {
        return true;
    }

    protected final boolean isAgreed() {
        return ownership.isAgreed(kind.label());
    }

    /** Removes leftover data; returns false if that has to be retried. */
    protected boolean tidy() {
        return true;
    }

    /**
     * Stores the messages that unused sessions at these brokers still hold. Returns the client IDs of the sessions that
     * must not be ended yet.
     */
    protected List<String> drainUnusedSessions(List<BrokerSettings> brokers) {
        return List.of();
    }

    /** Stops the work of {@link #drainUnusedSessions} at shutdown. */
    protected void stopDraining() {}

    /** Whether the manager has to run at startup. */
    @SuppressWarnings("ReferenceEquality") // A reload counts even if the configuration is equal.
    protected boolean hasWork() {
        return !all.isEmpty()
                || followed != configurations.current()
                || followed.brokers().stream()
                        .anyMatch(broker ->
                                !sessions.others(clientIds(), broker.server()).isEmpty());
    }

    /** The interval of the periodic reconciliation. */
    protected Duration interval() {
        return Duration.ofHours(1);
    }

    /** The exception for a change that the manager cannot apply now. */
    protected RuntimeException notReady(String why) {
        return new IllegalStateException(why);
    }

    /** The most recently applied configuration. */
    protected final Configuration followed() {
        return followed;
    }

    /** All configured units by name. Thread-safe. */
    public final Map<String, M> all() {
        return all;
    }

    /**
     * Returns the running form of a unit.
     *
     * @throws StorageException if the unit is not running
     */
    protected final <R extends RunningUnit> R whileRunning(ManagedUnit<?, R> one) {
        R running = one.running();
        if (running == null) {
            throw new StorageException(
                    StorageException.Kind.CLOSED,
                    "the " + kind.label() + " is not running: "
                            + (one.runsElsewhere() ? ownership.whyUnowned(one.directory()) : one.whyNotRunning()));
        }
        return running;
    }

    /** Adds a unit, which starts with the next {@link #reconcileAll}. */
    protected final void add(M added) {
        if (draining) {
            added.drain();
        }
        placement.added(added);
        all.put(added.name(), added);
    }

    @Override
    public void start() {
        running = true;
        active = true;
        ownership.watch(this::reconcileSoon);
        placement.start(loop, all.values());
        begin();
        if (!configurations.isComplete()) {
            configurations.whenComplete(this::begin);
        }
    }

    @Override
    public final void awaitStarted() {
        if (!all.isEmpty() && !runAndWait(() -> {}, UnitRunner.OPEN_TIMEOUT)) {
            log.debug("The web server starts while a {} is still opening", kind.label());
        }
    }

    protected final void reconcileSoon() {
        if (reconcileRequested.compareAndSet(false, true)) {
            execute(() -> {
                reconcileRequested.set(false);
                reconcileAll();
            });
        }
    }

    /** Opens nothing and connects to no broker until {@link #activate}. The first call must precede {@link #start}. */
    public final void standBy(String reason) {
        standby = reason;
        execute(this::reconcileAll);
    }

    /** Ends the standby and starts everything. */
    public final void activate() {
        change(() -> {
            standby = null;
            all.values().forEach(ManagedUnit::renew);
            reconcileAll();
        });
    }

    /** Whether a configured broker holds a persistent session of this instance. */
    public final boolean hasBrokerSessions() {
        return followed.brokers().stream()
                .anyMatch(broker -> !sessions.others(List.of(), broker.server()).isEmpty());
    }

    /** Whether cluster mode is active, and every shared subscription has been granted or has failed. */
    public final boolean isSharing() {
        return clustered && wanted().allMatch(ManagedUnit::hasTriedToSubscribe);
    }

    /** The number of dead letters of each running bridge or queue. */
    public final Map<String, Long> deadLetterCounts() {
        Map<String, Long> counts = new HashMap<>();
        for (M one : all.values()) {
            RunningUnit present = one.running();
            if (present != null) {
                counts.put(one.toString(), present.deadLetters().count());
            }
        }
        return counts;
    }

    private void begin() {
        if (placement.needsPolling() || hasWork()) {
            execute(this::follow);
        }
    }

    @Override
    public void configurationChanged(Configuration before, Configuration after, ConfigurationDiff diff) {
        if (active) {
            change(this::follow);
        }
    }

    @SuppressWarnings("ReferenceEquality") // A reload counts even if the configuration is equal.
    private void follow() {
        Configuration before = followed;
        Configuration now = configurations.current();
        followed = now;
        if (before != now) {
            follow(before, now);
        }
        clustered = now.cluster().enabled();
        placement.applied(() -> ClientIdHash.of(sharedSettings(now)));
        reconcileAll();
    }

    /** Starts and stops units until they match the configuration, and schedules a retry for those that fail. */
    protected final void reconcileAll() {
        if (!active) {
            return;
        }
        Set<String> knownSessions = sessions.allClientIds();
        boolean upToDate = placement.update(all.values());
        all.values().forEach(ManagedUnit::applyPause);
        String reason = standby;
        if (reason != null) {
            all.values().forEach(one -> one.failed(reason));
            return;
        }
        boolean tidied = upToDate && tidy();
        boolean saved = placement.saveSessions();
        boolean sessionsEnded = true;
        sessionCleanup.remember(followed.brokers());
        if (upToDate && configurations.isComplete() && isAgreed()) {
            sessionsEnded = endUnusedSessions(knownSessions);
        } else {
            sessionCleanup.stop();
            stopDraining();
        }
        end(all.values().stream().filter(ManagedUnit::mustStop).toList());
        runner.start(all.values().stream().filter(one -> !one.isReconciled()).toList());
        boolean cleanedUp = tidied && saved && sessionsEnded;
        boolean complete =
                cleanedUp && !placement.needsPolling() && all.values().stream().allMatch(ManagedUnit::isReconciled);
        reconcileIn(complete ? interval() : times.retry());
    }

    /**
     * Starts newly added units without reconciling the existing ones. Falls back to a full reconciliation if the
     * manager is not in normal operation, or if other instances may be involved.
     */
    protected final void startAdded(List<M> added) {
        boolean isSteady = active && nextReconcile != null && standby == null;
        if (!isSteady || clustered || placement.needsPolling()) {
            reconcileAll();
            return;
        }
        placement.update(added);
        added.forEach(ManagedUnit::applyPause);
        runner.start(added.stream().filter(one -> !one.isReconciled()).toList());
        // Schedule one later reconciliation, which covers any number of additions and retries those that have failed.
        scheduleRetry();
    }

    /** Ends the broker sessions that no unit uses. Returns false while one of them is still being drained. */
    private boolean endUnusedSessions(Set<String> known) {
        List<String> needed = new ArrayList<>(clientIds());
        List<BrokerSettings> brokers = sessionCleanup.knownBrokers();
        List<BrokerSettings> withUnused = brokers.stream()
                .filter(broker -> !sessions.others(needed, broker.server()).isEmpty())
                .toList();
        List<String> unfinished = drainUnusedSessions(withUnused);
        needed.addAll(unfinished);
        if (ownership.isCoordinator()) {
            sessionCleanup.endAllBut(needed, known, brokers);
        } else {
            sessionCleanup.stop();
        }
        return unfinished.isEmpty();
    }

    /** Schedules a reconciliation after the retry delay, unless one is due earlier. */
    private void scheduleRetry() {
        if (nextReconcile != null
                && nextDueNanos - loop.nanoTime() > times.retry().toNanos()) {
            reconcileIn(times.retry());
        }
    }

    private void reconcileIn(Duration delay) {
        nextDueNanos = loop.nanoTime() + delay.toNanos();
        if (nextReconcile != null) {
            nextReconcile.cancel(false);
        }
        nextReconcile = loop.schedule(delay, this::reconcileAll);
    }

    private List<String> clientIds() {
        return all.values().stream()
                .map(ManagedUnit::clientId)
                .flatMap(Optional::stream)
                .toList();
    }

    /** Stops units in parallel. Their messages stay on disk. */
    protected final void end(Collection<M> ended) {
        runner.stop(ended);
    }

    /** Whether a previous user of this directory is still stopping. */
    protected final boolean isEnding(LogId directory) {
        return runner.isStopping(directory);
    }

    /** Runs an action on units in parallel, because each may take seconds. */
    protected final void inParallel(Collection<M> some, Consumer<M> action) {
        runner.inParallel(some, action);
    }

    /** Runs a task on the manager's thread. Does nothing before the start or after the stop. */
    protected final void execute(Runnable task) {
        if (active) {
            loop.execute(task);
        }
    }

    /** Runs a task on the manager's thread after a second, or at the stop. */
    protected final void defer(Runnable task) {
        deferred.add(task);
        execute(() -> loop.schedule(DEFERRAL, this::runDeferred));
    }

    private void runDeferred() {
        for (int left = deferred.size(); left > 0; left--) {
            deferred.remove().run();
        }
    }

    /** Runs a change on the manager's thread, waits for it and rethrows its failure. Never call it on that thread. */
    protected final void change(Runnable change) {
        if (!active || !runAndWait(change, CHANGE_TIMEOUT)) {
            throw notReady("Not ready");
        }
    }

    private boolean runAndWait(Runnable task, Duration limit) {
        try {
            return loop.executeAndWait(task, limit);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    @Override
    public void stop() {
        if (running) {
            running = false;
            quiesceAll(() -> {
                sessionCleanup.stop();
                stopDraining();
                end(all.values());
                runDeferred();
            });
            loop.close();
        }
    }

    /** Stops accepting changes, and runs a last action on all units before {@link #stop}. */
    protected final void quiesceAll(Consumer<M> action) {
        if (active) {
            quiesceAll(() -> inParallel(all.values(), action));
        }
    }

    private void quiesceAll(Runnable last) {
        active = false;
        if (!runAndWait(last, times.stop())) {
            log.warn(
                    "Some bridges or queues did not stop within {} s; their stored messages are safe",
                    times.stop().toSeconds());
        }
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public Kind kind() {
        return kind;
    }

    @Override
    public void drain() {
        if (!placement.holdsData()) {
            return;
        }
        draining = true;
        if (active) {
            change(() -> all.values().forEach(ManagedUnit::drain));
        } else {
            all.values().forEach(ManagedUnit::drain);
        }
    }

    /** Subscribes a unit again after {@link #drain()}. */
    protected final void stay(M one) {
        one.stay();
        // A drain of the whole manager ends only when its last unit has resumed.
        if (all.values().stream().noneMatch(ManagedUnit::isDraining)) {
            draining = false;
        }
    }

    @Override
    public boolean isServing() {
        return placement.holdsData() && wanted().anyMatch(one -> !one.isDraining());
    }

    @Override
    public List<Progress> remains() {
        return wanted().filter(ManagedUnit::isDraining)
                .map(ManagedUnit::remains)
                .toList();
    }

    private Stream<M> wanted() {
        return all.values().stream().filter(one -> one.isWanted() && !one.runsElsewhere());
    }
}
