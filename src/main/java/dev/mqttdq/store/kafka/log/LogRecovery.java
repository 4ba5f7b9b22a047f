package dev.mqttdq.store.kafka.log;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.record.Block;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Rebuilds a log's index from its last checkpoint and the entries after it. */
final class LogRecovery {
    /** How many Kafka offsets the first step of the search for the last checkpoint reads. */
    private static final long FIRST_STEP = 8;

    private static final long STEP_BYTES = 1 << 20;

    final LogIndex index;

    /** Whether entries that the replay needed were deleted. */
    final boolean truncated;

    long lost;
    long replayedBytes;
    int replayedEntries;

    LogRecovery(EntryLog entries) {
        // Write an empty entry first. Its offset shows where the log ends, and so how far the replay must read.
        LogEntry claim = StoreFutures.await(entries.write(LogEntry.Type.CLAIM, new byte[0]));
        long start = claim.from() == 0 ? 0 : entries.startOffset();
        LogEntry checkpoint = lastCheckpoint(entries, start, claim.from());
        index = checkpoint == null ? new LogIndex(new SettledOffsets(0)) : LogIndex.decode(checkpoint.body());
        truncated = index.appliedTo() < start;
        entries.read(Math.max(start, index.appliedTo()), claim.from(), this::replay);
        index.advance(claim);
    }

    /**
     * Finds the last checkpoint; null if there is none. Kafka reads only forwards, so the search reads one range after
     * another, going back from the end.
     */
    private static @Nullable LogEntry lastCheckpoint(EntryLog entries, long start, long end) {
        long from = end;
        long width = FIRST_STEP;
        for (Step step = new Step(end); from > start; step = new Step(step.firstEntry)) {
            from = Math.max(start, from - width);
            entries.read(from, step.firstEntry, step);
            if (step.checkpoint != null) {
                return step.checkpoint;
            }
            width = Math.max(FIRST_STEP, Math.min(8 * width, width * STEP_BYTES / Math.max(1, step.bytes)));
        }
        return null;
    }

    /** One read of the search. */
    private static final class Step implements Consumer<LogEntry> {
        /**
         * The start of the first complete entry that this step has read. The next step reads up to here, because this
         * one may have begun in the middle of an entry.
         */
        long firstEntry;

        long bytes;

        @Nullable
        LogEntry checkpoint;

        Step(long end) {
            firstEntry = end;
        }

        @Override
        public void accept(LogEntry entry) {
            firstEntry = Math.min(firstEntry, entry.from());
            bytes += entry.storedBytes();
            if (entry.type() == LogEntry.Type.CHECKPOINT) {
                checkpoint = entry;
            }
        }
    }

    private void replay(LogEntry entry) {
        if (entry.type() == LogEntry.Type.GROUP) {
            List<Block> blocks = EntryBuilder.decode(entry.body());
            long first = blocks.get(0).firstOffset();
            if (first < index.endOffset()) {
                throw new StorageException(
                        StorageException.Kind.CORRUPT,
                        "Kafka offset " + entry.from() + " repeats message " + first
                                + "; another producer wrote to the topic");
            }
            lost += index.skipTo(first);
            index.append(entry, blocks);
        } else if (entry.type() == LogEntry.Type.SETTLED) {
            for (ByteBuffer rest = ByteBuffer.wrap(entry.body()); rest.hasRemaining(); ) {
                index.settle(rest.getLong(), rest.getInt());
            }
        }
        index.advance(entry);
        replayedBytes += entry.storedBytes();
        replayedEntries++;
    }
}
