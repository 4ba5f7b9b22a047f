package dev.mqttdq.bridge;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.mqtt.VersionStore;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.StoredProperties;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The MQTT versions of the servers, in the catalog. Without an entry, a server's version is negotiated again. */
final class StoredVersions implements VersionStore {
    private static final Logger log = LoggerFactory.getLogger(StoredVersions.class);
    private static final int FORMAT_VERSION = 1;

    private final StoredProperties stored;
    private final Executor blockingTasks;

    /**
     * The version to write for each server. The write tasks may run in any order, so each takes the latest value from
     * here.
     */
    private final Map<ServerAddress, ProtocolVersion> latest = new ConcurrentHashMap<>();

    StoredVersions(Catalog catalog, Executor blockingTasks) {
        this.blockingTasks = blockingTasks;
        stored = new StoredProperties(
                catalog,
                "server-versions.properties",
                FORMAT_VERSION,
                reason -> log.warn("Cannot save the MQTT versions of the servers: {}", reason));
    }

    @Override
    public void load(ServerAddress server, Consumer<ProtocolVersion> found) {
        blockingTasks.execute(() -> Stream.of(ProtocolVersion.V4, ProtocolVersion.V5)
                .filter(version -> version.name().equals(stored.get(server.written())))
                .forEach(found));
    }

    @Override
    public void save(ServerAddress server, ProtocolVersion version) {
        latest.put(server, version);
        blockingTasks.execute(() -> write(server));
    }

    private synchronized void write(ServerAddress server) {
        ProtocolVersion version = latest.remove(server);
        if (version != null) {
            stored.put(server.written(), version.name());
        }
    }
}
