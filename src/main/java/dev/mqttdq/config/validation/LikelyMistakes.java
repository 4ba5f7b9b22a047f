package dev.mqttdq.config.validation;

import dev.mqttdq.config.BridgeSettings;
import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.SslSettings;
import dev.mqttdq.config.binding.Findings;

/** Warns of valid combinations of settings that rarely do what was intended. */
public final class LikelyMistakes {

    private LikelyMistakes() {}

    public static void warn(Configuration configuration, Findings findings) {
        for (BrokerSettings broker : configuration.brokers()) {
            SslSettings ssl = broker.ssl();
            if (!ssl.enable() && !ssl.equals(SslSettings.OFF)) {
                findings.warn(
                        broker.key()
                                + ".ssl.enable is false, so the other ssl settings are ignored and the connection is not encrypted");
            }
        }
        for (BridgeSettings bridge : configuration.bridges().values()) {
            if (bridge.bufferPoolSize() > 1
                    && bridge.filterTopic().all().stream()
                            .anyMatch(filter -> filter.value().contains("spBv1.0/"))) {
                findings.warn(
                        "bridges." + bridge.name()
                                + ".filter_topic selects Sparkplug messages, which need order across topics; set buffer_pool_size = 1 and pool_size = 1");
            }
        }
    }
}
