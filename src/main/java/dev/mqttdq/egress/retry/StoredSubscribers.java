package dev.mqttdq.egress.retry;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedProperties;
import java.time.Duration;
import java.util.Base64;
import java.util.Properties;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a bridge's {@link SubscribedTopics} in the catalog, so that they survive a kill during an outage. It writes
 * only after a change: when the remote is disconnected, when the bridge stops, and otherwise rarely. Thread-safe.
 *
 * <pre>
 * bridge.subscribers/&lt;bridge&gt;.properties    server = the remote's address, topics = the hashes in Base64:
 *                                           the CRC32C of each topic's UTF-8, big-endian, sorted as signed numbers
 * </pre>
 */
public final class StoredSubscribers {

    private static final Logger log = LoggerFactory.getLogger(StoredSubscribers.class);

    /** The catalog group of the documents. */
    public static final String GROUP = "bridge.subscribers";

    public static final Duration CHECK = Duration.ofSeconds(1);

    private static final int VERSION = 1;
    private static final String SERVER = "server";
    private static final String TOPICS = "topics";

    /** Bounds the writes on a flapping link. */
    private static final long OUTAGE_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    private static final long CONNECTED_INTERVAL_NANOS = Duration.ofMinutes(15).toNanos();

    /** The topics at one server. */
    private static final class Table {

        final String server;
        final SubscribedTopics topics;
        volatile long savedChanges;

        Table(String server, SubscribedTopics topics) {
            this.server = server;
            this.topics = topics;
        }

        boolean isSaved() {
            return topics.changes() == savedChanges;
        }
    }

    private final String bridge;
    private final Catalog catalog;
    private final Executor blockingTasks;
    private final LongSupplier nanoTime;
    private final RepeatedWarning failures;
    private volatile Table table;

    /** Keeps a hung volume from collecting one thread for each save. */
    private volatile boolean saving;

    // These belong to the caller of saveIfDue.
    private long nextOutageSaveNanos;
    private long nextConnectedSaveNanos;

    /** Blocks. */
    public StoredSubscribers(BridgeSettings settings, Catalog catalog, Executor blockingTasks, LongSupplier nanoTime) {
        bridge = settings.name();
        this.catalog = catalog;
        this.blockingTasks = blockingTasks;
        this.nanoTime = nanoTime;
        failures = new RepeatedWarning(nanoTime);
        nextOutageSaveNanos = nanoTime.getAsLong();
        // Most topics are learned soon after the start.
        nextConnectedSaveNanos = nextOutageSaveNanos + OUTAGE_INTERVAL_NANOS;
        table = load(settings);
    }

    /** An unreadable document must not stop the bridge. */
    private Table load(BridgeSettings settings) {
        String server = settings.remote().server();
        String former = settings.renamedFrom();
        try {
            Properties stored = read(bridge);
            boolean inherited = false;
            if (stored.isEmpty() && former != null) {
                stored = read(former);
                inherited = true;
            }
            if (server.equals(stored.getProperty(SERVER))) {
                byte[] hashes = Base64.getDecoder().decode(stored.getProperty(TOPICS, ""));
                Table loaded = new Table(server, new SubscribedTopics(hashes));
                loaded.savedChanges = inherited ? -1 : 0;
                return loaded;
            }
        } catch (StorageException | IllegalArgumentException e) {
            log.warn(
                    "Bridge {}: cannot read which topics had a subscriber: {}; they wait for none until they have had one again",
                    bridge,
                    e.getMessage());
        }
        return new Table(server, new SubscribedTopics());
    }

    private Properties read(String name) {
        return VersionedProperties.read(catalog, key(name), VERSION).properties();
    }

    /** The topics for new connectors. They start empty if the remote's server has changed. */
    public SubscribedTopics at(BrokerSettings remote) {
        if (!table.server.equals(remote.server())) {
            table = new Table(remote.server(), new SubscribedTopics());
        }
        return table.topics;
    }

    /** Does not block. Call it after each {@link #CHECK}, on one loop. */
    public void saveIfDue(boolean connected) {
        long now = nanoTime.getAsLong();
        long due = connected ? nextConnectedSaveNanos : nextOutageSaveNanos;
        if (saving || now - due < 0 || table.isSaved()) {
            return;
        }
        if (!connected) {
            nextOutageSaveNanos = now + OUTAGE_INTERVAL_NANOS;
        }
        nextConnectedSaveNanos = now + CONNECTED_INTERVAL_NANOS;
        saving = true;
        blockingTasks.execute(() -> {
            try {
                save();
            } finally {
                saving = false;
            }
        });
    }

    /** Blocks, unless nothing has changed. After a failure, the next call tries again. */
    public synchronized void save() {
        Table current = table;
        if (current.isSaved()) {
            return;
        }
        long changes = current.topics.changes();
        Properties stored = new Properties();
        stored.setProperty(SERVER, current.server);
        stored.setProperty(TOPICS, Base64.getEncoder().encodeToString(current.topics.toBytes()));
        try {
            new VersionedProperties(VERSION, stored).write(catalog, key(bridge));
            current.savedChanges = changes;
        } catch (StorageException e) {
            failures.warn(log, "Bridge {}: cannot save which topics have a subscriber: {}", bridge, e.getMessage());
        }
    }

    public static void delete(Catalog catalog, String bridge) {
        catalog.delete(key(bridge));
    }

    private static String key(String bridge) {
        return GROUP + "/" + bridge + ".properties";
    }
}
