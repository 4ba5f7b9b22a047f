package dev.mqttdq.config.reload;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.source.ConfigMapSnapshot;
import dev.mqttdq.config.source.ConfigMapVersions;
import dev.mqttdq.config.source.SecretFiles;
import java.util.Map;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.cloud.kubernetes.commons.config.SourceDataEntriesProcessor;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.core.env.MapPropertySource;

/**
 * Adds the ConfigMap's {@code application.yaml} to the environment before logging and the web server read their
 * properties.
 */
public final class ConfigMapStartup implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        if (event.getEnvironment().containsProperty(ConfigMapVersions.NAME)) {
            // Spring Cloud Kubernetes would warn that it skips application.yaml, although the snapshot applies it.
            event.getEnvironment()
                    .getPropertySources()
                    .addLast(new MapPropertySource(
                            "configMapLogging",
                            Map.of("logging.level." + SourceDataEntriesProcessor.class.getName(), "error")));
            ConfigurationLoader loader = new ConfigurationLoader(event.getEnvironment(), SecretFiles.ofProcess());
            loader.versions().ifPresent(versions -> installValid(versions, loader));
        }
    }

    /**
     * Installs the newest version if it is valid, and else the fallback. {@link VersionTracker} later makes the same
     * choice, so that both use the same version.
     */
    private static void installValid(ConfigMapVersions versions, ConfigurationLoader loader) {
        ConfigMapSnapshot newest = versions.newest();
        ConfigMapSnapshot fallback = versions.fallback();
        if (isValid(newest, new ValidationReport(), loader)) {
            loader.install(newest);
        } else if (isValid(fallback, ConfigMapSource.reportForFallback(fallback, versions), loader)) {
            loader.install(fallback);
        }
    }

    private static boolean isValid(ConfigMapSnapshot snapshot, ValidationReport findings, ConfigurationLoader loader) {
        try {
            loader.load(snapshot, findings);
            return true;
        } catch (InvalidConfigurationException e) {
            // ConfigurationService reports the problems once logging is set up.
            return false;
        }
    }

    @Override
    public int getOrder() {
        return LoggingApplicationListener.DEFAULT_ORDER - 1;
    }
}
