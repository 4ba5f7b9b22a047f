package dev.mqttdq.traffic;

import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.settings.BridgeSettings;
import java.time.InstantSource;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.springframework.context.annotation.Bean;

/** Wires the traffic monitor. */
@org.springframework.context.annotation.Configuration(proxyBeanMethods = false)
class TrafficConfiguration {

    @Bean
    TrafficMonitor trafficMonitor(BridgeOperations bridges, ActiveConfiguration configurations, LongSupplier nanoTime) {
        TrafficMonitor monitor = new TrafficMonitor(
                bridges::tap, () -> alwaysCounted(configurations.current()), nanoTime, InstantSource.system());
        // Attach the counters now, before the bridges start, so that their first messages are counted.
        monitor.refresh();

        return monitor;
    }

    private static Set<String> alwaysCounted(Configuration configuration) {
        return configuration.traffic().countTopics()
                ? configuration.bridges().values().stream()
                        .filter(BridgeSettings::enable)
                        .map(BridgeSettings::name)
                        .collect(Collectors.toSet())
                : Set.of();
    }
}
