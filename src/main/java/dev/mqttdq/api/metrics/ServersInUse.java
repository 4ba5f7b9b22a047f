package dev.mqttdq.api.metrics;

import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.mqtt.client.Network;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Reports which server is in use for each broker that has fallback servers. It does so as a metric, and also as a
 * warning while that server is a fallback.
 */
@Component
public final class ServersInUse implements RuntimeWarnings {

    public static final String METRIC = "mqtt_dq_server_in_use";

    private final MqttDqProperties properties;
    private final Network network;
    private final MultiGauge gauge;

    ServersInUse(MqttDqProperties properties, Network network, MeterRegistry registry) {
        this.properties = properties;
        this.network = network;
        gauge = MultiGauge.builder(METRIC)
                .description("1 for the current server of a broker, 0 for its others")
                .register(registry);
    }

    @Override
    public List<String> warnings() {
        return network.fallbackNotices(properties.current().brokers());
    }

    @Scheduled(fixedDelay = 2_000)
    void refresh() {
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        for (BrokerSettings broker : properties.current().brokers()) {
            if (broker.servers().size() > 1) {
                broker.servers().forEach(server -> rows.add(row(broker, server)));
            }
        }
        gauge.register(rows, true);
    }

    private MultiGauge.Row<?> row(BrokerSettings broker, ServerAddress server) {
        String role = server.equals(broker.broker()) ? "primary" : "fallback";
        return MultiGauge.Row.of(
                Tags.of("section", broker.key(), "server", server.toString(), "role", role),
                server.equals(network.currentServer(broker)) ? 1 : 0);
    }
}
