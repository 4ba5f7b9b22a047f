package dev.mqttdq.api.metrics;

import dev.mqttdq.api.metrics.Series.Line;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Registers the lines of {@link Series} as meters. Meters are added and removed with their bridges and queues, so none
 * becomes stale. A scrape gets all values from one snapshot that is at most a second old. No snapshot is taken
 * between scrapes, so the metrics cost nothing while nobody reads them.
 */
public final class SeriesMeters {

    private static final long MAX_AGE_NANOS = Duration.ofSeconds(1).toNanos();

    private final MeterRegistry registry;
    private final Supplier<Map<Line, Double>> lines;
    private final Map<Line, Meter> meters = new HashMap<>();
    private volatile Map<Line, Double> values = Map.of();
    private long refreshedAtNanos;

    public SeriesMeters(MeterRegistry registry, Supplier<Map<Line, Double>> lines) {
        this.registry = registry;
        this.lines = lines;
        refreshedAtNanos = nanoTime() - MAX_AGE_NANOS;
    }

    /** Formats lines in the Prometheus text format, version 0.0.4. */
    public static String text(Map<Line, Double> lines) {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        new SeriesMeters(registry, () -> lines).refresh();
        return registry.scrape();
    }

    /** Call it before the meters are read. The limit bounds the cost of scrapes, which need no login. */
    public synchronized void refreshIfStale() {
        if (nanoTime() - refreshedAtNanos >= MAX_AGE_NANOS) {
            refresh();
        }
    }

    private long nanoTime() {
        return registry.config().clock().monotonicTime();
    }

    /** Registers meters for the current lines and removes all others. */
    public synchronized void refresh() {
        refreshedAtNanos = nanoTime();
        Map<Line, Double> now = lines.get();
        values = now;
        meters.entrySet().removeIf(meter -> {
            boolean gone = !now.containsKey(meter.getKey());
            if (gone) {
                registry.remove(meter.getValue());
            }
            return gone;
        });
        now.keySet().forEach(line -> meters.computeIfAbsent(line, this::register));
    }

    private Meter register(Line line) {
        Series<?> series = line.series();
        return series.isCounter()
                ? FunctionCounter.builder(series.name(), this, meters -> meters.value(line))
                        .tags(line.tags())
                        .description(series.help())
                        .register(registry)
                : Gauge.builder(series.name(), this, meters -> meters.value(line))
                        .tags(line.tags())
                        .description(series.help())
                        .register(registry);
    }

    private double value(Line line) {
        return values.getOrDefault(line, Double.NaN);
    }
}
