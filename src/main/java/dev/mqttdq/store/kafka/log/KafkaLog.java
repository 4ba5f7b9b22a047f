package dev.mqttdq.store.kafka.log;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.MessageTag;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.engine.Totals;
import dev.mqttdq.store.kafka.client.KafkaErrors;
import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.BlockBuilder;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A log in one Kafka partition. Kafka can delete records only at the start of a partition. So that a few old messages
 * do not retain the whole log, they are copied to the end once most messages around them are settled. The log is
 * trimmed only after a checkpoint that no longer needs the start has been committed.
 */
public final class KafkaLog implements PartitionLog {
    /** This limit and {@link #CHECKPOINT_AFTER_ENTRIES} bound how much a new owner has to replay. */
    private static final long CHECKPOINT_AFTER_BYTES = 4 << 20;

    private static final int CHECKPOINT_AFTER_ENTRIES = 90;
    /** A log without unsettled messages is trimmed ahead of the usual checkpoint if it is larger than this. */
    private static final long IDLE_BYTES = 256 << 10;

    private static final int MAX_SETTLED_BYTES = 256 << 10;

    private final EntryLog entries;
    private final ExtentCache cache;
    private final Executor owner;
    private final LogIndex index;
    private final boolean truncated;
    private final Deque<Write> inFlight = new ArrayDeque<>();
    private final ByteBuffer settlement = ByteBuffer.allocate(Long.BYTES + Integer.BYTES);
    private ByteArrayOutputStream settlements = new ByteArrayOutputStream();
    private @Nullable Block lastRead;
    private @Nullable Tagger tagger;
    private long lost;
    private long trimmedPosition;
    private long bytesSinceCheckpoint;
    private int entriesSinceCheckpoint;
    private long checkpointBytes;
    private boolean checkpointRequired;
    private boolean maintaining;
    private @Nullable StorageException failure;
    private volatile @Nullable String trimProblem;

    private record Write(
            CompletableFuture<LogEntry> committed, Consumer<LogEntry> apply, CompletableFuture<Void> applied) {}

    public KafkaLog(EntryLog entries, ExtentCache cache, Executor owner) {
        this.entries = entries;
        this.cache = cache;
        this.owner = owner;
        LogRecovery recovery = new LogRecovery(entries);
        index = recovery.index;
        lost = recovery.lost;
        truncated = recovery.truncated;
        checkpointRequired = truncated;
        bytesSinceCheckpoint = recovery.replayedBytes;
        entriesSinceCheckpoint = recovery.replayedEntries;
        trimmedPosition = index.position() - Math.max(index.neededBytes(), recovery.replayedBytes);
    }

    @Override
    public SettledOffsets settled() {
        return index.settled();
    }

    @Override
    public long endOffset() {
        return index.endOffset();
    }

    @Override
    public Totals totals() {
        return index.totals();
    }

    @Override
    public long storedBytes() {
        return index.position() - trimmedPosition;
    }

    @Override
    public long lostRecords() {
        return lost;
    }

    @Override
    public @Nullable String problem() {
        if (lost == 0 && !truncated) {
            return trimProblem;
        }
        return "records in Kafka partition " + entries + " were deleted externally or are corrupt: "
                + (truncated ? "an unknown number of" : lost) + " messages are lost";
    }

    @Override
    public void reconfigure(PartitionSettings settings) {
        // Nothing to do: the partition enforces the limits, and a change of queue.sync reopens the log.
    }

    /**
     * Batches are smaller while a quota throttles this instance. Kafka delays a client in proportion to how far it
     * exceeds the quota, so small requests keep the delays short.
     */
    @Override
    public long maxBatchBytes() {
        return entries.isThrottled() ? 128 << 10 : 1 << 20;
    }

    @Override
    public CompletableFuture<int[]> append(List<Append> batch) {
        EntryBuilder blocks = new EntryBuilder();
        int[] sizes = new int[batch.size()];
        for (int i = 0; i < sizes.length; i++) {
            sizes[i] = blocks.next(index.endOffset() + i, batch.get(i).bound()).add(batch.get(i));
        }
        return write(LogEntry.Type.GROUP, blocks.encode(), entry -> {
                    List<Block> written = EntryBuilder.decode(entry.body());
                    cache.add(index.append(entry, written), written);
                })
                .thenApply(done -> sizes);
    }

    private CompletableFuture<Void> write(LogEntry.Type type, byte[] body, Consumer<LogEntry> apply) {
        if (failure != null) {
            return CompletableFuture.failedFuture(failure);
        }
        Write write = new Write(entries.write(type, body), apply, new CompletableFuture<>());
        inFlight.add(write);
        write.committed().whenComplete((entry, thrown) -> owner.execute(this::applyCommitted));
        return write.applied();
    }

    /**
     * Applies the committed entries in the order of the log. After a failure the index may lack an entry that Kafka has
     * stored, so all further writes fail until the log is reopened.
     */
    private void applyCommitted() {
        while (!inFlight.isEmpty() && inFlight.element().committed().isDone()) {
            Write write = inFlight.remove();
            try {
                if (failure != null) {
                    throw failure;
                }
                LogEntry entry = write.committed().join();
                if (entry.from() < index.appliedTo()) {
                    throw new StorageException(
                            StorageException.Kind.CORRUPT,
                            "Kafka partition " + entries
                                    + " was truncated or recreated; check the topic and restart this instance");
                }
                write.apply().accept(entry);
                index.advance(entry);
                bytesSinceCheckpoint += entry.storedBytes();
                entriesSinceCheckpoint++;
                write.applied().complete(null);
            } catch (RuntimeException | OutOfMemoryError e) {
                failure = KafkaErrors.of("cannot write to " + entries, e);
                write.applied().completeExceptionally(failure);
            }
        }
    }

    @Override
    public Read read(long offset) {
        entries.requireOwned();
        Block block = lastRead;
        if (block == null || !block.contains(offset)) {
            Extent extent = index.extent(offset);
            block = cache.find(extent, offset);
            if (block == null) {
                block = fetch(extent, offset);
            }
            if (block == null || !block.contains(offset)) {
                return new Lost(offset, block == null ? extent.end : Math.min(extent.end, block.firstOffset()));
            }
            lastRead = block.length() <= BlockBuilder.FULL_BYTES ? block : null;
        }
        try {
            return new Intact(block.record(offset));
        } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.CORRUPT) {
                throw e;
            }
            return new Lost(offset, offset + 1);
        }
    }

    /**
     * Reads an extent from Kafka into the cache, and returns its first block that ends after the offset; null if there
     * is none.
     */
    private @Nullable Block fetch(Extent extent, long offset) {
        List<Block> blocks = new ArrayList<>();
        entries.read(extent.from, extent.to, index.storedBytes(extent), entry -> {
            if (entry.type() == (extent.moved ? LogEntry.Type.MOVED : LogEntry.Type.GROUP)) {
                blocks.addAll(EntryBuilder.decode(entry.body()));
            }
        });
        // Check the ownership again. If a new owner has trimmed the log meanwhile, the missing records must not be
        // counted as lost.
        entries.requireOwned();
        cache.add(extent, blocks);
        return blocks.stream()
                .filter(block -> block.endOffset() > offset)
                .findFirst()
                .orElse(null);
    }

    @Override
    public void settle(long offset, int bytes) {
        Extent extent = index.extent(offset);
        index.settle(offset, bytes);
        if (extent.messages == 0) {
            cache.remove(extent);
        }
        checkpointRequired |= settlements.size() >= MAX_SETTLED_BYTES;
        if (!checkpointRequired) {
            settlements.writeBytes(
                    settlement.clear().putLong(offset).putInt(bytes).array());
        }
    }

    @Override
    public long lose(long from, long to) {
        long count = index.lose(from, to);
        lost += count;
        checkpointRequired = true;
        return count;
    }

    @Override
    public CompletableFuture<Void> checkpoint() {
        byte[] settled = settlements.toByteArray();
        settlements = new ByteArrayOutputStream();
        if (!isCheckpointUrgent() && !(index.neededBytes() == 0 && storedBytes() > IDLE_BYTES)) {
            return write(LogEntry.Type.SETTLED, settled, entry -> {});
        }
        byte[] state = index.encode();
        long neededFrom = index.neededFrom();
        long neededPosition = index.position() - index.neededBytes();
        checkpointRequired = false;
        checkpointBytes = state.length;
        bytesSinceCheckpoint = 0;
        entriesSinceCheckpoint = 0;
        return write(LogEntry.Type.CHECKPOINT, state, entry -> trim(neededFrom, neededPosition));
    }

    private void trim(long before, long position) {
        if (position > trimmedPosition || trimProblem != null) {
            trimmedPosition = position;
            entries.trim(before)
                    .whenComplete((done, thrown) -> trimProblem = thrown == null
                            ? null
                            : KafkaErrors.of("cannot delete settled records of " + entries, thrown)
                                    .getMessage());
        }
    }

    /**
     * A checkpoint is urgent if it would free much space, or if a new owner would have to replay much. The thresholds
     * grow with the size of the last checkpoint, so that a large index takes only a bounded share of the log.
     */
    @Override
    public boolean isCheckpointUrgent() {
        return checkpointRequired
                || storedBytes() - index.neededBytes() >= Math.max(CHECKPOINT_AFTER_BYTES, 8 * checkpointBytes)
                || (bytesSinceCheckpoint >= 8 * checkpointBytes
                        && (bytesSinceCheckpoint >= CHECKPOINT_AFTER_BYTES
                                || entriesSinceCheckpoint >= CHECKPOINT_AFTER_ENTRIES));
    }

    /** Always false. Recovery finds appended entries by replaying the log, so an append needs no checkpoint. */
    @Override
    public boolean hasGrown() {
        return false;
    }

    @Override
    public boolean isReclaimDue() {
        return !maintaining && failure == null && (index.isSparse() || (tagger != null && index.needsTags()));
    }

    @Override
    public void readTags(@Nullable Tagger next, Consumer<MessageTag> reader) {
        tagger = next;
        if (next != null) {
            index.useTagScheme(StoredTags.versioned(next.scheme()));
            StoredTags.readAll(index, entries, next, reader);
        }
    }

    /**
     * Begins to store the tags of some extents, or to move the oldest messages to the end. If that write fails, the
     * next append or checkpoint reports it.
     */
    @Override
    public void reclaim(LiveRecords live) {
        if (tagger != null && index.needsTags()) {
            writeTags(tagger);
        } else {
            moveOldest(live);
        }
        maintaining = true;
    }

    private void writeTags(Tagger current) {
        List<Extent> extents = index.nextUntagged();
        write(LogEntry.Type.TAGS, StoredTags.encode(extents, current), entry -> {
            if (current.equals(tagger)) {
                index.tagged(extents, entry);
            }
            maintaining = false;
        });
    }

    private void moveOldest(LiveRecords live) {
        List<Extent> old = index.beginMove();
        EntryBuilder blocks = new EntryBuilder();
        live.read(
                old.get(0).first,
                old.get(old.size() - 1).end,
                record -> blocks.next(record.offset(), record.size()).add(record));

        write(LogEntry.Type.MOVED, blocks.encode(), entry -> {
            index.finishMove(old, entry);
            old.forEach(cache::remove);
            maintaining = false;
        });
    }

    @Override
    public void suspend(boolean idle) {
        lastRead = null;
    }

    @Override
    public void close() {
        entries.close(storedBytes());
    }
}
