package dev.mqttdq.cluster.kubernetes;

import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.PeerClient;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.config.reload.KubernetesEvents;
import dev.mqttdq.config.source.ServiceProperties;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.lifecycle.ScaleDown;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.function.LongSupplier;
import org.springframework.boot.autoconfigure.condition.ConditionalOnCloudPlatform;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Coordinates scaling between the pods of a StatefulSet that share one configuration. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnCloudPlatform(CloudPlatform.KUBERNETES)
@ConditionalOnProperty("mqtt-dq.kubernetes.stateful-set")
@ConditionalOnProperty(name = "mqtt-dq.engine.type", havingValue = "disk", matchIfMissing = true)
class StatefulSetConfiguration {

    @Bean
    Replica.Context replicaContext(
            Environment environment,
            LocalNode node,
            ConfigurationService configurations,
            List<LifecycleManager<?>> managers,
            PeerClient client,
            KubernetesEvents events,
            LongSupplier nanoTime) {
        StatefulSetPod pod = new StatefulSetPod(environment.getProperty("HOSTNAME", node.name()));
        return new Replica.Context(pod, node, configurations, managers, client, events, nanoTime);
    }

    @Bean
    ShutdownDrain shutdownDrain(
            Membership membership, ScaleDown scaleDown, ServiceProperties properties, LongSupplier nanoTime) {

        return new ShutdownDrain(membership, scaleDown, properties.kubernetes().drainTimeout(), nanoTime);
    }

    @Bean
    Replica replica(
            Replica.Context context, ScaleDown scaleDown, ShutdownDrain drain, Flows flows, MeterRegistry meters) {
        // Prometheus cannot scrape a Pending pod, so the other pods export the expected number of replicas, from which
        // an alert can tell that one is missing.
        Gauge.builder(
                        "mqtt_dq_cluster_configured_replicas",
                        () -> Math.max(1, context.cluster().peers().size()))
                .description("Replicas that the configuration lists")
                .register(meters);
        if (!context.pod().isFirst()) {
            return new AdditionalReplica(context, scaleDown, drain, flows.listenerSources());
        }
        FirstReplica first = new FirstReplica(context);
        Gauge.builder("mqtt_dq_cluster_undrained_replicas", first::undrainedCount)
                .description("Removed replicas that may still hold messages or broker sessions")
                .register(meters);
        return first;
    }

    /** Replaces Spring Boot's indicator of this name, so that no Service routes to a pod in standby. */
    @Bean
    HealthIndicator readinessStateHealthIndicator(ApplicationAvailability availability, Replica replica) {
        return () -> availability.getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC && replica.isReady()
                ? Health.up().build()
                : Health.outOfService().build();
    }
}
