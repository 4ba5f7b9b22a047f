package dev.mqttdq.cli.migrate;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.egress.RemoteHistory;
import dev.mqttdq.ingress.batch.PositionStore;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.StreamKeys;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.MessageClock;
import dev.mqttdq.store.disk.DiskEngine;
import dev.mqttdq.store.disk.layout.MigrationMarker;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.OrphanQueue;
import dev.mqttdq.store.kafka.KafkaImport;
import dev.mqttdq.store.partition.PartitionQueues;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundles;

/**
 * Copies a data directory of the disk engine to Kafka: bridges, the orphaned queues of removed bridges, message queues,
 * dead letters and client IDs. The client IDs keep their sessions, in which the source brokers buffer new messages
 * meanwhile. Each object of this class serves one run.
 */
public final class Migration {
    private static final List<String> DOCUMENTS = List.of(
            "message_queues/registry.json",
            "local-sessions.properties",
            "local-sessions.properties.drops",
            "local-sessions.properties.node-drops",
            "local-sessions.properties.owners",
            "local-sessions.properties.shared",
            "local-sessions.properties.protocols",
            "local-sessions.properties.servers",
            "local-sessions.properties.undrained",
            "local-sessions.properties.clusters",
            "local-sessions.properties.sources",
            "local-sessions.properties.exclusive",
            "server-versions.properties",
            "destination-servers.properties",
            "queue-sessions.properties",
            "queue-sessions.properties.drops",
            "queue-sessions.properties.node-drops",
            "queue-sessions.properties.owners",
            "queue-sessions.properties.protocols",
            "queue-sessions.properties.servers",
            "queue-sessions.properties.undrained",
            "queue-sessions.properties.clusters",
            "queue-sessions.properties.sources",
            "audit.log");
    private static final List<String> DOCUMENT_GROUPS =
            List.of("fleet", "bridge.filters", RemoteHistory.GROUP, PositionStore.GROUP, "history", "queue-history");

    private final Configuration configuration;
    private final Consumer<String> progress;
    private final LongSupplier nanoTime = System::nanoTime;
    private final MigrationMarker marker;
    private final Engine disk;
    private final MessageClock clock;
    private final PartitionQueues sources;

    public Migration(Configuration configuration, Consumer<String> progress) {
        this.configuration = configuration;
        this.progress = progress;
        marker = new MigrationMarker(configuration.dataDir());
        if (!marker.hasDiskData()) {
            throw new StorageException(
                    StorageException.Kind.IO,
                    configuration.dataDir() + " holds no bridges or queues; check mqtt-dq.data-dir");
        }
        disk = new DiskEngine(configuration, InstantSource.system());
        clock = new MessageClock(InstantSource.system(), nanoTime, disk.catalog());
        sources = new PartitionQueues(disk.logs(), clock, nanoTime);
    }

    /** @throws StorageException if the migration is incomplete; another run resumes it */
    public void run(SslBundles bundles) {
        if (marker.isComplete()) {
            progress.accept(configuration.dataDir() + " is already migrated.");
            return;
        }
        Map<String, BridgeLogs.Layout> bridges = bridges();
        List<QueueDefinition> queues = QueueRegistry.stored(disk.catalog(), configuration.queues());
        // Open and close every partition first. That fails if a service is still running, because it holds their locks.
        Stream.concat(
                        bridges.values().stream().flatMap(layout -> layout.all().stream()),
                        queues.stream().map(queue -> disk.queueLog(queue.id())))
                .filter(disk.logs()::exists)
                .forEach(log -> open(sources, log).close());
        bridges.forEach(this::requireWithinLimits);
        for (QueueDefinition queue : queues) {
            requireWithin(
                    queue.settings().deadLetterBytes(),
                    List.of(disk.deadLetterLog(queue.id())),
                    "queue " + Printable.of(queue.name()),
                    "its dead_letter_bytes");
        }
        QueueRegistry.compact(disk.catalog(), configuration.queues());
        try (KafkaImport target = new KafkaImport(configuration.engine(), bundles, marker.id(), nanoTime)) {
            target.connect();
            marker.save(false);
            if (!target.isComplete()) {
                progress.accept("Copied " + copyAll(bridges, queues, target) + " messages.");
            }
            target.complete();
            marker.save(true);
        }
        progress.accept("Migration complete. Start the instances with mqtt-dq.engine.type = kafka. "
                + configuration.dataDir() + " was kept.");
    }

    /**
     * Fails if a bridge's stored messages exceed the limits that it will have on Kafka. Kafka counts uncompressed
     * records, and there the limit {@code auto} is a constant, so it could drop much of what the disk keeps. Partitions
     * that remain from an earlier partition count are not checked, because they have no size limit.
     */
    private void requireWithinLimits(String name, BridgeLogs.Layout layout) {
        BridgeSettings bridge = configuration.bridges().get(name);
        String subject = "bridge " + Printable.of(name);
        List<LogId> deadLetters = List.of(layout.deadLetters());
        if (bridge == null) {
            requireWithin(
                    StorageSettings.GUARANTEED_DEAD_LETTER_BYTES,
                    deadLetters,
                    "orphaned " + subject,
                    "the queue.dead_letter_bytes of a bridge that recovers it first");
            return;
        }
        StorageSettings queue = bridge.queue();
        if (queue.whenFull() == StorageSettings.WhenFull.DROP_OLDEST) {
            requireWithin(queue.maxTotalBytes(), layout.current(), subject, "its queue.max_total_bytes");
        }
        requireWithin(queue.deadLetterBytes(), deadLetters, subject, "its queue.dead_letter_bytes");
    }

    private void requireWithin(long limit, List<LogId> logs, String subject, String setting) {
        long largest = logs.stream()
                .filter(disk.logs()::exists)
                .mapToLong(this::recordBytes)
                .max()
                .orElse(0);
        if (largest > limit) {
            throw new StorageException(
                    StorageException.Kind.FULL,
                    subject + " would drop messages on Kafka, which counts them uncompressed; raise " + setting
                            + " above " + ((largest >> 20) + 1) + "MB, the size of its largest partition");
        }
    }

    private long recordBytes(LogId log) {
        try (PartitionQueue partition = open(sources, log)) {
            return partition.snapshot().liveBytes();
        }
    }

    private Map<String, BridgeLogs.Layout> bridges() {
        BridgeLogs logs = disk.bridgeLogs();
        Map<String, BridgeLogs.Layout> byName = new TreeMap<>();
        configuration.bridges().values().stream()
                .filter(bridge -> logs.exists(logs.root(bridge)))
                .forEach(bridge -> byName.put(bridge.name(), logs.layout(logs.root(bridge))));
        for (OrphanQueue orphan : logs.orphans(
                configuration.bridges().values().stream().map(logs::root).toList())) {
            // On disk, one name can have several directories, but on Kafka each needs a name of its own.
            String name = byName.containsKey(orphan.bridge())
                    ? orphan.bridge() + "-" + ClientIdHash.of(orphan.directory().location())
                    : orphan.bridge();
            byName.put(name, asEarlierGeneration(logs.layout(orphan.directory()), orphan.directory()));
        }
        return byName;
    }

    /**
     * Declares all partitions of an orphaned queue to be of an earlier <i>generation</i>, like those that remain after
     * a change of the partition count. No size limit applies to such partitions, so the unknown limit of the bridge
     * that later recovers them cannot drop messages.
     */
    private static BridgeLogs.Layout asEarlierGeneration(BridgeLogs.Layout layout, LogId root) {
        List<List<LogId>> earlier = new ArrayList<>(layout.earlier());
        earlier.add(layout.current());
        LogId missing = new LogId(root.location() + "/none");
        return new BridgeLogs.Layout(List.of(missing), earlier, layout.deadLetters());
    }

    private long copyAll(Map<String, BridgeLogs.Layout> bridges, List<QueueDefinition> queues, KafkaImport target) {
        Engine kafka = target.begin();
        copyDocuments(kafka.catalog());
        target.place(bridges.keySet(), queues.stream().map(QueueDefinition::id).toList());
        bridges.keySet().forEach(bridge -> copyPause(engine -> engine.bridgePauseKey(bridge), kafka));
        queues.forEach(queue -> copyPause(engine -> engine.queuePauseKey(queue.id()), kafka));
        PartitionQueues targets = new PartitionQueues(kafka.logs(), InstantSource.system(), nanoTime);
        long total = 0;
        for (Map.Entry<String, BridgeLogs.Layout> bridge : bridges.entrySet()) {
            List<LogId> from = bridge.getValue().all();
            List<LogId> to = target.mirror(bridge.getKey(), bridge.getValue()).all();
            for (int i = 0; i < from.size(); i++) {
                String part = from.get(i).equals(bridge.getValue().deadLetters()) ? "dead letters" : "partition " + i;
                // A bridge that sends batches identifies each message by a stream ID and its offset, so that the
                // receiver can discard duplicates. The copies get new offsets, which the receiver might know already,
                // so remove the stream ID from their keys.
                UnaryOperator<@Nullable String> keys =
                        from.get(i).equals(bridge.getValue().deadLetters()) ? key -> key : StreamKeys::withoutStream;
                total += copy("Bridge " + bridge.getKey() + ", " + part, from.get(i), to.get(i), targets, keys);
            }
        }
        for (QueueDefinition queue : queues) {
            total += copy(
                    "Queue " + queue.name(),
                    disk.queueLog(queue.id()),
                    kafka.queueLog(queue.id()),
                    targets,
                    key -> key);
            total += copy(
                    "Queue " + queue.name() + ", dead letters",
                    disk.deadLetterLog(queue.id()),
                    kafka.deadLetterLog(queue.id()),
                    targets,
                    key -> key);
            if (disk.logs().exists(disk.outcomeLog(queue.id()))) {
                total += copy(
                        "Queue " + queue.name() + ", buffered outcomes",
                        disk.outcomeLog(queue.id()),
                        kafka.outcomeLog(queue.id()),
                        targets,
                        key -> key);
            }
        }
        return total;
    }

    private void copyPause(Function<Engine, String> key, Engine kafka) {
        disk.catalog()
                .read(key.apply(disk))
                .ifPresent(pause -> kafka.catalog().write(key.apply(kafka), pause, Catalog.Durability.DURABLE));
    }

    private void copyDocuments(Catalog target) {
        // Open the session files before copying them, because that converts those in an earlier format.
        DOCUMENTS.stream()
                .filter(key -> key.endsWith("-sessions.properties"))
                .forEach(key -> progress.accept(key + ": "
                        + new SessionStore(disk.catalog(), key).allClientIds().size() + " broker sessions"));
        for (String key : Stream.concat(
                        DOCUMENTS.stream(),
                        DOCUMENT_GROUPS.stream().flatMap(group -> disk.catalog().list(group).stream()))
                .toList()) {
            try {
                disk.catalog().read(key).ifPresent(document -> target.write(key, document, Catalog.Durability.DURABLE));
            } catch (StorageException e) {
                if (e.kind() != StorageException.Kind.TOO_LARGE || !key.endsWith(".csv")) {
                    throw e;
                }
                progress.accept("warning: skipping a day of the web UI's history: " + e.getMessage());
            }
        }
    }

    private long copy(
            String name, LogId from, LogId to, PartitionQueues targets, UnaryOperator<@Nullable String> keys) {
        if (!disk.logs().exists(from)) {
            return 0;
        }
        try (PartitionQueue source = open(sources, from);
                PartitionQueue target = open(targets, to)) {
            return LogCopy.copy(source, target, clock, keys, text -> progress.accept(Printable.of(name) + ": " + text));
        }
    }

    /** Opens the log without size limits and without replacement by key, so that it keeps every message. */
    private static PartitionQueue open(PartitionQueues engine, LogId log) {
        PartitionQueue queue = StoreFutures.await(
                engine.begin(log, new PartitionId("migrate", 0), PartitionSettings.UNLIMITED, new QueueCounters()));
        PartitionSnapshot opened = queue.snapshot();
        if (opened.broken()) {
            queue.close();
            throw new StorageException(StorageException.Kind.IO, String.valueOf(opened.problem()));
        }
        return queue;
    }
}
