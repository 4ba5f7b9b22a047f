package dev.mqttdq.store.disk;

import dev.mqttdq.store.Block;
import dev.mqttdq.store.BlockBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Holds small batches until they fill a block of a segment. Each is one short write to a file that never grows, which makes its fsync
 * as cheap as possible.
 *
 * <pre>
 * file  journal, 64 KB
 *   entries with consecutive offsets, each:
 *     n  a batch as a {@link Block}
 *     4  CRC-32C of all of the block
 *     8  zeros, in the place of the next entry
 * </pre>
 *
 * Once their block is in a segment, the next entry starts at the beginning of the file. Stale entries behind it are recognized, because
 * no offset repeats within a journal: each opening and each failure creates a new one. A torn entry is ignored; it was never acknowledged. Not thread-safe; owned by the partition's thread.
 */
final class Journal {

    static final String FILE = "journal";
    static final int FILE_BYTES = 64 * 1024;

    private static final int CRC_BYTES = Integer.BYTES;
    private static final int END_BYTES = Long.BYTES;

    private final Path file;
    private final FileChannel channel;
    private int position;

    private Journal(Path file, FileChannel channel) {
        this.file = file;
        this.channel = channel;
    }

    /** Durably creates an empty journal, replacing any other. */
    static Journal create(PartitionDirectory directory) {
        Path file = directory.journal();
        return DiskErrors.wrapping("cannot create", file, () -> {
            Journal journal = new Journal(file, directory.disk().create(file));
            try {
                // Zeros instead of a sparse file, so that later writes allocate nothing and change no metadata.
                journal.write(ByteBuffer.allocate(FILE_BYTES), 0);
                journal.channel.force(true);
                directory.sync();
                return journal;
            } catch (IOException | RuntimeException e) {
                journal.close();
                throw e;
            }
        });
    }

    /** Whether records of this size still fit. */
    boolean hasRoom(long bytes) {
        return position + Block.HEADER_BYTES + bytes + CRC_BYTES + END_BYTES <= FILE_BYTES;
    }

    /** All entries are in a segment or settled, so the next one starts at the beginning. */
    void restart() {
        position = 0;
    }

    /** Appends a batch. After a failure, this journal must not be written again. */
    void add(Block group, boolean sync) {
        int bytes = group.encodedBytes();
        ByteBuffer entry = ByteBuffer.allocate(bytes + CRC_BYTES + END_BYTES);
        entry.put(group.header()).put(group.records(), 0, group.length());
        entry.putInt(Block.crc(entry.array(), 0, bytes));
        try {
            write(entry.rewind(), position);
            if (sync) {
                channel.force(false);
            }
        } catch (IOException e) {
            throw DiskErrors.of("cannot write", file, e);
        }
        position += bytes + CRC_BYTES;
    }

    private void write(ByteBuffer bytes, int at) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes, at + bytes.position());
        }
    }

    /**
     * Reads the journal of an earlier process as one block; null if it is empty.
     *
     * @throws StorageException of kind NEWER if it has a newer format
     */
    static @Nullable Block read(Path file) {
        byte[] bytes = PartitionDirectory.read(file);
        ByteBuffer all = ByteBuffer.wrap(bytes == null ? new byte[0] : bytes);
        Block first = next(all);
        if (first == null) {
            return null;
        }
        // One process writes only one format, so the first record tells.
        first.record(first.firstOffset());
        BlockBuilder joined = new BlockBuilder(first);
        // Only the first entry can show a newer format, because stale bytes may follow the later ones.
        while (all.remaining() >= Long.BYTES && all.getLong(all.position()) == Block.MAGIC) {
            Block entry = next(all);
            if (entry == null || entry.firstOffset() != joined.endOffset()) {
                break;
            }
            for (long offset = entry.firstOffset(); offset < entry.endOffset(); offset++) {
                joined.add(entry.record(offset));
            }
        }
        return joined.build(first.writtenAtMillis());
    }

    /** Reads the entry at the buffer's position and moves past it; null if it is incomplete. */
    @SuppressWarnings("ByteBufferBackingArray") // read() has wrapped it
    private static @Nullable Block next(ByteBuffer all) {
        int start = all.position();
        Block header = Block.readHeader(all);
        int crcAt = header == null ? 0 : start + header.encodedBytes();
        if (header == null || crcAt > all.limit() - CRC_BYTES) {
            return null;
        }
        Block entry = Block.read(all.position(start));
        return all.getInt() == Block.crc(all.array(), start, crcAt - start) ? entry : null;
    }

    void close() {
        PartitionDirectory.release(file, channel);
    }
}
