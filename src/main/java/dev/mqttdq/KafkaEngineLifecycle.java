package dev.mqttdq;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.startup.Phases;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.Ownership;
import dev.mqttdq.store.kafka.KafkaEngine;
import io.micrometer.core.instrument.MeterRegistry;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.function.LongSupplier;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.SmartApplicationListener;
import org.springframework.core.env.Environment;

/**
 * Lets the Kafka engine own <i>slots</i>, the sets of bridges and queues that the instances divide among themselves,
 * only while the whole service runs. The engine joins the other instances after every bean has started, and hands its
 * slots over before any bean stops.
 */
final class KafkaEngineLifecycle implements SmartApplicationListener {
    private final KafkaEngine engine;
    private final ConfigurableApplicationContext context;

    private KafkaEngineLifecycle(KafkaEngine engine, ConfigurableApplicationContext context) {
        this.engine = engine;
        this.context = context;
    }

    static Engine create(Configuration configuration, ConfigurableApplicationContext context, LongSupplier nanoTime) {
        EngineSettings settings = configuration.engine();
        KafkaEngine engine = new KafkaEngine(
                settings,
                new Ownership.Member(configuration.nodeName(), address(settings, context.getEnvironment())),
                context.getBean(SslBundles.class),
                nanoTime,
                context.getBean(MeterRegistry.class));
        context.addApplicationListener(new KafkaEngineLifecycle(engine, context));
        return engine;
    }

    private static ServerAddress address(EngineSettings settings, Environment environment) {
        String configured = settings.address();
        if (configured != null) {
            // Kubernetes provides an IPv6 pod address without brackets.
            int colon = configured.lastIndexOf(':');
            return new ServerAddress(
                    configured.substring(0, colon).replaceAll("[\\[\\]]", ""),
                    Integer.parseInt(configured.substring(colon + 1)));
        }
        try {
            return new ServerAddress(
                    InetAddress.getLocalHost().getHostName(),
                    environment.getRequiredProperty("server.port", Integer.class));
        } catch (UnknownHostException e) {
            throw new InvalidConfigurationException(List.of(new Problem(
                    "engine.address", null, "is required, because the host name does not resolve: " + e.getMessage())));
        }
    }

    @Override
    public boolean supportsEventType(Class<? extends ApplicationEvent> type) {
        return ApplicationContextEvent.class.isAssignableFrom(type);
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        if (event.getSource().equals(context) && event instanceof ContextRefreshedEvent) {
            engine.start();
        } else if (event.getSource().equals(context) && event instanceof ContextClosedEvent) {
            engine.leave();
        }
    }

    @Override
    public int getOrder() {
        return Phases.Shutdown.DRAIN;
    }
}
