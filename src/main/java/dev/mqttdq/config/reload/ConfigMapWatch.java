package dev.mqttdq.config.reload;

import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.source.ConfigMapVersions;
import dev.mqttdq.loop.EventLoop;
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
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.NestedExceptionUtils;

/**
 * Applies ConfigMap changes from the Kubernetes API and reports the results as Events, on the thread {@code configmap-watch}.
 * A watch event only triggers a consistent read, because a resumed watch replays old versions. Polling covers a broken watch.
 */
final class ConfigMapWatch implements SmartLifecycle {

    private static final Logger log = LoggerFactory.getLogger(ConfigMapWatch.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);
    private static final int MAX_PENDING = 16;
    private static final RequestConfig NO_RETRIES =
            new RequestConfigBuilder().withRequestRetryBackoffLimit(0).build();

    private final KubernetesClient client;
    private final String name;
    private final ConfigMapVersions versions;
    private final ConfigurationService configurations;
    private final KubernetesEvents events;
    private final ApplicationEventPublisher spring;
    private final EventLoop loop = new EventLoop("configmap-watch", System::nanoTime);
    private final BlockingQueue<ConfigMap> notified = new ArrayBlockingQueue<>(MAX_PENDING);

    private volatile @Nullable Watch watch;
    private volatile boolean running;
    private boolean found;
    private @Nullable String loggedFailure;
    private String reportedResult = "";
    private String reportedVersion;

    ConfigMapWatch(
            KubernetesClient client,
            String name,
            ConfigMapVersions versions,
            ConfigurationService configurations,
            KubernetesEvents events,
            ApplicationEventPublisher spring) {
        this.client = client.newClient(NO_RETRIES).adapt(KubernetesClient.class);
        this.name = name;
        this.versions = versions;
        this.configurations = configurations;
        this.events = events;
        this.spring = spring;
        reportedVersion = configurations.lastRead();
    }

    @Override
    public void start() {
        running = true;
        loop.execute(this::poll);
    }

    private void poll() {
        try {
            synchronize();
        } finally {
            loop.schedule(POLL_INTERVAL, this::poll);
        }
    }

    private void synchronize() {
        List<ConfigMap> earlier = new ArrayList<>();
        notified.drainTo(earlier);
        try {
            ConfigMap current = client.configMaps().withName(name).get();
            found |= current != null;
            if (!found) {
                throw new KubernetesClientException("it does not exist");
            }
            boolean changed = versions.fetched(current == null ? Map.of() : current.getData());
            earlier.forEach(version -> versions.superseded(version.getData()));
            if (changed) {
                configurations.reload().join();
            }
            reportResult();
            if (current != null) {
                events.send(client, current.getMetadata());
            }
            if (watch == null && running) {
                // Without the version of a list, the API server needs an etcd feature that older clusters lack.
                var selected = client.configMaps().withField("metadata.name", name);
                String version = selected.list().getMetadata().getResourceVersion();
                watch = selected.withResourceVersion(version).watch(new Notifications());
            }
            logFailure("");
        } catch (KubernetesClientException e) {
            versions.apiUnreachable();
            closeWatch();
            logFailure(NestedExceptionUtils.getMostSpecificCause(e).toString());
            reportResult();
        }
    }

    private void reportResult() {
        ConfigurationState state = configurations.state();
        String problems =
                state.lastReload().problems().stream().map(Problem::toString).collect(Collectors.joining("; "));
        String result = state.isRejected()
                ? "rejected the configuration and keeps the last good one: " + problems
                : "applied configuration generation " + state.generation()
                        + (problems.isEmpty() ? "" : "; retrying " + problems);
        if (!result.equals(reportedResult)) {
            reportedResult = result;
            if (state.isRejected()) {
                events.warning("ConfigurationRejected", result);
            } else {
                events.normal("ConfigurationApplied", result);
            }
        }
        String version = configurations.lastRead();
        if (!state.isRejected() && !version.equals(reportedVersion)) {
            reportedVersion = version;
            // Spring Cloud then applies the log levels.
            spring.publishEvent(new EnvironmentChangeEvent(this, Set.of()));
        }
    }

    private void logFailure(String failure) {
        if (running && !failure.equals(loggedFailure)) {
            loggedFailure = failure;
            if (failure.isEmpty()) {
                log.info("Watching ConfigMap {} through the Kubernetes API", name);
            } else {
                log.warn(
                        "Cannot watch ConfigMap {} ({}); using the mounted copy and retrying every {} s",
                        name,
                        failure,
                        POLL_INTERVAL.toSeconds());
            }
        }
    }

    private void closeWatch() {
        Watch open = watch;
        watch = null;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public void stop() {
        running = false;
        closeWatch();
        loop.close();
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
