package dev.mqttdq.store.kafka;

import dev.mqttdq.store.Block;
import dev.mqttdq.store.PartitionQueues;
import dev.mqttdq.store.SettledOffsets;
import dev.mqttdq.store.StorageException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Rebuilds a log's index from its last checkpoint and the entries after it. */
final class LogRecovery {
    final LogIndex index;

    /** Whether entries that the replay needed were deleted. */
    final boolean truncated;

    long lost;
    long replayedBytes;
    int replayedEntries;

    LogRecovery(EntryLog entries) {
        Entry claim = PartitionQueues.await(entries.write(Entry.Type.CLAIM, new byte[0]));
        long start = claim.from() == 0 ? 0 : entries.startOffset();
        Entry checkpoint = lastCheckpoint(entries, start, claim.from());
        index = checkpoint == null ? new LogIndex(new SettledOffsets(0)) : LogIndex.decode(checkpoint.body());
        truncated = index.appliedTo() < start;
        entries.read(Math.max(start, index.appliedTo()), claim.from(), this::replay);
        index.advance(claim);
    }

    /** Kafka reads only forwards, so the search widens from the end. */
    private static @Nullable Entry lastCheckpoint(EntryLog entries, long start, long end) {
        AtomicReference<Entry> last = new AtomicReference<>();
        long from = end;
        for (long width = 24; from > start && last.get() == null; width *= 8) {
            from = Math.max(start, end - width);
            entries.read(from, end, entry -> {
                if (entry.type() == Entry.Type.CHECKPOINT) {
                    last.set(entry);
                }
            });
        }
        return last.get();
    }

    private void replay(Entry entry) {
        if (entry.type() == Entry.Type.GROUP) {
            List<Block> blocks = Blocks.decode(entry.body());
            long first = blocks.get(0).firstOffset();
            if (first < index.endOffset()) {
                throw new StorageException(
                        StorageException.Kind.CORRUPT,
                        "Kafka offset " + entry.from() + " repeats message " + first
                                + "; another producer wrote to the topic");
            }
            lost += index.skipTo(first);
            index.append(entry, blocks);
        } else if (entry.type() == Entry.Type.SETTLED) {
            for (ByteBuffer rest = ByteBuffer.wrap(entry.body()); rest.hasRemaining(); ) {
                index.settle(rest.getLong(), rest.getInt());
            }
        }
        index.advance(entry);
        replayedBytes += entry.storedBytes();
        replayedEntries++;
    }
}
