package dev.mqttdq.store.partition;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.engine.Totals;
import dev.mqttdq.store.record.RecordCodec;
import dev.mqttdq.store.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory engine whose writes complete later, like those of a replicated log. Only completed writes survive a
 * reopening.
 */
final class AsyncLogStore implements LogStore {

    private final Map<LogId, Durable> logs = new ConcurrentHashMap<>();
    private final Executor commits;

    /** @param commits decides when each write completes */
    AsyncLogStore(Executor commits) {
        this.commits = commits;
    }

    private static final class Durable {
        final List<StoredRecord> records = new ArrayList<>();
        byte[] settled = new SettledOffsets(0).encode();
    }

    @Override
    public PartitionLog open(LogId id, PartitionSettings settings, Executor owner) {
        return new Log(
                logs.computeIfAbsent(id, any -> new Durable()), task -> commits.execute(() -> owner.execute(task)));
    }

    @Override
    public boolean exists(LogId id) {
        return logs.containsKey(id);
    }

    @Override
    public void delete(LogId id) {
        logs.remove(id);
    }

    private static final class Log implements PartitionLog {

        private final Durable durable;
        private final Executor later;
        private final SettledOffsets settled;
        private Totals totals = Totals.NONE;

        Log(Durable durable, Executor later) {
            this.durable = durable;
            this.later = later;
            settled = SettledOffsets.decode(durable.settled);
            durable.records.stream()
                    .filter(record -> !settled.contains(record.offset()))
                    .forEach(record -> count(1, record.size()));
        }

        private void count(int messages, int bytes) {
            totals = totals.plus(new Totals(messages, bytes, bytes, bytes, 0));
        }

        @Override
        public CompletableFuture<int[]> append(List<Append> batch) {
            return CompletableFuture.supplyAsync(
                    () -> batch.stream().mapToInt(this::store).toArray(), later);
        }

        private int store(Append message) {
            ByteBuffer body = ByteBuffer.allocate((int) message.bound());
            RecordCodec.encode(message.message(), message.key(), body);
            StoredRecord record = new StoredRecord(endOffset(), body.array(), 0, body.position());
            durable.records.add(record);
            count(1, record.size());
            return record.size();
        }

        @Override
        public CompletableFuture<Void> checkpoint() {
            byte[] state = settled.encode();
            return CompletableFuture.runAsync(() -> durable.settled = state, later);
        }

        @Override
        public void settle(long offset, int bytes) {
            settled.add(offset, offset + 1);
            count(-1, -bytes);
        }

        @Override
        public long lose(long from, long to) {
            throw new AssertionError("no record in memory is corrupt");
        }

        @Override
        public Read read(long offset) {
            return new Intact(durable.records.get((int) offset));
        }

        @Override
        public SettledOffsets settled() {
            return settled;
        }

        @Override
        public long endOffset() {
            return durable.records.size();
        }

        @Override
        public Totals totals() {
            return totals;
        }

        @Override
        public long storedBytes() {
            return totals.bytes() + durable.settled.length;
        }

        @Override
        public long lostRecords() {
            return 0;
        }

        @Override
        public @Nullable String problem() {
            return null;
        }

        @Override
        public long maxBatchBytes() {
            return 1 << 20;
        }

        @Override
        public boolean isCheckpointUrgent() {
            return false;
        }

        @Override
        public boolean hasGrown() {
            return false;
        }

        @Override
        public boolean isReclaimDue() {
            return false;
        }

        @Override
        public void reconfigure(PartitionSettings settings) {}

        @Override
        public void reclaim(LiveRecords live) {}

        @Override
        public void close() {}
    }
}
