package dev.mqttdq.api;

import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.reload.ConfigurationService;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Where the state of the configuration comes from. Any thread may ask; nothing here waits. */
@FunctionalInterface
public interface ConfigurationStates {

    /** The configuration in force and how it came about. */
    ConfigurationState current();

    @Configuration(proxyBeanMethods = false)
    class InForce {

        @Bean
        ConfigurationStates configurationStates(ConfigurationService service) {
            return service::state;
        }
    }
}
