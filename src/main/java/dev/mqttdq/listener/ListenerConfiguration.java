package dev.mqttdq.listener;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.LongSupplier;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;

/** Wires the listener. */
@org.springframework.context.annotation.Configuration(proxyBeanMethods = false)
class ListenerConfiguration {

    @Bean
    QueueListener queueListener(
            QueueSubscriptions subscriptions,
            MessageQueues queues,
            ConfigurationService configurations,
            SslBundles bundles,
            MeterRegistry meters,
            LongSupplier nanoTime,
            Network network) {
        QueueListener listener = new QueueListener(
                subscriptions,
                () -> configurations.current().queues().listener(),
                queues::isOn,
                new QueueListener.Environment(
                        bundles, meters, nanoTime, network, () -> session(configurations.current()), Limits.DEFAULT));
        configurations.addListener((before, after, diff) -> listener.refresh());
        queues.whenChanged(listener::refresh);
        return listener;
    }

    /** The connection settings for forwarding what consumers publish. The connection receives no messages. */
    private static ConnectionSettings session(Configuration configuration) {
        BrokerSettings local = configuration.local();
        return ConnectionSettings.ofPublisher(
                local,
                local.protoVer(),
                local.clientidPrefix() + "queue-listener-" + configuration.nodeName(),
                local.keepalive());
    }
}
