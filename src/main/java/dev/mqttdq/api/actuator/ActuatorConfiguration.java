package dev.mqttdq.api.actuator;

import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.metrics.Series;
import dev.mqttdq.api.metrics.SeriesCollector;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.bridge.status.BufferSnapshot.Status;
import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.listener.MqttListener;
import dev.mqttdq.mqtt.transport.NativeCrypto;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.response.queue.QueueStats;
import dev.mqttdq.version.BuildInfo;
import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.info.InfoContributor;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.micrometer.metrics.actuate.endpoint.MetricsEndpoint;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.support.management.micrometer.MicrometerMetricsCaptor;
import org.springframework.scheduling.annotation.EnableScheduling;

/**
 * Adds this instance's health indicators, info and metrics to Spring Boot's actuator. Every indicator except
 * {@code started} is always up: the queues exist to ride out problems with a remote, the disk, a port or a
 * configuration, and a restart would fix none of them.
 */
@EnableScheduling
@Configuration(proxyBeanMethods = false)
public class ActuatorConfiguration {

    private static final int WARN_PERCENT = 50;

    /**
     * Makes Actuator mask every property value, including those of the raw configuration inputs. The only exception is
     * the active configuration, whose secrets are masked already.
     */
    @Bean
    SanitizingFunction onlyTheActiveConfiguration(ObjectProvider<MqttDqProperties> properties) {
        return data -> {
            MqttDqProperties active = properties.getIfAvailable();
            return active != null && active.shows(data.getKey(), data.getValue()) ? data : data.withSanitizedValue();
        };
    }

    @Bean
    public static HealthIndicator bridgesHealthIndicator(LocalNode node) {
        return () -> {
            Map<String, Object> details = new LinkedHashMap<>();
            List<String> warnings = new ArrayList<>();
            for (BridgeSnapshot bridge : node.current().bridges()) {
                details.put(bridge.name(), details(bridge));
                bridge.buffers().forEach(row -> {
                    String partition =
                            String.format(Locale.ROOT, "Partition %d of bridge %s", row.index(), bridge.name());
                    warn(partition, "queue.max_total_bytes", row.diskBytes(), row.limitBytes(), warnings);
                });
            }
            return up(details, warnings);
        };
    }

    private static Map<String, Object> details(BridgeSnapshot bridge) {
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("status", bridge.status().label());
        if (bridge.statusReason() != null) {
            details.put("status_reason", bridge.statusReason());
        }
        details.put("buffered", bridge.buffered());
        return details;
    }

    @Bean
    public static HealthIndicator queuesHealthIndicator(MessageQueues queues) {
        return () -> {
            Map<String, Object> details = new LinkedHashMap<>();
            List<String> warnings = new ArrayList<>(queues.problems());
            for (QueueView view : queues.queues()) {
                String queue = "Queue " + view.definition().name();
                QueueStats stats = view.stats();
                MessageQueueSettings settings = view.definition().settings();
                details.put(settings.name(), details(stats));
                warn(queue, "limits.max_message_count", stats.messages(), settings.maxMessages(), warnings);
                warn(queue, "limits.max_message_bytes", stats.bytes(), settings.maxMessageBytes(), warnings);
            }
            return up(details, warnings);
        };
    }

    private static Map<String, Object> details(QueueStats stats) {
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("messages", stats.messages());
        details.put("local_connected", stats.localConnected());
        if (stats.problem() != null) {
            details.put("problem", stats.problem());
        }
        return details;
    }

    private static void warn(String what, String limit, long used, long allowed, List<String> warnings) {
        long percent = allowed == 0 ? 0 : (long) (used * 100.0 / allowed);
        if (percent >= WARN_PERCENT) {
            warnings.add(String.format(Locale.ROOT, "%s holds %d %% of %s", what, percent, limit));
        }
    }

    private static Health up(Map<String, Object> details, List<String> warnings) {
        if (!warnings.isEmpty()) {
            details.put("warnings", warnings);
        }
        return Health.up().withDetails(details).build();
    }

    /** Whether consumers can connect. */
    @Bean
    public static HealthIndicator queueListenerHealthIndicator(MqttListener listener) {
        return () -> {
            Health.Builder health = Health.up();
            listener.port().ifPresent(port -> health.withDetail("port", port));
            listener.problem().ifPresent(problem -> health.withDetail("problem", problem));
            return health.build();
        };
    }

    /** Reports whether the sources hold a rejected configuration, in which case the last good one stays active. */
    @Bean
    public static HealthIndicator configHealthIndicator(ConfigurationStates states) {
        return () -> {
            ConfigurationState state = states.current();
            Map<String, Object> details = new LinkedHashMap<>();
            details.put("config", state.isRejected() ? "rejected" : "applied");
            details.put("generation", state.generation());
            if (!state.lastReload().problems().isEmpty()) {
                details.put("problems", PluginApi.problems(state.lastReload()));
            }
            return up(details, state.warnings());
        };
    }

    /**
     * Out of service until every enabled bridge and message queue has tried once to open its store and its local
     * connection, the listener has tried to bind its port, and the engine is available. Stays up afterwards:
     * rebuilds and later failures do not affect readiness.
     */
    @Bean
    public static HealthIndicator startedHealthIndicator(LocalNode node, MessageQueues queues, MqttListener listener) {
        AtomicBoolean started = new AtomicBoolean();
        return () -> {
            if (!started.get()) {
                started.set(node.view().bridges().stream().allMatch(ActuatorConfiguration::hasBegun)
                        && haveBegun(queues)
                        && listener.hasBegun()
                        && node.isEngineAvailable());
            }
            return (started.get() ? Health.up() : Health.outOfService()).build();
        };
    }

    private static boolean hasBegun(BridgeSnapshot bridge) {
        boolean localTried =
                bridge.local() != Local.DISCONNECTED && bridge.local() != Local.OPENING || bridge.problem() != null;
        return !bridge.enabled()
                || localTried
                        && bridge.buffers().stream()
                                .allMatch(buffer -> buffer.status() == Status.RUNNING || buffer.problem() != null);
    }

    private static boolean haveBegun(MessageQueues queues) {
        return !queues.isEnabled()
                || !queues.areOpening()
                        && queues.queues().stream()
                                .map(QueueView::stats)
                                .allMatch(queue -> queue.localConnected() || queue.problem() != null);
    }

    @Bean
    static InfoContributor configInfoContributor(ConfigurationStates states) {
        return info -> {
            ConfigurationState state = states.current();
            String since = state.since().toString();
            info.withDetail(
                    "config", Map.of("generation", state.generation(), "source", state.source(), "since", since));
        };
    }

    @Bean
    static InfoContributor cryptoInfoContributor() {
        return info -> {
            NativeCrypto.State state = NativeCrypto.OF_PROCESS.state();
            info.withDetail(
                    "crypto",
                    state.reason() == null
                            ? Map.of("provider", state.provider())
                            : Map.of("provider", state.provider(), "reason", state.reason()));
        };
    }

    /** Micrometer turns the suffix ".info" into "_info"; it would strip a literal "_info". */
    @Bean
    static MeterBinder buildInfoMeter() {
        return registry -> Gauge.builder("mqtt_dq_build.info", () -> 1)
                .description("Version and commit of this instance")
                .tags("version", BuildInfo.CURRENT.version(), "commit", BuildInfo.CURRENT.commit())
                .register(registry);
    }

    /**
     * Spring Integration's own timers would add a series for each partition and each rebuild. A meter filter would hide
     * them, but each message would still look them up.
     */
    @Bean
    static BeanDefinitionRegistryPostProcessor withoutIntegrationMeters() {
        return beans -> beans.removeBeanDefinition(MicrometerMetricsCaptor.MICROMETER_CAPTOR_NAME);
    }

    /** Serves {@code /actuator/metrics}, which knows only meters. */
    @Bean
    static MetricsEndpoint metricsEndpoint(MeterRegistry registry, SeriesCollector series) {
        return new MetricsEndpoint(registry) {
            @Override
            @ReadOperation
            public MetricNamesDescriptor listNames() {
                return withSeries("").listNames();
            }

            @Override
            @ReadOperation
            public @Nullable MetricDescriptor metric(@Selector String requiredMetricName, @Nullable List<String> tag) {
                return withSeries(requiredMetricName).metric(requiredMetricName, tag);
            }

            private MetricsEndpoint withSeries(String prefix) {
                return new MetricsEndpoint(
                        new CompositeMeterRegistry(Clock.SYSTEM, List.of(registry, series.meters(prefix))));
            }
        };
    }

    @Bean
    static SeriesCollector seriesCollector(
            ObjectProvider<PrometheusRegistry> prometheus,
            LocalNode node,
            ConfigurationStates states,
            MessageQueues queues) {
        SeriesCollector collector = new SeriesCollector(
                () -> Series.lines(new Series.Now(node.current(), states.current(), queues.queues()), ""),
                System::nanoTime);
        prometheus.ifAvailable(registry -> registry.register(collector));
        return collector;
    }
}
