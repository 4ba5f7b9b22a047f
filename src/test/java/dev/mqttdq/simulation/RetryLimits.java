package dev.mqttdq.simulation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** The lowest retry limits that each bridge or queue has had in a run. A reload may take effect much later. */
final class RetryLimits {
    private final Map<String, Integer> attempts = new HashMap<>();
    private final Map<String, Long> hangUpNanos = new HashMap<>();

    void configured(Configuration configuration) {
        for (BridgeSettings bridge : configuration.bridges().values()) {
            String route = Objects.requireNonNullElse(bridge.renamedFrom(), bridge.name());
            limitAttempts(route, bridge.maxPublishRetries());
            if (!bridge.hangUpTimeout().isZero()) {
                hangUpNanos.merge(route, bridge.hangUpTimeout().toNanos(), Math::min);
            }
        }
        configuration
                .queues()
                .declared()
                .values()
                .forEach(queue -> limitAttempts(Scenario.QUEUE, queue.maxDeliveries()));
    }

    private void limitAttempts(String route, int limit) {
        if (limit >= 0) {
            attempts.merge(route, limit, Math::min);
        }
    }

    /** @param route or a receiver */
    boolean areExceeded(String route, Message message, long nowNanos) {
        return message.attempts >= attempts.getOrDefault(route, Integer.MAX_VALUE)
                || (message.hungUp
                        && nowNanos - message.firstSentAt >= hangUpNanos.getOrDefault(route, Long.MAX_VALUE));
    }
}
