package dev.mqttdq.config.reload;

import dev.mqttdq.config.ClusterSettings;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.EngineSettings;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.Records;
import dev.mqttdq.config.Reload;
import dev.mqttdq.config.binding.Findings;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.source.ConfigFile;
import dev.mqttdq.config.source.ConfigMapSnapshot;
import dev.mqttdq.config.source.ConfigMapVersions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.event.EventListener;

/**
 * Holds the configuration in force and takes new ones from their sources while the service runs. A candidate that is not
 * valid as a whole changes nothing: the last good configuration stays, and the problems are remembered until a good
 * candidate comes.
 *
 * <p>Everything that changes the configuration happens on one thread, one after the other; reading is safe for all threads
 * and never waits.
 */
public final class ConfigurationService implements ActiveConfiguration, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ConfigurationService.class);
    private static final Duration DEBOUNCE = Duration.ofMillis(200);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    private final ConfigurationLoader loader;
    private final ScheduledExecutorService thread;
    private final InstantSource clock;
    private final List<ConfigurationListener> listeners = new CopyOnWriteArrayList<>();
    private final AtomicBoolean reloadIsDue = new AtomicBoolean();
    private final CompletableFuture<Void> complete = new CompletableFuture<>();
    private volatile ConfigurationState state;
    private volatile String lastRead = "";
    private volatile boolean holdClusterMode;
    /** Whether cluster mode is active only because of {@link #holdClusterMode}. */
    private volatile boolean clusterModeHeld;

    /** Of the thread: what the file held at the last look. */
    private String seen = "";

    /** Of the thread. Holds the file's secrets and the names of its variables, but not their values. */
    private Map<String, Object> fileInForce = Map.of();

    /**
     * Loads the first configuration.
     *
     * @param thread one thread of its own, closed together with this
     * @throws InvalidConfigurationException with all problems, if there is no valid one to start with
     */
    public ConfigurationService(ConfigurationLoader loader, ScheduledExecutorService thread, InstantSource clock) {
        this.loader = loader;
        this.thread = thread;
        this.clock = clock;
        boolean whole = loader.isComplete();
        Instant now = clock.instant();
        Reload first = new Reload(now, Reload.Outcome.APPLIED, List.of());
        Configuration loaded;
        try {
            loaded = read();
        } catch (InvalidConfigurationException e) {
            loaded = read(loader.versions().orElseThrow(() -> e).fallback());
            first = new Reload(now, Reload.Outcome.REJECTED, e.problems());
            log.error(
                    "Configuration rejected; starting with the last good one. Fix the ConfigMap:\n{}",
                    Problem.lines(e.problems()));
        }
        seen = lastRead;
        String source = loader.configFile().map(file -> file.path().toString()).orElse("environment");
        state = new ConfigurationState(loaded, 1, source, now, first);
        loaded.notices().forEach(Notice::log);
        loaded.notes().forEach(note -> log.info("Note: {}", note));
        note(whole);
        if (loader.configFile().isPresent()) {
            Future<?> unused = thread.scheduleWithFixedDelay(
                    () -> guarded(this::look), LOOK_EVERY.toMillis(), LOOK_EVERY.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public Configuration current() {
        return state.configuration();
    }

    public ConfigurationState state() {
        return state;
    }

    @Override
    public boolean isComplete() {
        return complete.isDone();
    }

    @Override
    public void whenComplete(Runnable task) {
        CompletableFuture<?> unused = complete.thenRun(task);
    }

    private void note(boolean whole) {
        if (whole) {
            complete.complete(null);
        }
    }

    @Override
    public void addListener(ConfigurationListener listener) {
        listeners.add(listener);
    }

    /** Takes the configuration from its sources; the result is there when the listeners have followed it. */
    public CompletableFuture<Reload> reload() {
        return call(this::reloadNow);
    }

    /**
     * Asks for a reload soon; several requests in a short time make one. The actuator's refresh and Spring Cloud's watches of
     * ConfigMaps end in this event.
     */
    @EventListener(EnvironmentChangeEvent.class)
    public void requestReload() {
        if (!thread.isShutdown() && reloadIsDue.compareAndSet(false, true)) {
            Future<?> unused = thread.schedule(
                    () -> {
                        reloadIsDue.set(false);
                        guarded(this::reloadNow);
                    },
                    DEBOUNCE.toMillis(),
                    TimeUnit.MILLISECONDS);
        }
    }

    /** Waits for what is under way, then takes no further changes. */
    @Override
    public void close() {
        thread.shutdown();
        try {
            if (!thread.awaitTermination(CLOSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                log.warn("A configuration reload is still running after {}; shutting down anyway", CLOSE_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs something that reads and changes the configuration, with nothing else in between. */
    <T> CompletableFuture<T> call(Supplier<T> change) {
        return CompletableFuture.supplyAsync(change, thread);
    }

    private Configuration read() {
        ConfigMapSnapshot snapshot =
                loader.versions().map(ConfigMapVersions::newest).orElse(null);
        if (snapshot != null) {
            lastRead = snapshot.fingerprint();
            return read(snapshot);
        }
        lastRead = fingerprint();
        Map<String, Object> tree = loader.tree();
        return validated(tree, () -> loader.load(tree));
    }

    private Configuration read(ConfigMapSnapshot snapshot) {
        Configuration read = validated(loader.tree(snapshot), () -> loader.load(snapshot));
        loader.versions().orElseThrow().accepted(snapshot);
        loader.install(snapshot);
        return read;
    }

    private Configuration validated(Map<String, Object> tree, Supplier<Configuration> load) {
        checkNext(tree);
        Configuration read = load.get();
        fileInForce = SettingsTree.of(Settings.OF_FILE, tree, new Findings());
        return read;
    }

    /**
     * While held, a reload that disables cluster mode only reduces the peer list to its first entry. Replicas that are leaving
     * still share the subscriptions and have queues to hand over.
     */
    public void holdClusterMode(boolean hold) {
        holdClusterMode = hold;
        if (!hold && clusterModeHeld && !state.isRejected()) {
            requestReload();
        }
    }

    private Configuration withRunningEngine(Configuration loaded) {
        EngineSettings running = current().engine();
        if (loaded.engine().type() != running.type()) {
            // The other settings were validated for the wrong engine.
            throw new InvalidConfigurationException(
                    List.of(new Problem("engine.type", null, "cannot change while the service runs; restart it")));
        }
        if (loaded.engine().equals(running)) {
            return loaded;
        }
        log.warn("The changed engine settings take effect at the next restart");
        return Records.copy(Configuration.class, loaded, Map.of("engine", running));
    }

    private Configuration withHeldClusterMode(Configuration loaded) {
        ClusterSettings active = current().cluster();
        clusterModeHeld =
                holdClusterMode && active.enabled() && !loaded.cluster().enabled();
        return clusterModeHeld
                ? Records.copy(Configuration.class, loaded, Map.of("cluster", active.withFirstPeerOnly()))
                : loaded;
    }

    /** Only on this service's thread. */
    Reload reloadNow() {
        Instant now = clock.instant();
        try {
            boolean whole = loader.isComplete();
            loader.keepSharedSessions(holdClusterMode && current().cluster().enabled());
            Configuration loaded = withRunningEngine(withHeldClusterMode(read()));
            Reload reload;
            if (loaded.hasSameValues(current())
                    && loaded.notices().equals(current().notices())) {
                // Writing out a default value changes no setting, but it removes a note.
                state = loaded.equals(current()) ? state : state.with(loaded);
                reload = ended(now, Reload.Outcome.UNCHANGED, List.of());
            } else {
                reload = apply(loaded, now);
            }
            note(whole);
            return reload;
        } catch (InvalidConfigurationException e) {
            log.error(
                    "Configuration rejected; generation {} stays active. Fix these problems:\n{}",
                    state.generation(),
                    Problem.lines(e.problems()));
            return ended(now, Reload.Outcome.REJECTED, e.problems());
        }
    }

    private Reload ended(Instant now, Reload.Outcome outcome, List<Problem> problems) {
        state = state.with(new Reload(now, outcome, problems));
        return state.lastReload();
    }

    private Reload apply(Configuration loaded, Instant now) {
        Configuration before = current();
        ConfigurationDiff diff = ConfigurationDiff.between(before, loaded);
        state = state.next(loaded, new Reload(now, Reload.Outcome.APPLIED, List.of()));
        log.info("configuration generation {}: {}", state.generation(), diff);
        loaded.notices().forEach(Notice::log);
        loaded.notes().forEach(note -> log.info("Note: {}", note));
        List<Problem> failures = new ArrayList<>();
        for (ConfigurationListener listener : listeners) {
            try {
                listener.configurationChanged(before, loaded, diff);
                List<Problem> waiting = listener.notInEffect(diff);
                if (!waiting.isEmpty()) {
                    log.error(
                            "Configuration generation {} is not fully applied; retrying:\n{}",
                            state.generation(),
                            Problem.lines(waiting));
                    failures.addAll(waiting);
                }
            } catch (RuntimeException | Error e) {
                log.error("Cannot apply configuration generation {}", state.generation(), e);
                failures.add(new Problem("configuration", null, "could not be applied: " + e));
            }
        }
        return failures.isEmpty() ? state.lastReload() : ended(now, Reload.Outcome.FAILED, List.copyOf(failures));
    }

    /**
     * Notices that the file has other content than what was last read, by the content alone: a swapped symbolic link, a replaced
     * file and one written in place look the same. Two equal looks in a row are required, so that a file in the middle of being
     * written is left alone. Only on this service's thread.
     */
    void look() {
        loader.versions().ifPresent(ConfigMapVersions::pollMount);
        String now = fingerprint();
        boolean settled = now.equals(seen);
        seen = now;
        if (settled && !now.equals(lastRead)) {
            reloadNow();
        }
    }

    /** A scheduled task that throws would be the last of its kind, whatever it throws. */
    private void guarded(Runnable reload) {
        try {
            reload.run();
        } catch (RuntimeException | Error e) {
            log.error("Cannot reload the configuration; generation {} stays active", state.generation(), e);
            // Only its name: the message may quote the file.
            String name = e.getClass().getName();
            Problem problem = new Problem("configuration", null, "could not be reloaded: " + name);
            ended(clock.instant(), Reload.Outcome.REJECTED, List.of(problem));
        }
    }

    /** What the file held when it was last read, good or not, as {@link ConfigFile#fingerprint}. */
    String lastRead() {
        return lastRead;
    }

    /** What stood in the file when what is in force was read from it. Only on this service's thread. */
    Map<String, Object> fileInForce() {
        return fileInForce;
    }

    /**
     * To be called before another tree takes the place of the file's. Only on this service's thread.
     *
     * @throws InvalidConfigurationException if it holds nothing at all while the file in force holds something: a file that was
     *     cut off, by a full disk or a copy that stalled, must not end bridges
     */
    void checkNext(Map<String, Object> next) {
        if (next.isEmpty() && !fileInForce.isEmpty()) {
            throw new InvalidConfigurationException(List.of(new Problem(
                    "bridges", null, "is missing and the file is empty; write 'bridges {}' to remove all bridges")));
        }
    }

    String fingerprint() {
        return loader.versions()
                .map(known -> known.newest().fingerprint())
                .or(() -> loader.configFile().map(ConfigFile::fingerprint))
                .orElse("");
    }
}
