package dev.mqttdq.api;

import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.reload.ConfigurationService;
import java.util.List;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Supplies the state of the configuration. Thread-safe and non-blocking. */
@FunctionalInterface
public interface ConfigurationStates {

    /** The active configuration and its origin. */
    ConfigurationState current();

    /** The runtime warnings that change the overall status from {@code ok} to {@code degraded}. */
    default List<String> problems() {
        return List.of();
    }

    @Configuration(proxyBeanMethods = false)
    class InForce {

        @Bean
        ConfigurationStates configurationStates(ConfigurationService service, List<RuntimeWarnings> sources) {
            return new ConfigurationStates() {
                @Override
                public ConfigurationState current() {
                    return service.state()
                            .withWarnings(sources.stream()
                                    .flatMap(source -> source.warnings().stream())
                                    .toList());
                }

                @Override
                public List<String> problems() {
                    return sources.stream()
                            .filter(RuntimeWarnings::degradesStatus)
                            .flatMap(source -> source.warnings().stream())
                            .toList();
                }
            };
        }
    }
}
