package dev.mqttdq.bridge.retained;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.StoredProperties;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices when a bridge publishes to another of its destination's servers, which lacks the retained values of the time
 * in between. A fallback server is stored, so that a return to the primary during a restart is noticed too. Belongs to
 * the bridge's ingress loop.
 */
final class DestinationServer {

    private static final Logger log = LoggerFactory.getLogger(DestinationServer.class);
    private static final String DOCUMENT = "destination-servers.properties";
    private static final int VERSION = 1;

    private final String bridge;
    private final StoredProperties fallbacks;
    private @Nullable String last;

    DestinationServer(String bridge, Catalog catalog) {
        this.bridge = bridge;
        fallbacks = new StoredProperties(
                catalog,
                DOCUMENT,
                VERSION,
                reason -> log.warn("{}: cannot save the server in use: {}", bridge, reason));
        last = fallbacks.get(bridge);
    }

    /** Returns whether the server has changed since the last call. */
    boolean hasSwitchedTo(ServerAddress server, BrokerSettings destination) {
        String before = Objects.requireNonNullElse(last, destination.server());
        last = server.written();
        if (!server.equals(destination.broker())) {
            fallbacks.put(bridge, last);
        }
        return !before.equals(last);
    }

    /** The retained messages have been requested for the present server. */
    void restored(BrokerSettings destination) {
        if (destination.server().equals(last)) {
            fallbacks.put(bridge, null);
        }
    }
}
