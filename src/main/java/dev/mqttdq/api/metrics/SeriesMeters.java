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
 * Lines of {@link Series} as meters of a registry. They come and go as bridges and queues do: what is removed leaves nothing
 * behind. All values are of one moment, so that those of one scrape fit together, and at most a second old.
 */
public final class SeriesMeters {

    private final MeterRegistry registry;
    private final Supplier<Map<Line, Double>> lines;
    private final Map<Line, Meter> meters = new HashMap<>();
    private volatile Map<Line, Double> values = Map.of();

    public SeriesMeters(MeterRegistry registry, Supplier<Map<Line, Double>> lines) {
        this.registry = registry;
        this.lines = lines;
    }

    /** These lines as Prometheus text, version 0.0.4. */
    public static String text(Map<Line, Double> lines) {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        new SeriesMeters(registry, () -> lines).refresh();
        return registry.scrape();
    }

    /** Has meters for the lines of now, and for no others. */
    @Scheduled(fixedDelay = 1_000)
    public synchronized void refresh() {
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
