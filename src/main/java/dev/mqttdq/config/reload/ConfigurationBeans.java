package dev.mqttdq.config.reload;

import dev.mqttdq.config.source.ConfigMapVersions;
import dev.mqttdq.config.source.KubernetesWatch;
import dev.mqttdq.config.source.SecretFiles;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.time.Clock;
import java.util.concurrent.Executors;
import org.springframework.boot.autoconfigure.condition.ConditionalOnCloudPlatform;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;

/** Makes this package's objects from the running service's environment. */
@Configuration(proxyBeanMethods = false)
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

    @Bean
    @ConditionalOnCloudPlatform(CloudPlatform.KUBERNETES)
    KubernetesEvents kubernetesEvents(ConfigurationService configurations) {
        return new KubernetesEvents(configurations.current().nodeName(), Clock.systemUTC());
    }

    @Bean
    @ConditionalOnCloudPlatform(CloudPlatform.KUBERNETES)
    @ConditionalOnProperty({ConfigMapVersions.NAME, "mqtt-dq.config-file"})
    ConfigMapWatch configMapWatch(
            KubernetesClient client,
            ConfigurationLoader loader,
            ConfigurationService configurations,
            KubernetesEvents events,
            ConfigurableApplicationContext context) {
        String name = context.getEnvironment().getRequiredProperty(ConfigMapVersions.NAME);
        return new ConfigMapWatch(client, name, loader.versions().orElseThrow(), configurations, events, context);
    }

    @Bean
    @ConditionalOnCloudPlatform(CloudPlatform.KUBERNETES)
    @ConditionalOnProperty(
            prefix = "spring.cloud.kubernetes",
            name = {"enabled", "config.enabled"},
            matchIfMissing = true)
    KubernetesWatch kubernetesWatch(
            KubernetesClient client, ConfigurableEnvironment environment, ContextRefresher refresher) {
        String application = environment.getRequiredProperty("spring.application.name");
        String configMap = environment.getProperty("spring.cloud.kubernetes.config.name", application);
        return new KubernetesWatch(client, configMap, environment, refresher);
    }
}
