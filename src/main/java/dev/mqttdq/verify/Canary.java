package dev.mqttdq.verify;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ConfigurationChangedEvent;
import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.message.Printable;
import dev.mqttdq.response.Verification;
import dev.mqttdq.response.Verification.Outcome;
import dev.mqttdq.store.engine.Engine;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/**
 * Verifies the topics in {@code canary.topics} periodically, on the thread {@code canary}, and exports the last
 * results.
 */
@Component
final class Canary implements SmartLifecycle {

    private static final Logger log = LoggerFactory.getLogger(Canary.class);

    /** The delay before the first run, which gives the bridges time to connect after a start or a reload. */
    private static final Duration FIRST_DELAY = Duration.ofSeconds(10);

    private final MqttDqProperties properties;
    private final Verifier verifier;
    private final Engine engine;
    private final MultiGauge outcomes;
    private final MultiGauge latencies;
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(task -> new Thread(task, "canary"));
    private final Map<Tags, Verification> results = new HashMap<>();
    private Future<?> schedule = CompletableFuture.completedFuture(null);
    private volatile boolean running;

    Canary(MqttDqProperties properties, Verifier verifier, Engine engine, MeterRegistry meters) {
        this.engine = engine;
        this.properties = properties;
        this.verifier = verifier;
        outcomes = MultiGauge.builder("mqtt_dq_canary_outcome")
                .description("1 for the outcome of the last end-to-end verification")
                .register(meters);
        latencies = MultiGauge.builder("mqtt_dq_canary_latency_seconds")
                .description("End-to-end latency of the last verified canary message")
                .register(meters);
    }

    @EventListener
    void configurationChanged(ConfigurationChangedEvent event) {
        if (!event.before().canary().equals(event.after().canary())) {
            reschedule();
        }
    }

    @Override
    public void start() {
        running = true;
        if (!properties.getCanary().topics().isEmpty()) {
            reschedule();
        }
    }

    private synchronized void reschedule() {
        schedule.cancel(false);
        long interval = properties.getCanary().interval().toMillis();
        if (running) {
            schedule = thread.scheduleWithFixedDelay(
                    this::runAll, Math.min(interval, FIRST_DELAY.toMillis()), interval, TimeUnit.MILLISECONDS);
        }
    }

    private void runAll() {
        Configuration configuration = properties.current();
        Set<Tags> configured = new HashSet<>();
        for (String topic : configuration.canary().topics()) {
            List<BridgeSettings> bridges = configuration.bridges().values().stream()
                    .filter(bridge -> bridge.enable()
                            && bridge.filterTopic().matches(topic)
                            && !bridge.excluded().matches(topic))
                    .toList();
            if (bridges.isEmpty()) {
                log.warn("Canary: no enabled bridge forwards '{}'. Correct canary.topics", Printable.of(topic));
            }
            for (BridgeSettings bridge : bridges) {
                if (!engine.ownership().isLocal(engine.bridgeLogs().root(bridge))) {
                    continue;
                }
                Tags tags = Tags.of("bridge", bridge.name(), "topic", topic);
                configured.add(tags);
                if (running) {
                    run(
                            new Verifier.Request(
                                    bridge.name(),
                                    topic,
                                    1,
                                    configuration.canary().timeout(),
                                    true,
                                    false,
                                    false),
                            tags);
                }
            }
        }
        results.keySet().retainAll(configured);
        export();
    }

    private void run(Verifier.Request request, Tags tags) {
        try {
            Verification result = verifier.verify(request);
            Verification previous = results.put(tags, result);
            if (running && (previous == null || previous.outcome() != result.outcome())) {
                log.atLevel(result.outcome() == Outcome.FAILED ? Level.WARN : Level.INFO)
                        .log(
                                "Canary of bridge {} on '{}': {}{}",
                                request.bridge(),
                                Printable.of(request.topic()),
                                result.outcome().label(),
                                result.reason() == null ? "" : ". " + result.reason());
            }
        } catch (RuntimeException e) {
            // Catch everything, because an exception would cancel all later runs.
            log.warn("Canary of bridge {} skipped a run: {}", request.bridge(), e.toString());
        }
    }

    private void export() {
        List<MultiGauge.Row<?>> outcomeRows = new ArrayList<>();
        List<MultiGauge.Row<?>> latencyRows = new ArrayList<>();
        results.forEach((tags, result) -> {
            for (Outcome outcome : Outcome.values()) {
                outcomeRows.add(
                        MultiGauge.Row.of(tags.and("outcome", outcome.label()), outcome == result.outcome() ? 1 : 0));
            }
            Long latency = result.maxLatencyMs();
            if (latency != null) {
                latencyRows.add(MultiGauge.Row.of(tags, latency / 1000.0));
            }
        });
        outcomes.register(outcomeRows, true);
        latencies.register(latencyRows, true);
    }

    @Override
    public synchronized void stop() {
        running = false;
        thread.shutdownNow();
    }

    @Override
    public boolean isRunning() {
        return running;
    }
}
