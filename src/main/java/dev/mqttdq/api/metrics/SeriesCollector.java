package dev.mqttdq.api.metrics;

import dev.mqttdq.api.metrics.Series.Line;
import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Statistic;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Gives the lines of {@link Series} to the Prometheus registry. They are not registered as meters, because a meter
 * takes over 1 KB of heap, and 200 bridges have 18,000 lines. A scrape gets all values from one snapshot that is at
 * most a second old. No snapshot is taken between scrapes, so the metrics cost nothing while nobody reads them.
 */
public final class SeriesCollector implements MultiCollector {

    /** Bounds the cost of scrapes, which need no login. */
    private static final long MAX_AGE_NANOS = Duration.ofSeconds(1).toNanos();

    private final Supplier<Map<Line, Double>> lines;
    private final LongSupplier nanoTime;
    private MetricSnapshots latest = MetricSnapshots.of();
    private long refreshedAtNanos;

    public SeriesCollector(Supplier<Map<Line, Double>> lines, LongSupplier nanoTime) {
        this.lines = lines;
        this.nanoTime = nanoTime;
        refreshedAtNanos = nanoTime.getAsLong() - MAX_AGE_NANOS;
    }

    /** Formats lines in the Prometheus text format, version 0.0.4. */
    public static String text(Map<Line, Double> lines) {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        registry.getPrometheusRegistry().register(new SeriesCollector(() -> lines, System::nanoTime));
        return registry.scrape();
    }

    @Override
    public synchronized MetricSnapshots collect() {
        if (nanoTime.getAsLong() - refreshedAtNanos >= MAX_AGE_NANOS) {
            refresh();
        }
        return latest;
    }

    /** Takes a new snapshot, whatever the age of the last one. */
    public synchronized void refresh() {
        refreshedAtNanos = nanoTime.getAsLong();
        latest = new MetricSnapshots(lines.get().entrySet().stream()
                .collect(Collectors.groupingBy(line -> line.getKey().series().name()))
                .values()
                .stream()
                .map(SeriesCollector::snapshot)
                .toList());
    }

    private static MetricSnapshot snapshot(List<Map.Entry<Line, Double>> ofOneSeries) {
        Series<?> series = ofOneSeries.get(0).getKey().series();
        // The text format appends "_total" to the name of a counter.
        MetricMetadata metadata = new MetricMetadata(series.name().replaceFirst("_total$", ""), series.help());
        return series.isCounter()
                ? new CounterSnapshot(
                        metadata,
                        ofOneSeries.stream()
                                .map(line ->
                                        new CounterDataPointSnapshot(line.getValue(), labels(line.getKey()), null, 0))
                                .toList())
                : new GaugeSnapshot(
                        metadata,
                        ofOneSeries.stream()
                                .map(line -> new GaugeDataPointSnapshot(line.getValue(), labels(line.getKey()), null))
                                .toList());
    }

    private static Labels labels(Line line) {
        return Labels.of(
                line.tags().stream().map(Tag::getKey).toList(),
                line.tags().stream().map(Tag::getValue).toList());
    }

    /** Returns a new registry with the present values of the series that have this name prefix. */
    public MeterRegistry meters(String prefix) {
        MeterRegistry registry = new SimpleMeterRegistry();
        lines.get().forEach((line, value) -> {
            Series<?> series = line.series();
            if (series.name().startsWith(prefix)) {
                Measurement measurement =
                        new Measurement(() -> value, series.isCounter() ? Statistic.COUNT : Statistic.VALUE);
                Meter.builder(series.name(), Meter.Type.OTHER, List.of(measurement))
                        .tags(line.tags())
                        .description(series.help())
                        .register(registry);
            }
        });
        return registry;
    }
}
