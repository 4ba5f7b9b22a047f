package dev.mqttdq.store.disk.journal;

import dev.mqttdq.file.AtomicFile;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import dev.mqttdq.store.disk.file.DiskErrors;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.record.Block;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Stores the offsets of a partition's <i>settled</i> messages, those that were delivered or dropped. The latest ones
 * may be only in its {@link JournalFile}. Losing the file, or its last writes, only causes duplicates.
 *
 * <pre>
 * file  settled
 *   states, each padded with zeros to whole pages. The first is complete, and each further one adds to it:
 *     8  magic "mqdqend" and the version, 3
 *     4  length of the state
 *     8  an offset that the partition had reached; it may have gone further since
 *     n  settled offsets, as {@link SettledOffsets} encodes them
 *     4  CRC-32C of all of the state before
 * </pre>
 *
 * Once the additions are as large as a complete state, and in a new process, the file is replaced as an
 * {@link AtomicFile}. Not thread-safe; owned by the partition's thread.
 */
public final class SettledStore {

    private static final int VERSION = 3;
    private static final long MAGIC = 0x6d716471656e6400L + VERSION;

    /**
     * Version 2 of this file has complete states without padding. It belongs to formats 3 and 4 of the data directory.
     */
    private static final long MAGIC_2 = 0x6d716471656e6402L;

    /**
     * Version 1 of this file. In format 2 of the data directory, it has the layout of version 2. In format 1, it has a
     * single state and no length field.
     */
    private static final long MAGIC_1 = 0x6d716471656e6401L;

    private static final int HEADER_BYTES = 2 * Long.BYTES + Integer.BYTES;
    private static final int CRC_BYTES = Integer.BYTES;
    /** A smaller file is not worth replacing. */
    private static final int SMALL_FILE_BYTES = 12 * 1024;

    private final PartitionDirectory directory;
    private final Path file;
    private int fileBytes;
    /** The file that this process wrote; null if the next checkpoint has to create one. */
    private @Nullable FileChannel channel;

    private boolean forced;

    public SettledStore(PartitionDirectory directory) {
        this.directory = directory;
        this.file = directory.path().resolve(PartitionDirectory.SETTLED);
    }

    /**
     * The last checkpoint.
     *
     * @param endOffset an offset that the partition had reached
     * @param last whether it is certain that no later checkpoint was written
     */
    public record State(SettledOffsets settled, long endOffset, boolean last) {

        /** The state if no checkpoint can be read. */
        public static State unknown() {
            return new State(new SettledOffsets(0), 0, false);
        }
    }

    public Path file() {
        return file;
    }

    /** @throws StorageException of kind CORRUPT if the file is corrupt, or NEWER if it has a newer format */
    public State read(UnreadablePages unreadable) {
        byte[] all = unreadable.read(file);
        fileBytes = all.length;
        if (Files.notExists(file)) {
            return State.unknown();
        }
        State state = decode(all);
        return unreadable.isDamaged(file) ? new State(state.settled(), state.endOffset(), false) : state;
    }

    private State decode(byte[] all) {
        ByteBuffer source = ByteBuffer.wrap(all);
        int end = all.length - CRC_BYTES;
        // This detects disk format 1. Format 2 has the same magic number, but has its length where format 1 has the
        // upper half of an offset.
        if (end >= HEADER_BYTES
                && source.getLong(0) == MAGIC_1
                && source.getInt(Long.BYTES) != all.length
                && source.getInt(end) == Block.crc(all, 0, end)) {
            return new State(
                    SettledOffsets.decode(Arrays.copyOfRange(all, 2 * Long.BYTES, end)),
                    source.getLong(Long.BYTES),
                    true);
        }
        SettledOffsets settled = new SettledOffsets(0);
        long endOffset = -1;
        boolean complete = true;
        for (int start = 0; start < all.length; ) {
            int length = all.length - start < HEADER_BYTES ? 0 : source.getInt(start + Long.BYTES);
            int crcAt = length - CRC_BYTES;
            if (length < HEADER_BYTES + CRC_BYTES
                    || length > all.length - start
                    || source.getInt(start + crcAt) != Block.crc(all, start, crcAt)) {
                if (start == 0) {
                    break;
                }
                // These bytes are padding, a torn write or corruption, so continue at the next page.
                complete &= all[start] == 0;
                start = JournalPages.roundUp(start + 1);
                continue;
            }
            long magic = source.getLong(start);
            if (magic != MAGIC && magic != MAGIC_2 && magic != MAGIC_1) {
                throw StorageException.newer(file.toString(), VERSION);
            }
            endOffset = Math.max(endOffset, source.getLong(start + HEADER_BYTES - Long.BYTES));
            SettledOffsets state = SettledOffsets.decode(Arrays.copyOfRange(all, start + HEADER_BYTES, start + crcAt));
            if (start == 0) {
                settled = state;
            } else {
                settled.addAll(state);
            }
            start += length;
        }
        if (endOffset < 0) {
            throw new StorageException(Kind.CORRUPT, file + " is corrupt");
        }
        return new State(settled, endOffset, complete);
    }

    /**
     * Writes a checkpoint. With {@code sync}, the file and its directory entry are fsynced.
     *
     * @param added those of the settled offsets that the previous checkpoint may lack
     */
    void write(SettledOffsets settled, SettledOffsets added, long endOffset, boolean sync) {
        try {
            FileChannel open = channel;
            if (open == null
                    || fileBytes > Math.max(SMALL_FILE_BYTES, 2L * settled.encodedBytes())
                    || (sync && !forced)) {
                replace(encode(settled, endOffset), sync);
            } else {
                add(open, encode(added, endOffset), sync);
            }
        } catch (IOException e) {
            // The next write replaces the file, because no checkpoint may be appended after a torn one.
            close();
            throw DiskErrors.of("cannot write", file, e);
        }
    }

    private void add(FileChannel open, ByteBuffer state, boolean sync) throws IOException {
        while (state.hasRemaining()) {
            fileBytes += open.write(state, fileBytes);
        }
        if (sync) {
            open.force(false);
        }
    }

    private void replace(ByteBuffer state, boolean sync) throws IOException {
        close();
        AtomicFile.replace(directory.disk(), file, state, sync);
        if (sync) {
            directory.sync();
        }
        fileBytes = state.limit();
        forced = sync;
        channel = directory.disk().open(file);
    }

    private static ByteBuffer encode(SettledOffsets settled, long endOffset) {
        int crcAt = HEADER_BYTES + settled.encodedBytes();
        ByteBuffer all = ByteBuffer.allocate(JournalPages.roundUp(crcAt + CRC_BYTES));
        all.putLong(MAGIC).putInt(crcAt + CRC_BYTES).putLong(endOffset);
        settled.encode(all);
        return all.putInt(Block.crc(all.array(), 0, crcAt)).rewind();
    }

    void close() {
        if (channel != null) {
            PartitionDirectory.release(file, channel);
            channel = null;
        }
    }

    long fileBytes() {
        return fileBytes;
    }
}
