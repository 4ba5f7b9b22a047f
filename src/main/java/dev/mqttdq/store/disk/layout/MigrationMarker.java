package dev.mqttdq.store.disk.layout;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedProperties;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.UUID;

/** Records in a data directory that its content is being copied to Kafka, or has been. */
public final class MigrationMarker {
    private static final String FILE = "migration.properties";
    private static final int VERSION = 1;

    private final Path dataDir;
    private final Catalog catalog;
    private final Properties stored;

    public MigrationMarker(Path dataDir) {
        this.dataDir = dataDir;
        catalog = new DiskCatalog(dataDir);
        stored = Files.isDirectory(dataDir)
                ? VersionedProperties.read(catalog, FILE, VERSION).properties()
                : new Properties();
    }

    public boolean hasDiskData() {
        return Files.exists(dataDir.resolve(BridgeDirectories.FILE))
                || Files.exists(dataDir.resolve("message_queues/registry.json"));
    }

    /** Identifies this migration to the target, so that only the same directory can resume it. */
    public String id() {
        return stored.computeIfAbsent("id", any -> UUID.randomUUID().toString()).toString();
    }

    public boolean isComplete() {
        return Boolean.parseBoolean(stored.getProperty("complete"));
    }

    public void save(boolean complete) {
        stored.setProperty("complete", Boolean.toString(complete));
        new VersionedProperties(VERSION, stored).write(catalog, FILE);
    }

    /**
     * Fails if a migration has begun or is complete, so that the disk engine does not use the directory. Resuming needs
     * an unchanged directory, and after a migration its messages would be duplicates.
     */
    public void requireAbsent() {
        if (!stored.isEmpty()) {
            throw new StorageException(
                    StorageException.Kind.LOCKED,
                    dataDir
                            + (isComplete()
                                    ? " was migrated to Kafka; set mqtt-dq.engine.type = kafka"
                                    : " is being migrated to Kafka; run 'mqtt-dq migrate' again")
                            + ". To return to the disk engine and resend its messages, delete " + catalog.locate(FILE));
        }
    }

    public void requireNothingLeftBehind() {
        if (hasDiskData() && !isComplete()) {
            throw new StorageException(
                    StorageException.Kind.LOCKED,
                    dataDir
                            + " holds data of the disk engine, which the Kafka engine would not deliver. Run 'mqtt-dq migrate', or use an empty mqtt-dq.data-dir");
        }
    }
}
