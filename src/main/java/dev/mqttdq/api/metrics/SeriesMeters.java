package dev.mqttdq.api.metrics;

import dev.mqttdq.api.metrics.Series.Line;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * Registers the lines of {@link Series} as meters. Meters are added and removed with their bridges and queues, so none
 * becomes stale. A scrape gets all values from one snapshot that is at most a second old. Between scrapes, the refresh
 * interval grows with the number of lines, so that an idle service with many of them uses no more CPU.
 */
public final class SeriesMeters {

    private static final int LINES_PER_SECOND = 500;
    private static final int MAX_SKIPPED_SECONDS = 60;

    private final MeterRegistry registry;
    private final Supplier<Map<Line, Double>> lines;
    private final Map<Line, Meter> meters = new HashMap<>();
    private volatile Map<Line, Double> values = Map.of();
    private int skippedSeconds;

    public SeriesMeters(MeterRegistry registry, Supplier<Map<Line, Double>> lines) {
        this.registry = registry;
        this.lines = lines;
    }

    /** Formats lines in the Prometheus text format, version 0.0.4. */
    public static String text(Map<Line, Double> lines) {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        new SeriesMeters(registry, () -> lines).refresh();
        return registry.scrape();
    }

    @Scheduled(fixedDelay = 1_000)
    synchronized void tick() {
        if (++skippedSeconds > Math.min(MAX_SKIPPED_SECONDS, values.size() / LINES_PER_SECOND)) {
            refresh();
        }
    }

    /** Refreshes the values unless the last tick has done so. Call it before a scrape. */
    public synchronized void refreshIfStale() {
        if (skippedSeconds > 0) {
            refresh();
        }
    }

    /** Registers meters for the current lines and removes all others. */
    public synchronized void refresh() {
        skippedSeconds = 0;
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
