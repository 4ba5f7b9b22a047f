package dev.mqttdq.config.reload;

import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.source.ConfigMapVersions;
import dev.mqttdq.config.source.ConfigMaps;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.startup.Phases;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.RequestConfig;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import io.fabric8.kubernetes.client.Watch;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.annotation.Order;

/**
 * Watches one ConfigMap through the Kubernetes API, on the thread {@code configmap-watch}. A change has Spring Cloud
 * Kubernetes reread its property sources, updates the snapshot, and ends in one {@link ReloadEvent}. A watch event
 * only triggers a consistent read, because a resumed watch replays old versions. Polling covers a broken watch.
 *
 * <p>Spring Cloud's own watcher is disabled: it aborts the start if the API refuses it, and needs the right to read
 * every ConfigMap of the namespace.
 */
final class ConfigMapWatch implements SmartLifecycle {

    private static final Logger log = LoggerFactory.getLogger(ConfigMapWatch.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);
    private static final Duration LONGEST_RETRY_DELAY = Duration.ofMinutes(2);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_PENDING = 16;
    private static final RequestConfig NO_RETRIES =
            new RequestConfigBuilder().withRequestRetryBackoffLimit(0).build();

    private final KubernetesClient client;
    private final String name;
    private final @Nullable ConfigMapVersions versions;
    private final @Nullable ContextRefresher refresher;
    private final ConfigMaps configMaps;
    private final ConfigurationService configurations;
    private final KubernetesEvents events;
    private final Supplier<List<String>> unappliedSettings;
    private final SerialLoop loop = new SerialLoop("configmap-watch", System::nanoTime);
    private final BlockingQueue<ConfigMap> notified = new ArrayBlockingQueue<>(MAX_PENDING);
    private final BackOff retries = new BackOff(BackOff.STEADY, LONGEST_RETRY_DELAY, () -> 0);

    private volatile boolean running;
    private @Nullable Watch watch;
    private boolean found;
    private boolean propertySourcesRead;
    private @Nullable String loggedFailure;
    private String reportedResult = "";
    /**
     * The last message of each Kubernetes Warning event that was sent, by its reason, so that it is not repeated while
     * its cause lasts.
     */
    private final Map<String, String> reportedWarnings = new HashMap<>();
    /**
     * The ConfigMap at the last refresh of the property sources. It is null before the first refresh, and if the
     * ConfigMap did not exist.
     */
    private @Nullable ConfigMap refreshed;

    private String refreshFailure = "";
    private String loggedWarnings = "";
    private long nextRetryNanos = loop.nanoTime();

    /**
     * @param versions null unless the configuration file is mounted from this ConfigMap
     * @param refresher null unless Spring Cloud Kubernetes reads this ConfigMap
     */
    ConfigMapWatch(
            KubernetesClient client,
            String name,
            @Nullable ConfigMapVersions versions,
            @Nullable ContextRefresher refresher,
            ConfigMaps configMaps,
            ConfigurationService configurations,
            KubernetesEvents events,
            Supplier<List<String>> unappliedSettings) {
        this.client = client.newClient(NO_RETRIES).adapt(KubernetesClient.class);
        this.name = name;
        this.versions = versions;
        this.refresher = refresher;
        this.configMaps = configMaps;
        this.configurations = configurations;
        this.events = events;
        this.unappliedSettings = unappliedSettings;
    }

    @Override
    public void start() {
        running = true;
        loop.execute(() -> loop.repeatFromNow(POLL_INTERVAL, this::synchronize));
    }

    private void synchronize() {
        if (!running) {
            return;
        }
        List<ConfigMap> earlier = new ArrayList<>();
        notified.drainTo(earlier);
        try {
            ConfigMap current = client.configMaps().withName(name).get();
            String failure = running ? refreshPropertySources(current) : "";
            if (!running) {
                // Apply nothing during a shutdown. An upgrade can change the ConfigMap and stop the pod at the same
                // moment.
                return;
            }
            if (versions != null) {
                if (!failure.isEmpty() && propertySourcesRead) {
                    // The new snapshot must not be mixed with the former version's other keys.
                    throw new KubernetesClientException(failure);
                }
                applySnapshot(versions, current, earlier);
            }
            if (watch == null && running) {
                // Start the watch at the resource version of a list. Without one, the API server needs an etcd feature
                // that older clusters lack.
                var selected = client.configMaps().withField("metadata.name", name);
                String version = selected.list().getMetadata().getResourceVersion();
                watch = selected.withResourceVersion(version).watch(new Notifications());
            }
            logFailure(failure);
        } catch (KubernetesClientException e) {
            closeWatch();
            logFailure(NestedExceptionUtils.getMostSpecificCause(e).toString());
            if (versions != null) {
                versions.apiUnreachable();
                reportResult();
            }
        }
    }

    /**
     * Has Spring Cloud reread its property sources if this ConfigMap has changed, and with a back-off while any source
     * is unread. Returns why this ConfigMap could not be read, or an empty text.
     */
    private String refreshPropertySources(@Nullable ConfigMap current) {
        if (refresher == null) {
            return "";
        }
        boolean unchanged = Objects.equals(current, refreshed);
        if (unchanged && refreshFailure.isEmpty() && configMaps.areKnown()) {
            return "";
        }
        if (unchanged && loop.nanoTime() - nextRetryNanos < 0) {
            return refreshFailure;
        }
        long startNanos = loop.nanoTime();
        refreshed = current;
        refreshFailure = refresh(refresher);
        if (refreshFailure.isEmpty() && configMaps.areKnown()) {
            retries.reset();
        } else {
            nextRetryNanos = startNanos + retries.next().toNanos();
        }
        return refreshFailure;
    }

    private String refresh(ContextRefresher sources) {
        propertySourcesRead |= isRead();
        try {
            logWarnings(RefreshWarnings.of(sources::refresh));
        } catch (RuntimeException e) {
            return NestedExceptionUtils.getMostSpecificCause(e).toString();
        }
        return isRead() ? "" : "Spring Cloud Kubernetes cannot read it";
    }

    private void logWarnings(String warnings) {
        if (warnings.equals(loggedWarnings)) {
            return;
        }
        loggedWarnings = warnings;
        if (warnings.isEmpty()) {
            log.info("Read all ConfigMaps and Secrets again");
        } else {
            log.warn(
                    "Cannot read every ConfigMap and Secret ({}); check their names, the API and the pod's permissions",
                    warnings);
        }
    }

    private boolean isRead() {
        return configMaps.isAnyRead()
                && !configMaps.unread().contains(new ConfigMaps.Named(ConfigMaps.Kind.CONFIG_MAP, name));
    }

    private void applySnapshot(ConfigMapVersions known, @Nullable ConfigMap current, List<ConfigMap> earlier) {
        found |= current != null;
        if (!found) {
            throw new KubernetesClientException("it does not exist");
        }
        boolean changed = known.fetched(current == null ? Map.of() : current.getData());
        earlier.forEach(version -> known.superseded(version.getData()));
        if (changed) {
            configurations.reload().join();
        }
        known.confirm();
        reportResult();
        // Check "running" again: a reload can outlast the wait in stop(), and the client is closed by then.
        if (current != null && running) {
            events.send(client, current.getMetadata());
        }
    }

    private void reportResult() {
        ConfigurationState state = configurations.state();
        String problems =
                state.lastReload().problems().stream().map(Problem::toString).collect(Collectors.joining("; "));
        String unapplied = String.join("; ", unappliedSettings.get());
        String result;
        if (state.isRejected()) {
            result = "rejected the configuration and keeps the last good one: " + problems;
        } else {
            result = "applied configuration generation " + state.generation()
                    + (unapplied.isEmpty() ? "" : " only in part: " + unapplied)
                    + (problems.isEmpty() ? "" : "; retrying " + problems);
        }
        if (!result.equals(reportedResult)) {
            reportedResult = result;
            if (state.isRejected()) {
                events.warning("ConfigurationRejected", result);
            } else if (unapplied.isEmpty()) {
                events.normal("ConfigurationApplied", result);
            } else {
                events.warning("ConfigurationIncomplete", result);
            }
        }
        List<String> unset = configurations.unsetVariables();
        warnOnce(
                "VariableNotSet",
                unset.isEmpty()
                        ? ""
                        : "the configuration uses variables that are not set: " + String.join(", ", unset)
                                + ". Add them to the Secret, and restart the pod unless secrets.asFiles is set");
        warnOnce("RestartRequired", configurations.pendingRestart().orElse(""));
    }

    /**
     * Sends a Warning event, unless the last one for this reason had the same message. An empty message means that its
     * cause has ended.
     */
    private void warnOnce(String reason, String message) {
        if (!message.equals(reportedWarnings.put(reason, message)) && !message.isEmpty()) {
            events.warning(reason, message);
        }
    }

    private void logFailure(String failure) {
        if (running && !failure.equals(loggedFailure)) {
            loggedFailure = failure;
            if (failure.isEmpty()) {
                log.info("Watching ConfigMap {} through the Kubernetes API", name);
            } else {
                log.warn(
                        "Cannot watch ConfigMap {} ({}); {}retrying every {} s",
                        name,
                        failure,
                        versions == null ? "" : "using the mounted copy and ",
                        POLL_INTERVAL.toSeconds());
            }
        }
    }

    private void closeWatch() {
        if (watch != null) {
            watch.close();
            watch = null;
        }
    }

    /**
     * Stops the watch before Spring Cloud closes the Kubernetes client. It ignores the same event from the management
     * context, which is a child context.
     */
    @EventListener
    @Order(Phases.Shutdown.CONFIG_MAP_WATCH)
    void stopBeforeTheClientCloses(ContextClosedEvent event) {
        if (running && event.getApplicationContext().getParent() == null) {
            stop();
        }
    }

    /** Stops the watch, and waits a few seconds for a read that is in progress. */
    @Override
    public void stop() {
        running = false;
        try {
            if (!loop.executeAndWait(this::closeWatch, STOP_TIMEOUT)) {
                log.info("The Kubernetes API has not returned ConfigMap {} yet; shutting down anyway", name);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            loop.close();
        }
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    private final class Notifications implements Watcher<ConfigMap> {

        @Override
        public void eventReceived(Action action, ConfigMap version) {
            log.debug("Watch event {} for ConfigMap {}", action, name);
            // If the queue is full, a read is already pending.
            if (notified.offer(version)) {
                loop.execute(ConfigMapWatch.this::synchronize);
            }
        }

        @Override
        public void onClose(WatcherException cause) {
            log.debug("The watch of ConfigMap {} ended; the next poll restarts it", name, cause);
            loop.execute(ConfigMapWatch.this::closeWatch);
        }
    }
}
