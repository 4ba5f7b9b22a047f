package dev.mqttdq.store.kafka;

import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.kafka.client.Topics;
import dev.mqttdq.store.kafka.log.EntryLog;
import dev.mqttdq.store.kafka.log.ExtentCache;
import dev.mqttdq.store.kafka.log.KafkaLog;
import dev.mqttdq.store.kafka.log.LogEntry;
import dev.mqttdq.store.kafka.log.Readers;
import dev.mqttdq.store.kafka.ownership.SlotWriter;
import dev.mqttdq.store.kafka.ownership.UnitTable.Generation;
import dev.mqttdq.store.kafka.ownership.UnitTable.Unit;
import dev.mqttdq.store.kafka.ownership.UnitTableStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * Maps logs to Kafka partitions. A <i>unit</i> is a bridge or a queue. A log's ID is {@code <unit>} for a queue,
 * {@code <unit>#<topic>#<index>} for a bridge's partition, {@code <unit>#dead} or {@code <unit>#delivered}. A topic is
 * created before the catalog lists it, so a listed topic that is missing is an error.
 */
final class KafkaLogStore implements LogStore {
    private static final String SEPARATOR = "#";

    private final UnitTableStore units;
    private final Topics topics;
    private final Readers readers;
    private final Catalog catalog;
    private final ExtentCache cache = new ExtentCache(MemoryBudget.OF_PROCESS.bufferBytes());

    KafkaLogStore(UnitTableStore units, Topics topics, Readers readers, Catalog catalog) {
        this.units = units;
        this.topics = topics;
        this.readers = readers;
        this.catalog = catalog;
    }

    static LogId deadLetters(LogId root) {
        return new LogId(root + SEPARATOR + "dead");
    }

    static LogId delivered(LogId root) {
        return new LogId(root + SEPARATOR + "delivered");
    }

    static List<LogId> partitions(LogId root, Generation generation) {
        return generation.partitions().stream()
                .map(index -> new LogId(root + SEPARATOR + generation.topic() + SEPARATOR + index))
                .toList();
    }

    private static LogId root(LogId id) {
        return new LogId(id.location().split(SEPARATOR)[0]);
    }

    /** The Kafka partition of a log; null if the log does not exist. */
    private @Nullable TopicPartition find(LogId id) {
        LogId root = root(id);
        Unit unit = units.find(root);
        if (unit == null) {
            return null;
        }
        if (id.equals(deadLetters(root))) {
            return unit.deadLetters() == null ? null : new TopicPartition(unit.deadLetters(), 0);
        }
        if (id.equals(delivered(root))) {
            return unit.delivered() == null ? null : new TopicPartition(unit.delivered(), 0);
        }
        for (Generation generation : unit.generations()) {
            int at = id.equals(root) ? 0 : partitions(root, generation).indexOf(id);
            if (at >= 0) {
                return new TopicPartition(
                        generation.topic(), generation.partitions().get(at));
            }
        }
        return null;
    }

    @Override
    public boolean isRemote() {
        return true;
    }

    @Override
    public boolean exists(LogId id) {
        return find(id) != null;
    }

    @Override
    public PartitionLog open(LogId id, PartitionSettings settings, Executor owner) {
        SlotWriter writer = units.writer(root(id));
        requireValid(writer);
        if (!exists(id)) {
            create(id);
        }
        TopicPartition partition = Objects.requireNonNull(find(id));
        writer.opened(partition);
        try {
            topics.prepareLog(partition.topic(), settings.syncAlways());
            return new KafkaLog(new Partition(id, partition, writer), cache, owner);
        } catch (RuntimeException | OutOfMemoryError e) {
            writer.closed(partition);
            throw e;
        }
    }

    private static void requireValid(Lease lease) {
        String problem = lease.problem();
        if (problem != null) {
            throw new StorageException(StorageException.Kind.IO, problem);
        }
    }

    private void create(LogId id) {
        LogId root = root(id);
        if (id.equals(root)) {
            addGeneration(root, 1, false);
        } else if (id.equals(deadLetters(root))) {
            String topic = createSideTopic(root, "dead");
            units.change(
                    root,
                    (unit, table) ->
                            unit.withLogs(unit.generations(), Objects.requireNonNullElse(unit.deadLetters(), topic)));
        } else if (id.equals(delivered(root))) {
            String topic = createSideTopic(root, "delivered");
            units.change(
                    root, (unit, table) -> unit.withDelivered(Objects.requireNonNullElse(unit.delivered(), topic)));
        } else {
            throw new StorageException(StorageException.Kind.IO, "the catalog no longer lists " + id);
        }
    }

    /**
     * Creates the topic for a unit's dead letters or delivered messages. Its name has a random suffix, because an
     * earlier topic of the same kind may still exist: another bridge may have adopted it, or its deletion may be
     * pending.
     */
    private String createSideTopic(LogId root, String kind) {
        String topic = units.get(root).id() + "." + kind + "-"
                + UUID.randomUUID().toString().substring(0, 8);
        topics.createLog(topic, 1);
        return topic;
    }

    /** @param byEdgeNode see {@link Generation} */
    void addGeneration(LogId root, int partitions, boolean byEdgeNode) {
        requireValid(units.writer(root));
        String topic = units.get(root).nextTopic();
        topics.createLog(topic, partitions);
        units.change(
                root,
                (unit, table) ->
                        unit.nextTopic().equals(topic) ? unit.withNextGeneration(partitions, byEdgeNode) : unit);
    }

    @Override
    public void delete(LogId id) {
        TopicPartition partition = find(id);
        if (id.equals(root(id))) {
            units.delete(id);
        } else if (partition != null && id.equals(delivered(root(id)))) {
            units.change(root(id), (unit, table) -> unit.withDelivered(null));
        } else if (partition != null) {
            units.change(
                    root(id),
                    (unit, table) -> unit.withLogs(
                            unit.generations().stream()
                                    .map(generation -> without(partition, generation))
                                    .filter(generation ->
                                            !generation.partitions().isEmpty())
                                    .toList(),
                            partition.topic().equals(unit.deadLetters()) ? null : unit.deadLetters()));
        }
    }

    private static Generation without(TopicPartition deleted, Generation generation) {
        return new Generation(
                generation.topic(),
                generation.partitions().stream()
                        .filter(index -> !deleted.equals(new TopicPartition(generation.topic(), index)))
                        .toList(),
                generation.byEdgeNode(),
                generation.recovered());
    }

    /**
     * The size that a log had when it was last closed, as stored in the catalog. Asking Kafka for the current size
     * would need a cluster-wide ACL.
     */
    long storedBytes(LogId id) {
        return catalog.read(sizeKey(id))
                .map(size -> ByteBuffer.wrap(size).getLong())
                .orElse(0L);
    }

    private String sizeKey(LogId id) {
        return root(id) + "/size/" + find(id);
    }

    private final class Partition implements EntryLog {
        private final LogId id;
        private final TopicPartition partition;
        private final SlotWriter writer;

        Partition(LogId id, TopicPartition partition, SlotWriter writer) {
            this.id = id;
            this.partition = partition;
            this.writer = writer;
        }

        @Override
        public CompletableFuture<LogEntry> write(LogEntry.Type type, byte[] body) {
            return writer.write(LogEntry.split(partition, type, body))
                    .thenApply(range -> new LogEntry(type, body, range.from(), range.to()));
        }

        @Override
        public void read(long from, long to, Consumer<LogEntry> reader) {
            read(from, to, 0, reader);
        }

        @Override
        public void read(long from, long to, long expectedBytes, Consumer<LogEntry> reader) {
            readers.read(partition, from, to, expectedBytes, reader);
        }

        @Override
        public boolean isThrottled() {
            return writer.isThrottled();
        }

        @Override
        public long startOffset() {
            return topics.offset(partition, OffsetSpec.earliest());
        }

        /**
         * Deletes the records before an offset. A transient failure is ignored, because the next checkpoint trims the
         * log again.
         */
        @Override
        public CompletionStage<Void> trim(long before) {
            return topics.trim(partition, before)
                    .exceptionallyCompose(
                            failure -> NestedExceptionUtils.getMostSpecificCause(failure) instanceof RetriableException
                                    ? CompletableFuture.completedFuture(null)
                                    : CompletableFuture.failedFuture(failure));
        }

        @Override
        public void requireOwned() {
            requireValid(writer);
        }

        @Override
        public void close(long storedBytes) {
            try {
                if (writer.problem() == null) {
                    catalog.write(
                            sizeKey(id),
                            ByteBuffer.allocate(Long.BYTES).putLong(storedBytes).array(),
                            Catalog.Durability.BEST_EFFORT);
                }
            } finally {
                writer.closed(partition);
            }
        }

        @Override
        public String toString() {
            return partition.toString();
        }
    }
}
