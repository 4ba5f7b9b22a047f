package dev.mqttdq.ingress;

import dev.mqttdq.store.Catalog;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.VersionedProperties;
import java.util.Properties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The last reading of the broker's drop counter for each session, so that drops during a restart are noticed. Thread-safe. */
final class DropBaselines {

    static final long UNKNOWN = -1;

    private static final Logger log = LoggerFactory.getLogger(DropBaselines.class);
    private static final int VERSION = 1;

    private final Catalog catalog;
    private final String key;
    private final Properties byClientId;

    DropBaselines(Catalog catalog, String key) {
        this.catalog = catalog;
        this.key = key;
        byClientId = VersionedProperties.read(catalog, key, VERSION).properties();
    }

    synchronized long get(String clientId) {
        String count = byClientId.getProperty(clientId, "");
        return BrokerDropWatch.COUNT.matcher(count).matches() ? Long.parseLong(count) : UNKNOWN;
    }

    synchronized void put(String clientId, long count) {
        if (get(clientId) != count) {
            byClientId.setProperty(clientId, Long.toString(count));
            save();
        }
    }

    synchronized void remove(String clientId) {
        if (byClientId.remove(clientId) != null) {
            save();
        }
    }

    private void save() {
        try {
            new VersionedProperties(VERSION, byClientId).write(catalog, key);
        } catch (StorageException e) {
            log.warn(
                    "Cannot save the broker's drop counter; drops may be reported again after a restart: {}",
                    e.getMessage());
        }
    }
}
