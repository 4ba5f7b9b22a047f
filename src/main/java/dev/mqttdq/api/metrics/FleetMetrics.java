package dev.mqttdq.api.metrics;

import dev.mqttdq.fleet.Fleet;
import dev.mqttdq.fleet.FleetView;
import dev.mqttdq.fleet.Report;
import dev.mqttdq.fleet.Site;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleBiFunction;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.stereotype.Component;

/**
 * The metrics of the monitored sites, with the names and labels of {@code grafana/sites.sh}. They are computed for each
 * scrape, because a registered meter for each of many thousand series would take more memory than the sites.
 */
@Component
public final class FleetMetrics implements MultiCollector {

    private static final String COUNTER = "_total";

    private record Metric(String name, String help, Function<FleetView, Stream<Sample>> samples) {}

    private record Sample(Labels labels, double value) {}

    private static final List<Metric> ALL = List.of(
            new Metric(
                    "mqtt_dq_fleet_connected",
                    "1 while this instance receives the sites' status messages",
                    fleet -> Stream.of(new Sample(Labels.EMPTY, flag(fleet.problem() == null)))),
            new Metric(
                    "mqtt_dq_fleet_skipped_total",
                    "Status messages that could not be used",
                    fleet -> fleet.skipped().entrySet().stream()
                            .map(count -> new Sample(
                                    Labels.of("reason", count.getKey().label()), count.getValue()))),
            ofSites("up", "1 while the site is online", (fleet, site) -> flag(site.online())),
            ofSites(
                    "stale",
                    "1 while the site is marked online without a recent report",
                    (fleet, site) -> flag(fleet.status(site) == Site.Status.STALE)),
            ofSites(
                    "degraded",
                    "1 while the site reports a problem or dead letters, or shares its name",
                    (fleet, site) -> flag(fleet.status(site) == Site.Status.DEGRADED)),
            ofSites(
                    "told_timestamp_seconds",
                    "Unix time of the site's last report",
                    (fleet, site) -> site.lastContact() == null
                            ? Double.NaN
                            : site.lastContact().getEpochSecond()),
            ofSites(
                    "problem",
                    "1 while the site has a problem apart from its bridges, such as a rejected configuration",
                    (fleet, site) -> flag(site.problem() != null || site.nameShared())),
            ofSites(
                    "free_bytes",
                    "Free space on the site's fullest volume",
                    (fleet, site) -> Optional.ofNullable(site.instance().freeBytes())
                            .map(Long::doubleValue)
                            .orElse(Double.NaN)),
            ofSites(
                    "link_month_bytes",
                    "Bytes that the links to the site's remotes have carried in this UTC month",
                    (fleet, site) -> Optional.ofNullable(site.instance().linkBytes())
                            .map(Long::doubleValue)
                            .orElse(Double.NaN)),
            ofBridges("bridge_ok", "1 if the bridge is ok or disabled", bridge -> flag(bridge.healthy())),
            ofBridges("waiting", "Messages in the backlog", Report.Bridge::waiting),
            ofBridges("disk_bytes", "Bytes of the bridge's files", Report.Bridge::diskBytes),
            ofBridges("oldest_age_seconds", "Age of the oldest message", bridge -> bridge.oldestAgeMs() / 1000.0),
            ofBridges("publish_total", "Messages delivered", Report.Bridge::publish),
            ofBridges("drop_total", "Messages dropped or dead-lettered", Report.Bridge::drop),
            ofBridges("dead_letters", "Dead letters stored", Report.Bridge::deadLetters));

    private final Fleet fleet;

    FleetMetrics(Fleet fleet, ObjectProvider<PrometheusRegistry> registry) {
        this.fleet = fleet;
        registry.ifAvailable(present -> present.register(this));
    }

    public static List<String> names() {
        return ALL.stream().map(Metric::name).toList();
    }

    /** Defines a metric with one sample per site. A site whose value is NaN gets no sample. */
    private static Metric ofSites(String suffix, String help, ToDoubleBiFunction<FleetView, Site> value) {
        return new Metric(
                "mqtt_dq_site_" + suffix,
                help,
                fleet -> fleet.sites().stream()
                        .map(site -> new Sample(Labels.of("node", site.name()), value.applyAsDouble(fleet, site)))
                        .filter(sample -> !Double.isNaN(sample.value())));
    }

    private static Metric ofBridges(String suffix, String help, ToDoubleFunction<Report.Bridge> value) {
        return new Metric(
                "mqtt_dq_site_" + suffix,
                help + ", as last reported",
                fleet -> fleet.sites().stream()
                        .flatMap(site -> site.bridges().stream()
                                .map(bridge -> new Sample(
                                        Labels.of("bridge", bridge.name(), "node", site.name()),
                                        value.applyAsDouble(bridge)))));
    }

    private static double flag(boolean set) {
        return set ? 1 : 0;
    }

    @Override
    public MetricSnapshots collect() {
        return new MetricSnapshots(fleet.view().stream()
                .flatMap(view -> ALL.stream().map(metric -> snapshot(metric, view)))
                .toList());
    }

    private static MetricSnapshot snapshot(Metric metric, FleetView view) {
        String name = metric.name();
        if (name.endsWith(COUNTER)) {
            CounterSnapshot.Builder counter = CounterSnapshot.builder()
                    .name(name.substring(0, name.length() - COUNTER.length()))
                    .help(metric.help());
            metric.samples()
                    .apply(view)
                    .forEach(sample -> counter.dataPoint(CounterDataPointSnapshot.builder()
                            .labels(sample.labels())
                            .value(sample.value())
                            .build()));
            return counter.build();
        }
        GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(metric.help());
        metric.samples()
                .apply(view)
                .forEach(sample -> gauge.dataPoint(GaugeDataPointSnapshot.builder()
                        .labels(sample.labels())
                        .value(sample.value())
                        .build()));
        return gauge.build();
    }
}
