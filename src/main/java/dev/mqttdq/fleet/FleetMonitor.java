package dev.mqttdq.fleet;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationChangedEvent;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.store.engine.Engine;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Runs a {@link FleetSubscriber} while {@code fleet.source} is set, and replaces it when its settings change. */
@Component
final class FleetMonitor implements Fleet, SmartLifecycle {

    private final ActiveConfiguration configurations;
    private final Engine engine;
    private final Network network;
    private final LongSupplier nanoTime;

    private volatile @Nullable FleetSubscriber subscriber;
    private boolean running;

    FleetMonitor(ActiveConfiguration configurations, Engine engine, Network network, LongSupplier nanoTime) {
        this.configurations = configurations;
        this.engine = engine;
        this.network = network;
        this.nanoTime = nanoTime;
    }

    @Override
    public Optional<FleetView> view() {
        return Optional.ofNullable(subscriber).map(FleetSubscriber::view);
    }

    @Override
    public CompletableFuture<Boolean> remove(String site) {
        FleetSubscriber active = subscriber;
        return active == null ? CompletableFuture.completedFuture(false) : active.remove(site);
    }

    @Override
    public synchronized void start() {
        running = true;
        replace(configurations.current());
    }

    @Override
    public synchronized void stop() {
        running = false;
        replace(configurations.current());
    }

    @Override
    public synchronized boolean isRunning() {
        return running;
    }

    @EventListener
    synchronized void configurationChanged(ConfigurationChangedEvent event) {
        Configuration before = event.before();
        Configuration after = event.after();
        if (!before.fleet().equals(after.fleet()) || !Objects.equals(source(before), source(after))) {
            replace(after);
        }
    }

    private void replace(Configuration configuration) {
        FleetSubscriber previous = subscriber;
        if (previous != null) {
            previous.stop();
        }
        BrokerSettings source = source(configuration);
        FleetSubscriber next = running && source != null
                ? new FleetSubscriber(configuration, source, engine, network, nanoTime)
                : null;
        subscriber = next;
        if (next != null) {
            next.start();
        }
    }

    private static @Nullable BrokerSettings source(Configuration configuration) {
        String name = configuration.fleet().source();
        return name == null ? null : configuration.broker(name);
    }
}
