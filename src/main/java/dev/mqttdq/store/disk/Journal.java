package dev.mqttdq.store.disk;

import dev.mqttdq.store.Block;
import dev.mqttdq.store.BlockBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Keeps small groups until they fill a block of a segment: each is one short write to a file that never grows, so that
 * forcing it to the device costs as little as it can.
 *
 * <pre>
 * file  journal, 64 KB
 *   entries from the beginning on; each begins with the offset at which the one before ended
 *     n  a group as a {@link Block}
 *     4  CRC-32C of all of the block
 *     8  zeros, in the place of the next entry
 * </pre>
 *
 * When their block is in a segment, the next entry begins the file anew. What is left behind it of the entries before is not
 * taken for one, since no offset is used twice in the life of a journal: each opening, and each failure, makes a new one. An
 * entry that was cut short is none, and nobody was told that it is stored. Not thread-safe; owned by the partition's thread.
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

    /** Makes an empty one in the place of any other; it is there after a failure of power. */
    static Journal create(PartitionDirectory directory) {
        Path file = directory.journal();
        return DiskErrors.wrapping("cannot create", file, () -> {
            Journal journal = new Journal(file, directory.disk().create(file));
            try {
                // With zeros, not with a hole: what is written later takes no space and changes no metadata.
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

    /** Whether records of so many bytes fit behind the others. */
    boolean hasRoom(long bytes) {
        return position + Block.HEADER_BYTES + bytes + CRC_BYTES + END_BYTES <= FILE_BYTES;
    }

    /** Whatever is in it is in a segment now, or has ended: the next entry is the first. */
    void restart() {
        position = 0;
    }

    /** Adds a group; forced to the device where asked. After a failure, nothing more is to be written here. */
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
     * What the journal of an earlier process holds, as one block; null for nothing.
     *
     * @throws StorageException of kind NEWER where a version to come has written it
     */
    static @Nullable Block read(Path file) {
        byte[] bytes = PartitionDirectory.read(file);
        ByteBuffer all = ByteBuffer.wrap(bytes == null ? new byte[0] : bytes);
        Block first = next(all);
        if (first == null) {
            return null;
        }
        // All that one process writes is of one layout.
        first.record(first.firstOffset());
        BlockBuilder joined = new BlockBuilder(first);
        // Only here, and not where old bytes may stand, can another version be at the beginning of an entry.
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

    /** The entry at the position of the buffer, which is behind it then; null where none is whole. */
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
