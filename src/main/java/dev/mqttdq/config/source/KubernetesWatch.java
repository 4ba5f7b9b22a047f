package dev.mqttdq.config.source;

import io.fabric8.kubernetes.client.KubernetesClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Watches the ConfigMap through the Kubernetes API without depending on it, and has the properties read again when it
 * changes. Spring Cloud's own watch would end the start of the service where the API refuses it, and wants the right to read
 * every ConfigMap of the namespace; this one asks for a single name, begins after the start, and is tried until the API
 * answers.
 */
public final class KubernetesWatch implements SmartLifecycle {

    private static final Logger log = LoggerFactory.getLogger(KubernetesWatch.class);
    private static final Duration LOOK_EVERY = Duration.ofSeconds(10);

    private final KubernetesClient client;
    private final String configMap;
    private final ConfigurableEnvironment environment;
    private final ContextRefresher refresher;
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(task -> new Thread(task, "kubernetes-watch"));
    private volatile boolean running;

    /** Ends only when it cannot go on. */
    private volatile CompletableFuture<?> watch = CompletableFuture.completedFuture(null);

    /** Of the thread. */
    private @Nullable String reported;

    /** @param configMap its name, in the namespace of the client */
    public KubernetesWatch(
            KubernetesClient client,
            String configMap,
            ConfigurableEnvironment environment,
            ContextRefresher refresher) {
        this.client = client;
        this.configMap = configMap;
        this.environment = environment;
        this.refresher = refresher;
    }

    @Override
    public void start() {
        running = true;
        Future<?> unused = thread.scheduleWithFixedDelay(this::look, 0, LOOK_EVERY.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void look() {
        attempt(() -> {
            CompletableFuture<?> ended = watch;
            if (ended.isDone()) {
                watch = client.configMaps().withName(configMap).informOnCondition(now -> readAgain());
                // Says why it could not go on.
                ended.join();
            }
            if (!ConfigMaps.areRead(environment)) {
                refresher.refresh();
            }
        });
    }

    /** Told by the client's threads of each change, and of what is there when the watch begins; the work is left to ours. */
    private boolean readAgain() {
        if (running) {
            thread.execute(() -> attempt(refresher::refresh));
        }
        return false;
    }

    private void attempt(Runnable step) {
        try {
            step.run();
            report(ConfigMaps.areRead(environment) ? "" : "it cannot be read");
        } catch (RuntimeException e) {
            report(NestedExceptionUtils.getMostSpecificCause(e).toString());
        }
    }

    private void report(String trouble) {
        if (trouble.equals(reported)) {
            return;
        }
        reported = trouble;
        if (trouble.isEmpty()) {
            log.info("watching ConfigMaps through the Kubernetes API");
        } else {
            log.warn("ConfigMaps cannot be watched; retrying every {} s: {}", LOOK_EVERY.toSeconds(), trouble);
        }
    }

    @Override
    public void stop() {
        running = false;
        thread.shutdownNow();
        watch.cancel(true);
    }

    @Override
    public boolean isRunning() {
        return running;
    }
}
