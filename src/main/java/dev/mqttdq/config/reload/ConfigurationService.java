package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.NameChange;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.Reload;
import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.advice.RenameMistakes;
import dev.mqttdq.config.reload.ConfigurationSource.Version;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.config.site.SiteIdentity;
import dev.mqttdq.config.source.ConfigFile;
import dev.mqttdq.config.source.StartupProperties;
import dev.mqttdq.config.value.Records;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationEventPublisherAware;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;

/**
 * Fills {@link MqttDqProperties} at the start and on each {@link ReloadEvent}. A reload reads the newest version,
 * validates it, reserves its resources, saves it as the last good one, notifies each {@link ConfigurationListener},
 * and then publishes a {@link ConfigurationChangedEvent}. An invalid candidate changes nothing: the last good
 * configuration stays active, and the problems are reported until a valid one arrives.
 *
 * <p>All changes run on the service's single thread, {@code configuration}. Reading is thread-safe and never blocks.
 */
public final class ConfigurationService
        implements ApplicationListener<EnvironmentChangeEvent>,
                ApplicationEventPublisherAware,
                Ordered,
                RuntimeWarnings,
                AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ConfigurationService.class);
    private static final Duration DEBOUNCE = Duration.ofMillis(200);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private final ConfigurationLoader loader;
    private final ConfigurationSource source;
    private final VersionTracker versions;
    private final ChangePoller poller;
    private final ScheduledExecutorService thread;
    private final InstantSource clock;
    private final StartupProperties startedWith;
    private final MqttDqProperties properties;
    private final AtomicBoolean reloadScheduled = new AtomicBoolean();
    /** Delivers refresh events directly to this service, until an application context replaces it. */
    private volatile ApplicationEventPublisher events = event -> {
        if (event instanceof ReloadEvent reload) {
            onApplicationEvent(reload);
        }
    };

    private volatile boolean holdClusterMode;
    private volatile boolean saving;
    private volatile List<String> unsetVariables = List.of();
    private volatile List<String> secretWarnings = List.of();
    /** Whether cluster mode is active only because of {@link #holdClusterMode}. */
    private volatile boolean clusterModeHeld;

    /**
     * Loads the first configuration.
     *
     * @param thread a single-threaded executor, which this service owns and closes
     * @throws InvalidConfigurationException with all problems, if there is no valid one to start with
     */
    public ConfigurationService(ConfigurationLoader loader, ScheduledExecutorService thread, InstantSource clock) {
        this.loader = loader;
        source = loader.source();
        versions = new VersionTracker(loader, source);
        this.thread = thread;
        this.clock = clock;
        boolean allSourcesRead = loader.isComplete();
        Instant now = clock.instant();
        VersionTracker.Start start = versions.start(now);
        Configuration loaded = start.configuration();
        poller = new ChangePoller(loader, versions, this::reloadNow, this::reloadIfAvailable);
        poller.setRetryCandidate(start.awaitingResources());
        startedWith = loader.startupProperties();
        unsetVariables = loader.unsetVariables(loaded);
        String origin = loader.configFile().map(file -> file.path().toString()).orElse("environment");
        properties = new MqttDqProperties(new ConfigurationState(loaded, 1, origin, now, start.reload()));
        loaded.notices().forEach(Notice::log);
        loaded.notes().forEach(note -> log.info("Note: {}", note));
        loaded.resolvedServers().forEach(log::info);
        properties.updateNameChange(loader.site().change());
        properties.setNodeNameNew(loader.site().isNameNew());
        warnings().forEach(log::warn);
        // After a start from the last good version, the configuration does not count as complete. That version lacks
        // the operator's latest changes, so nothing may be removed for being absent from it.
        properties.markComplete(allSourcesRead && start.reload().outcome() == Reload.Outcome.APPLIED);
    }

    /**
     * Starts to poll the file and the secret files. Call it once all beans exist, because until then Spring delays the
     * refresh event, and some listeners are not registered.
     */
    public void startPolling() {
        if (loader.configFile().isPresent() || loader.secretsDirectory().isPresent()) {
            Future<?> unused = thread.scheduleWithFixedDelay(
                    () -> guarded(this::pollFile),
                    POLL_INTERVAL.toMillis(),
                    POLL_INTERVAL.toMillis(),
                    TimeUnit.MILLISECONDS);
        }
    }

    /**
     * Stores the node name and the last good file from now on. Call it once the engine has accepted the data directory.
     */
    void startSaving() {
        saving = true;
        save();
    }

    private void save() {
        if (saving && usesDataDirectory()) {
            loader.site().save();
            source.save();
        }
    }

    /**
     * Whether state files are saved. With Kafka, they are saved only if the operator has created a data directory,
     * because the working directory may be read-only.
     */
    private boolean usesDataDirectory() {
        return !current().engine().isKafka() || Files.isDirectory(current().dataDir());
    }

    /**
     * Stores and applies the operator's answer to {@link #nameQuestion}.
     *
     * @return completes with the reason if the answer is refused
     */
    public CompletableFuture<Optional<String>> answerNameChange(NameChange.Answer answer) {
        return call(() -> {
            NameChange change = properties.nameChange();
            if (change == null) {
                return Optional.of("The node name has not changed");
            }
            if (change.answer() == NameChange.Answer.COPIED && answer != change.answer()) {
                return Optional.of("This site was declared a copy, and has given up the former sessions");
            }
            if (state().isRejected()) {
                return Optional.of("The configuration is rejected; fix it first");
            }
            try {
                loader.site().answer(answer);
            } catch (IOException e) {
                return Optional.of("Cannot store the answer (" + e.getMessage() + "); check the data directory");
            }
            // Reload before publishing the answer. The site ID may change, and no session must act on the answer under
            // the former ID.
            reloadNow();
            properties.updateNameChange(loader.site().change());
            return Optional.empty();
        });
    }

    /** The question whether this site was renamed or copied; empty unless it awaits an answer. */
    public Optional<String> nameQuestion() {
        return Optional.ofNullable(properties.nameChange())
                .filter(change -> change.answer() == NameChange.Answer.PENDING)
                .map(change -> change.question(current().nodeName()));
    }

    /**
     * The warnings about this running instance. They are not part of the configuration's notices, because the {@code
     * check} command prints those, often on another machine.
     */
    @Override
    public List<String> warnings() {
        Configuration active = current();
        List<String> warnings = new ArrayList<>();
        nameQuestion().ifPresent(warnings::add);
        if (state().isRejected()) {
            warnings.add(
                    "no change in the rejected configuration is in effect, including changes to users and passwords:"
                            + " removed users and former passwords stay active until you fix it");
        }
        pendingRestart().ifPresent(warnings::add);
        warnings.addAll(secretWarnings);
        if (SiteIdentity.isCommon(active.nodeName()) && active.publishesNodeName()) {
            warnings.add("the node name '" + active.nodeName()
                    + "' is unlikely to be unique, but topics or client IDs contain it;"
                    + " set MQTT_DQ_NODE_NAME, or the chart's nodeName");
        }
        if (versions.isFileEmpty()
                && active.bridges().isEmpty()
                && !Path.of(state().source()).startsWith(active.dataDir())) {
            warnings.add(state().source() + ConfigFile.IS_EMPTY);
        }
        return warnings;
    }

    /** A warning about ConfigMap changes that only a restart applies; empty if there are none. */
    Optional<String> pendingRestart() {
        return Optional.of(loader.startupProperties().changedSince(startedWith))
                .filter(names -> !names.isEmpty())
                .map(names -> "the changes of " + String.join(", ", names) + " are pending until the next restart");
    }

    /** The variables that the active configuration refers to, and that were not set when it was loaded. */
    List<String> unsetVariables() {
        return unsetVariables;
    }

    public VersionTracker versions() {
        return versions;
    }

    /** Whether the ConfigMap may be newer than the configuration of the start, because it has not been read yet. */
    public boolean isUnconfirmed() {
        return loader.versions().filter(known -> !known.isConfirmed()).isPresent();
    }

    /** The bean that this service fills. */
    public MqttDqProperties properties() {
        return properties;
    }

    public Configuration current() {
        return properties.current();
    }

    public ConfigurationState state() {
        return properties.state();
    }

    @Override
    public void setApplicationEventPublisher(ApplicationEventPublisher publisher) {
        events = publisher;
    }

    /**
     * Performs the reload for our own {@link ReloadEvent}. Spring Cloud's event only schedules a reload, because it
     * arrives on any thread, after {@code /actuator/refresh} or a ConfigMap has changed the environment.
     */
    @Override
    public void onApplicationEvent(EnvironmentChangeEvent event) {
        if (event instanceof ReloadEvent refresh) {
            refresh.complete(loadAndApply());
        } else {
            requestReload();
        }
    }

    /**
     * This listener runs first, so that Spring Cloud finds the log levels of a new ConfigMap snapshot in the
     * environment.
     */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    /** Reloads the configuration. Completes when the listeners have applied it. */
    public CompletableFuture<Reload> reload() {
        return call(this::reloadNow);
    }

    /** Schedules a reload. Requests in quick succession are coalesced. */
    public void requestReload() {
        if (!thread.isShutdown() && reloadScheduled.compareAndSet(false, true)) {
            Future<?> unused = thread.schedule(
                    () -> {
                        reloadScheduled.set(false);
                        // The executor still runs delayed tasks after its shutdown, but Spring no longer delivers the
                        // reload event by then.
                        if (!thread.isShutdown()) {
                            guarded(this::reloadNow);
                        }
                    },
                    DEBOUNCE.toMillis(),
                    TimeUnit.MILLISECONDS);
        }
    }

    /** Waits for a running reload, and accepts no further changes. */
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

    /** Runs a read-modify-write of the configuration with no reload in between. */
    public <T> CompletableFuture<T> call(Supplier<T> change) {
        return CompletableFuture.supplyAsync(change, thread);
    }

    /**
     * Runs an action while the resources of a candidate are reserved. Confined to this service's thread.
     *
     * @throws InvalidConfigurationException if one is unavailable
     */
    public <T> T withResources(Configuration candidate, Supplier<T> action) {
        InvalidConfigurationException.throwIfAny(loader.resources().introduced(current(), candidate));
        Configuration withRenames = candidate.revertingRenamesOf(current());
        try {
            InvalidConfigurationException.throwIfAny(properties.listeners().stream()
                    .flatMap(listener -> listener.reserve(current(), withRenames).stream())
                    .toList());
            return action.get();
        } finally {
            properties.listeners().forEach(ConfigurationListener::release);
        }
    }

    /**
     * Keeps cluster mode on during a scale-down. While it is held, a reload that disables cluster mode only reduces the
     * peer list to its first entry, because the replicas that are leaving still share the subscriptions and have queues
     * to hand over.
     */
    public void holdClusterMode(boolean hold) {
        holdClusterMode = hold;
        if (!hold && clusterModeHeld && !state().isRejected()) {
            requestReload();
        }
    }

    private Configuration withRunningEngine(Configuration loaded) {
        EngineSettings running = current().engine();
        if (loaded.engine().type() != running.type()) {
            // Reject the whole change, because the other settings were validated for an engine that is not running.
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

    /** The warnings about the renames of a candidate. Call it on this service's thread, before that is applied. */
    public List<Notice> renameMistakes(Configuration candidate) {
        return RenameMistakes.between(
                current(), candidate, name -> properties.listeners().stream().anyMatch(one -> one.hasOrphan(name)));
    }

    /** Reloads the configuration. Call it on this service's thread. */
    public Reload reloadNow() {
        ReloadEvent event = new ReloadEvent(this);
        events.publishEvent(event);
        return event.result();
    }

    private Reload loadAndApply() {
        poller.setRetryCandidate(null);
        Instant now = clock.instant();
        try {
            boolean allSourcesRead = loader.isComplete();
            loader.keepSharedSessions(holdClusterMode && current().cluster().enabled());
            Version newest = versions.readNewest();
            Configuration loaded =
                    withRunningEngine(withHeldClusterMode(newest.load().get()));
            poller.setRetryCandidate(loaded);
            Reload reload = withResources(loaded, () -> {
                poller.setRetryCandidate(null);
                versions.accept(newest);
                save();
                unsetVariables = loader.unsetVariables(loaded);
                return apply(loaded, now);
            });
            properties.markComplete(allSourcesRead);
            return reload;
        } catch (InvalidConfigurationException e) {
            log.error(
                    "Configuration rejected; generation {} stays active. Fix these problems:\n{}",
                    state().generation(),
                    Problem.lines(e.problems()));
            properties.update(state().with(versions.rejection(now, e)));
            return state().lastReload();
        }
    }

    private Reload recordOutcome(Instant now, Reload.Outcome outcome, List<Problem> problems) {
        properties.update(state().with(new Reload(now, outcome, problems)));
        return state().lastReload();
    }

    private Reload apply(Configuration loaded, Instant now) {
        Configuration before = current();
        if (loaded.hasSameValues(before) && loaded.notices().equals(before.notices())) {
            if (!loaded.equals(before)) {
                // The values are equal, but a default was written out or removed. Keep the new instance, because its
                // notes differ.
                properties.update(state().with(loaded));
            }
            return recordOutcome(now, Reload.Outcome.UNCHANGED, List.of());
        }
        ConfigurationDiff diff = ConfigurationDiff.between(before, loaded);
        renameMistakes(loaded).forEach(Notice::log);
        properties.update(state().next(loaded, new Reload(now, Reload.Outcome.APPLIED, List.of())));
        log.info("configuration generation {}: {}", state().generation(), diff);
        AccessChanges.remainingLogins(before, loaded, List.of()).ifPresent(Notice::log);
        loaded.notices().forEach(Notice::log);
        loaded.notes().forEach(note -> log.info("Note: {}", note));
        loaded.resolvedServers().stream()
                .filter(line -> !before.resolvedServers().contains(line))
                .forEach(log::info);
        List<Problem> failures = new ArrayList<>();
        for (ConfigurationListener listener : properties.listeners()) {
            recordingFailure(failures, () -> {
                listener.configurationChanged(before, loaded, diff);
                List<Problem> waiting = listener.notInEffect(diff);
                if (!waiting.isEmpty()) {
                    log.error(
                            "Configuration generation {} is not fully applied; retrying:\n{}",
                            state().generation(),
                            Problem.lines(waiting));
                    failures.addAll(waiting);
                }
            });
        }
        recordingFailure(failures, () -> events.publishEvent(new ConfigurationChangedEvent(before, loaded, diff)));
        return failures.isEmpty()
                ? state().lastReload()
                : recordOutcome(now, Reload.Outcome.FAILED, List.copyOf(failures));
    }

    /**
     * Runs a notification, and records its failure, so that one listener that fails does not keep the others from
     * applying the change.
     */
    private void recordingFailure(List<Problem> failures, Runnable notification) {
        try {
            notification.run();
        } catch (RuntimeException | Error e) {
            log.error("Cannot apply configuration generation {}", state().generation(), e);
            failures.add(new Problem("configuration", null, "could not be applied: " + e));
        }
    }

    /** Reloads if the source has changed. Call it on this service's thread. */
    void pollFile() {
        // This retries a save that has failed, and otherwise writes nothing.
        save();
        source.poll();
        poller.poll();
        warnOfRemovedSecrets();
    }

    private void warnOfRemovedSecrets() {
        List<String> warnings = loader.removedSecrets(current()).stream()
                .map(name -> "the secret file " + name + " was removed, and its last value stays in use until the next"
                        + " start; restore the file, or remove the setting that refers to it")
                .toList();
        warnings.stream().filter(warning -> !secretWarnings.contains(warning)).forEach(log::warn);
        secretWarnings = warnings;
    }

    /** Retries a candidate that lacked resources. A failed attempt is not a reload, so it is not reported again. */
    private void reloadIfAvailable(Configuration candidate) {
        try {
            withResources(candidate, this::reloadNow);
        } catch (InvalidConfigurationException e) {
            log.debug("The rejected configuration still lacks resources:\n{}", Problem.lines(e.problems()));
        }
    }

    /** Catches everything, because a periodic task that throws never runs again. */
    private void guarded(Runnable reload) {
        try {
            reload.run();
        } catch (RuntimeException | Error e) {
            log.error("Cannot reload the configuration; generation {} stays active", state().generation(), e);
            // The problem omits the exception's message, which may quote the file.
            String name = e.getClass().getName();
            Problem problem = new Problem("configuration", null, "could not be reloaded: " + name);
            recordOutcome(clock.instant(), Reload.Outcome.REJECTED, List.of(problem));
        }
    }
}
