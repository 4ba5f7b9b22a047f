package dev.mqttdq.bridge;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedProperties;
import java.util.Properties;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores, for each bridge, the time before which delivered messages got no copy. Without it, a replay after a restart
 * would report such a period as complete. Its methods block.
 */
final class StoredGaps {

    private static final Logger log = LoggerFactory.getLogger(StoredGaps.class);

    private static final int VERSION = 1;
    private static final String TIME = "missing_before_ms";

    private final Catalog catalog;
    private final RepeatedWarning failures;

    StoredGaps(Catalog catalog, LongSupplier nanoTime) {
        this.catalog = catalog;
        failures = new RepeatedWarning(nanoTime);
    }

    /**
     * The time before which copies are missing; 0 if none is. An unreadable document must not stop the bridge, so it
     * yields {@code Long.MAX_VALUE}, which marks every earlier period as incomplete.
     */
    long read(BridgeSettings bridge) {
        try {
            String former = bridge.renamedFrom();
            return Math.max(read(bridge.name()), former == null ? 0 : read(former));
        } catch (StorageException | NumberFormatException e) {
            log.warn(
                    "Bridge {}: cannot read since when its kept messages are complete: {}; earlier periods count as incomplete",
                    bridge.name(),
                    e.getMessage());
            return Long.MAX_VALUE;
        }
    }

    private long read(String bridge) {
        return Long.parseLong(VersionedProperties.read(catalog, key(bridge), VERSION)
                .properties()
                .getProperty(TIME, "0"));
    }

    /** Returns false if it failed. A document of a newer release is left as it is. */
    boolean save(String bridge, long millis) {
        Properties stored = new Properties();
        stored.setProperty(TIME, Long.toString(millis));
        try {
            requireNoNewerDocument(bridge);
            new VersionedProperties(VERSION, stored).write(catalog, key(bridge));
            return true;
        } catch (StorageException e) {
            failures.warn(
                    log,
                    "Bridge {}: cannot save since when its kept messages are complete: {}; retrying",
                    bridge,
                    e.getMessage());
            return false;
        }
    }

    private void requireNoNewerDocument(String bridge) {
        try {
            VersionedProperties.read(catalog, key(bridge), VERSION);
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.NEWER) {
                throw e;
            }
            log.debug("Bridge {}: replacing an unreadable document: {}", bridge, e.getMessage());
        }
    }

    void delete(String bridge) {
        catalog.delete(key(bridge));
    }

    private static String key(String bridge) {
        return "bridge.gaps/" + bridge + ".properties";
    }
}
