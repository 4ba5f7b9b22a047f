package dev.mqttdq.config.reload;

import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.source.ConfigMapVersions;
import dev.mqttdq.config.source.SecretFiles;
import dev.mqttdq.config.source.ServiceProperties;
import dev.mqttdq.startup.Phases;
import dev.mqttdq.startup.StartStep;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnCloudPlatform;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;

/** Creates this package's beans from the running service's environment. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(ServiceProperties.class)
public class ConfigurationBeans {

    @Bean
    ConfigurationLoader configurationLoader(ConfigurableEnvironment environment) {
        return ConfigurationLoader.ofService(environment, SecretFiles.ofProcess());
    }

    @Bean
    ConfigurationService configurationService(ConfigurationLoader loader) {
        return new ConfigurationService(
                loader,
                Executors.newSingleThreadScheduledExecutor(task -> new Thread(task, "configuration")),
                Clock.systemUTC());
    }

    /**
     * Saves the configuration before any bridge connects, but not in a run that only records a class data sharing (CDS)
     * archive.
     */
    @Bean
    StartStep configurationSaving(ConfigurationService configurations) {
        return new StartStep(Phases.SITE, configurations::startSaving);
    }

    @Bean
    StartStep configurationPolling(ConfigurationService configurations) {
        return new StartStep(Phases.BACKGROUND, configurations::startPolling);
    }

    @Bean
    MqttDqProperties mqttDqProperties(ConfigurationService configurations) {
        return configurations.properties();
    }

    @Bean
    MeterBinder unsetVariablesMeter(ConfigurationService configurations) {
        return registry -> Gauge.builder(
                        "mqtt_dq_config_unset_variables",
                        () -> configurations.unsetVariables().size())
                .description("Variables that the active configuration uses and that are not set")
                .register(registry);
    }

    @Bean
    MeterBinder unappliedSettingsMeter(ObjectProvider<RuntimeWarnings> sources) {
        return registry -> Gauge.builder(
                        "mqtt_dq_config_incomplete",
                        () -> unappliedSettings(sources).isEmpty() ? 0 : 1)
                .description("1 while a part of the active configuration has no effect")
                .register(registry);
    }

    /**
     * Collects the settings that have no effect. The beans are looked up at each call, because some of them depend on
     * the meter registry.
     */
    private static List<String> unappliedSettings(ObjectProvider<RuntimeWarnings> sources) {
        return sources.stream()
                .flatMap(source -> source.unappliedSettings().stream())
                .toList();
    }

    /** Keeps Spring's binder away from {@link MqttDqProperties}. */
    @Bean
    static ConfigurationPropertiesBindHandlerAdvisor skipMqttDqProperties() {
        return parent -> new AbstractBindHandler(parent) {
            @Override
            public <T> @Nullable Bindable<T> onStart(
                    ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
                return target.getType().resolve() == MqttDqProperties.class
                        ? null
                        : super.onStart(name, target, context);
            }
        };
    }

    @Bean
    @ConditionalOnCloudPlatform(CloudPlatform.KUBERNETES)
    KubernetesEvents kubernetesEvents(ConfigurationService configurations) {
        return new KubernetesEvents(configurations.current().nodeName(), Clock.systemUTC());
    }

    @Bean
    @ConditionalOnCloudPlatform(CloudPlatform.KUBERNETES)
    RuntimeWarnings unreadSources(ServiceProperties properties, ConfigurationLoader loader) {
        return new UnreadSources(loader.configMaps(), properties.kubernetes().configMap());
    }

    /** Watches the ConfigMap that is mounted. With the chart, Spring Cloud Kubernetes reads the same one. */
    @Bean
    @ConditionalOnCloudPlatform(CloudPlatform.KUBERNETES)
    @ConditionalOnProperty({ConfigMapVersions.NAME, "mqtt-dq.config-file"})
    ConfigMapWatch mountedConfigMapWatch(
            ServiceProperties properties,
            KubernetesClient client,
            ConfigurationLoader loader,
            ConfigurationService configurations,
            KubernetesEvents events,
            ObjectProvider<RuntimeWarnings> sources,
            ObjectProvider<ContextRefresher> refresher,
            ConfigurableEnvironment environment) {
        String name = Objects.requireNonNull(properties.kubernetes().configMap());
        return new ConfigMapWatch(
                client,
                name,
                loader.versions().orElseThrow(),
                name.equals(springConfigMap(environment)) ? refresher.getObject() : null,
                loader.configMaps(),
                configurations,
                events,
                () -> unappliedSettings(sources));
    }

    /** Watches the ConfigMap of Spring Cloud Kubernetes, unless it is the mounted one. */
    @Bean
    @ConditionalOnCloudPlatform(CloudPlatform.KUBERNETES)
    @Nullable
    ConfigMapWatch springConfigMapWatch(
            ServiceProperties properties,
            ObjectProvider<KubernetesClient> client,
            ConfigurationLoader loader,
            ConfigurationService configurations,
            KubernetesEvents events,
            ObjectProvider<ContextRefresher> refresher,
            ConfigurableEnvironment environment) {
        String name = springConfigMap(environment);
        if (name == null
                || (loader.versions().isPresent()
                        && name.equals(properties.kubernetes().configMap()))) {
            return null;
        }
        return new ConfigMapWatch(
                client.getObject(),
                name,
                null,
                refresher.getObject(),
                loader.configMaps(),
                configurations,
                events,
                List::of);
    }

    /** Null if Spring Cloud Kubernetes reads no ConfigMap. */
    private static @Nullable String springConfigMap(ConfigurableEnvironment environment) {
        String prefix = "spring.cloud.kubernetes.";
        boolean isEnabled = environment.getProperty(prefix + "enabled", Boolean.class, true)
                && environment.getProperty(prefix + "config.enabled", Boolean.class, true);
        return isEnabled
                ? environment.getProperty(
                        prefix + "config.name", environment.getRequiredProperty("spring.application.name"))
                : null;
    }
}
