package dev.mqttdq.egress;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.egress.flow.PaceFactor;
import dev.mqttdq.egress.retry.SubscribedTopics;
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
 * Keeps what a bridge has learned about its remote in the catalog, so that it survives a kill during an outage: the
 * {@link SubscribedTopics} and the {@link PaceFactor}. It writes only after a change: when the remote is disconnected,
 * when the bridge stops, and otherwise rarely. Thread-safe.
 *
 * <pre>
 * bridge.subscribers/&lt;bridge&gt;.properties
 *   server                the remote's address
 *   topics                in Base64, the CRC32C of each topic's UTF-8, big-endian, sorted as signed numbers
 *   new_topics_needed     since version 2, like the following
 *   pace_factor
 *   longest_connection_s
 * </pre>
 */
public final class RemoteHistory {

    private static final Logger log = LoggerFactory.getLogger(RemoteHistory.class);

    /** The catalog group of the documents. */
    public static final String GROUP = "bridge.subscribers";

    public static final Duration CHECK = Duration.ofSeconds(1);

    private static final int VERSION = 2;
    private static final String SERVER = "server";
    private static final String TOPICS = "topics";
    private static final String NEW_TOPICS_NEEDED = "new_topics_needed";
    private static final String PACE_FACTOR = "pace_factor";
    private static final String LONGEST_CONNECTION = "longest_connection_s";

    /** The minimum time between two writes during outages, which bounds the writes on a flapping link. */
    private static final long OUTAGE_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    private static final long CONNECTED_INTERVAL_NANOS = Duration.ofMinutes(15).toNanos();

    /** What is known about one server. */
    public static final class Server {
        private final String address;
        private final SubscribedTopics topics;
        private final PaceFactor paceFactor;
        private volatile long savedChanges;
        private volatile PaceFactor.State savedFactor;

        private Server(String address) {
            this(address, new SubscribedTopics(), PaceFactor.State.NONE);
        }

        private Server(String address, SubscribedTopics topics, PaceFactor.State factor) {
            this.address = address;
            this.topics = topics;
            paceFactor = new PaceFactor(factor);
            savedFactor = factor;
        }

        public SubscribedTopics topics() {
            return topics;
        }

        public PaceFactor paceFactor() {
            return paceFactor;
        }

        private boolean isSaved() {
            return topics.changes() == savedChanges && paceFactor.state().equals(savedFactor);
        }
    }

    private final String bridge;
    private final Catalog catalog;
    private final Executor blockingTasks;
    private final LongSupplier nanoTime;
    private final RepeatedWarning failures;
    private volatile Server known;

    /**
     * Whether a save is running. No other begins meanwhile, so that a hung volume does not block a new thread for each
     * save.
     */
    private volatile boolean saving;

    // These belong to the caller of saveIfDue.
    private long nextOutageSaveNanos;
    private long nextConnectedSaveNanos;

    /** Loads the stored history, and blocks for that. */
    public RemoteHistory(BridgeSettings settings, Catalog catalog, Executor blockingTasks, LongSupplier nanoTime) {
        bridge = settings.name();
        this.catalog = catalog;
        this.blockingTasks = blockingTasks;
        this.nanoTime = nanoTime;
        failures = new RepeatedWarning(nanoTime);
        nextOutageSaveNanos = nanoTime.getAsLong();
        // The first save comes early, because most topics are learned soon after the start.
        nextConnectedSaveNanos = nextOutageSaveNanos + OUTAGE_INTERVAL_NANOS;
        known = load(settings);
    }

    /**
     * Loads the history of the remote's current server. An unreadable document is only logged, because it must not stop
     * the bridge.
     */
    private Server load(BridgeSettings settings) {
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
                Server loaded = new Server(server, topicsIn(stored), factorIn(stored));
                loaded.savedChanges = inherited ? -1 : 0;
                return loaded;
            }
        } catch (StorageException | IllegalArgumentException e) {
            log.warn(
                    "Bridge {}: cannot read which topics had a subscriber: {}; they wait for none until they have had one again",
                    bridge,
                    e.getMessage());
        }
        return new Server(server);
    }

    private static SubscribedTopics topicsIn(Properties stored) {
        byte[] hashes = Base64.getDecoder().decode(stored.getProperty(TOPICS, ""));
        String needed = stored.getProperty(NEW_TOPICS_NEEDED);
        return needed == null ? new SubscribedTopics(hashes) : new SubscribedTopics(hashes, Integer.parseInt(needed));
    }

    private static PaceFactor.State factorIn(Properties stored) {
        return new PaceFactor.State(
                Integer.parseInt(stored.getProperty(PACE_FACTOR, "1")),
                Duration.ofSeconds(Integer.parseInt(stored.getProperty(LONGEST_CONNECTION, "0"))));
    }

    private Properties read(String name) {
        return VersionedProperties.read(catalog, key(name), VERSION).properties();
    }

    /** Returns the history for new connectors. It is empty if the remote's server has changed. */
    public Server at(BrokerSettings remote) {
        if (!known.address.equals(remote.server())) {
            known = new Server(remote.server());
        }
        return known;
    }

    /**
     * Starts a save on another thread if one is due. Call it at the interval of {@link #CHECK}, always on the same
     * loop.
     */
    public void saveIfDue(boolean connected) {
        long now = nanoTime.getAsLong();
        long due = connected ? nextConnectedSaveNanos : nextOutageSaveNanos;
        if (saving || now - due < 0 || known.isSaved()) {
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

    /** Saves the history if it has changed, and blocks for that. After a failure, the next call tries again. */
    public synchronized void save() {
        Server current = known;
        if (current.isSaved()) {
            return;
        }
        long changes = current.topics.changes();
        PaceFactor.State factor = current.paceFactor.state();
        Properties stored = new Properties();
        stored.setProperty(SERVER, current.address);
        stored.setProperty(TOPICS, Base64.getEncoder().encodeToString(current.topics.toBytes()));
        stored.setProperty(NEW_TOPICS_NEEDED, Integer.toString(current.topics.newTopicsNeeded()));
        stored.setProperty(PACE_FACTOR, Integer.toString(factor.factor()));
        stored.setProperty(
                LONGEST_CONNECTION, Long.toString(factor.longestConnection().toSeconds()));
        try {
            new VersionedProperties(VERSION, stored).write(catalog, key(bridge));
            current.savedChanges = changes;
            current.savedFactor = factor;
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
