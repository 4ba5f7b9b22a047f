package dev.mqttdq.store.disk;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.file.Disk;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.disk.file.DirectoryMarker;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.store.disk.layout.BridgeDirectories;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.Ownership;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;

/** The default engine: all state is in this instance's data directory, or in a bridge's {@code queue.base_dir}. */
public final class DiskEngine implements Engine {

    private final Path queues;
    private final LogStore logs;
    private final Catalog catalog;
    private final BridgeLogs bridgeLogs;

    /** @throws StorageException if the data directory is unreadable or has a newer format */
    public DiskEngine(Configuration configuration, InstantSource clock) {
        this(configuration, new DiskLogStore(clock), Disk.REAL);
    }

    public DiskEngine(Configuration configuration, DiskLogStore logs, Disk disk) {
        DirectoryMarker.openDataDirectory(configuration.dataDir(), disk);
        queues = configuration.messageQueuesDir();
        this.logs = logs;
        catalog = new DiskCatalog(configuration.dataDir(), disk);
        bridgeLogs = new BridgeDirectories(configuration.dataDir(), disk);
    }

    @Override
    public LogStore logs() {
        return logs;
    }

    @Override
    public BridgeLogs bridgeLogs() {
        return bridgeLogs;
    }

    @Override
    public LogId queueLog(String queueId) {
        return DiskLogStore.id(queues.resolve(queueId));
    }

    @Override
    public LogId deadLetterLog(String queueId) {
        return queueLog(queueId + "-dead");
    }

    @Override
    public LogId outcomeLog(String queueId) {
        return queueLog(queueId + "-outcomes");
    }

    @Override
    public String bridgePauseKey(String bridge) {
        return "bridge." + bridge + ".paused";
    }

    @Override
    public String queuePauseKey(String queueId) {
        return "queue." + queueId + ".paused";
    }

    @Override
    public Catalog catalog() {
        return catalog;
    }

    @Override
    public Ownership ownership() {
        return Ownership.EXCLUSIVE;
    }

    @Override
    public List<String> warnings() {
        return logs.warnings();
    }
}
