package dev.mqttdq.store.disk.journal;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.StoredRecord;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one partition that an earlier process left in journals: its records, and the offsets of its settled
 * (delivered or dropped) messages. Not thread-safe.
 */
public final class JournalContent {

    private final NavigableMap<Long, StoredRecord> records = new TreeMap<>();
    private final SettledOffsets settled = new SettledOffsets(0);
    private long endOffset;
    private boolean damaged;
    private @Nullable Path unreadable;

    /**
     * Adds the partition's own journal.
     *
     * @throws StorageException of kind NEWER if the journal has a newer format
     */
    public void addOwn(Path file, byte[] all) {
        if (all.length >= Long.BYTES && Block.isMagic(ByteBuffer.wrap(all).getLong())) {
            NavigableMap<Long, StoredRecord> found = new TreeMap<>();
            decodeVersion1(all, found);
            records.putAll(found);
        } else {
            addPages(file, all, any -> true);
        }
    }

    void addShared(Path file, byte[] all, int partition) {
        addPages(file, all, entry -> entry.partition() == partition);
    }

    private void addPages(Path file, byte[] all, Predicate<JournalEntry> wanted) {
        damaged |= JournalPages.hasDamage(file, all);
        JournalPages.decode(file, all).stream().filter(wanted).forEach(entry -> {
            if (entry.isBatch()) {
                add(entry.batch(), records);
            } else {
                settled.addAll(entry.settled());
                endOffset = Math.max(endOffset, entry.endOffset());
            }
        });
    }

    public void markUnreadable(Path file) {
        unreadable = file;
        damaged = true;
    }

    /** Returns the records by offset, including stale ones that are also in a segment or settled. */
    public NavigableMap<Long, StoredRecord> records() {
        return records;
    }

    public SettledOffsets settled() {
        return settled;
    }

    /** An offset that the partition had reached. */
    public long endOffset() {
        return endOffset;
    }

    /** Whether entries may be missing. A torn write that was never acknowledged also looks like this. */
    public boolean isDamaged() {
        return damaged;
    }

    /** A journal with unreadable pages; null if there is none. */
    public @Nullable Path unreadable() {
        return unreadable;
    }

    /**
     * Disk formats 2 to 4 have blocks with consecutive offsets from the start of the file, each followed by its
     * CRC-32C.
     */
    private static void decodeVersion1(byte[] all, NavigableMap<Long, StoredRecord> records) {
        ByteBuffer source = ByteBuffer.wrap(all);
        do {
            int start = source.position();
            Block header = Block.readHeader(source);
            long crcAt = header == null ? 0 : (long) start + header.encodedBytes();
            if (header == null
                    || crcAt > all.length - Integer.BYTES
                    || (!records.isEmpty() && header.firstOffset() != records.lastKey() + 1)) {
                return;
            }
            Block batch = Block.read(source.position(start));
            if (source.getInt() != Block.crc(all, start, batch.encodedBytes())) {
                return;
            }
            add(batch, records);
        } while (source.remaining() >= Long.BYTES && source.getLong(source.position()) == Block.MAGIC);
    }

    private static void add(Block batch, NavigableMap<Long, StoredRecord> records) {
        for (long offset = batch.firstOffset(); offset < batch.endOffset(); offset++) {
            records.put(offset, batch.record(offset));
        }
    }
}
