package dev.mqttdq.store.disk;

import dev.mqttdq.file.AtomicFile;
import dev.mqttdq.store.Block;
import dev.mqttdq.store.SettledOffsets;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoints of a partition's settled offsets. Losing the file, or its last writes, only causes duplicates.
 *
 * <pre>
 * file  settled, 16 KB or as long as its only state
 *   states, of which the last counts; then zeros. Each:
 *     8  magic "mqdqend" and the version, 2
 *     4  length of the state
 *     8  an offset that the partition had reached; it may have gone further since
 *     n  the settled offsets, as {@link SettledOffsets} encodes them
 *     4  CRC-32C of all of the state before
 * </pre>
 *
 * A state overwrites the zeros. If too few are left, and in a new process, it replaces the file as an {@link AtomicFile}. Not thread-safe; owned by the partition's thread.
 */
final class SettledStore {

    static final String FILE = "settled";

    private static final int VERSION = 2;
    private static final long MAGIC = 0x6d716471656e6400L + VERSION;

    /** Disk format 2 has today's layout under this label. Disk format 1 has one state without a length. */
    private static final long MAGIC_1 = 0x6d716471656e6401L;

    private static final int HEADER_BYTES = 2 * Long.BYTES + Integer.BYTES;
    private static final int CRC_BYTES = Integer.BYTES;
    /** Lets most checkpoints be one short write instead of a new file. */
    private static final int FILE_BYTES = 16 * 1024;

    private final PartitionDirectory directory;
    private final Path file;
    private int fileBytes;
    /** The file that this process wrote; null if the next checkpoint has to create one. */
    private @Nullable FileChannel channel;

    private int position;
    private boolean forced;

    SettledStore(PartitionDirectory directory) {
        this.directory = directory;
        this.file = directory.path().resolve(FILE);
    }

    /**
     * The last checkpoint.
     *
     * @param endOffset an offset that the partition had reached
     * @param last whether it is certain that no later checkpoint was written
     */
    record State(SettledOffsets settled, long endOffset, boolean last) {

        /** The state if no checkpoint can be read. */
        static State unknown() {
            return new State(new SettledOffsets(0), 0, false);
        }
    }

    Path file() {
        return file;
    }

    /** @throws StorageException of kind CORRUPT if the file is corrupt, or NEWER if it has a newer format */
    State read() {
        byte[] all = PartitionDirectory.read(file);
        fileBytes = all == null ? 0 : all.length;
        return all == null ? State.unknown() : decode(all);
    }

    private State decode(byte[] all) {
        ByteBuffer source = ByteBuffer.wrap(all);
        int end = all.length - CRC_BYTES;
        // Format 2 has its length where format 1 has the upper half of an offset.
        if (end >= HEADER_BYTES
                && source.getLong(0) == MAGIC_1
                && source.getInt(Long.BYTES) != all.length
                && source.getInt(end) == Block.crc(all, 0, end)) {
            return new State(
                    SettledOffsets.decode(Arrays.copyOfRange(all, 2 * Long.BYTES, end)),
                    source.getLong(Long.BYTES),
                    true);
        }
        State state = null;
        while (source.hasRemaining() && source.get(source.position()) != 0) {
            int start = source.position();
            int length = source.remaining() < HEADER_BYTES ? 0 : source.getInt(start + Long.BYTES);
            int crcAt = length - CRC_BYTES;
            if (crcAt < HEADER_BYTES
                    || length > source.remaining()
                    || source.getInt(start + crcAt) != Block.crc(all, start, crcAt)) {
                return incomplete(state);
            }
            if (source.getLong(start) != MAGIC && source.getLong(start) != MAGIC_1) {
                throw StorageException.newer(file.toString(), VERSION);
            }
            long endOffset = source.getLong(start + HEADER_BYTES - Long.BYTES);
            byte[] ended = Arrays.copyOfRange(all, start + HEADER_BYTES, start + crcAt);
            state = new State(SettledOffsets.decode(ended), endOffset, true);
            source.position(start + length);
        }
        return state == null ? incomplete(null) : state;
    }

    /** The last write was torn, or the file is corrupt. */
    private State incomplete(@Nullable State before) {
        if (before == null) {
            throw new StorageException(Kind.CORRUPT, file + " is corrupt");
        }
        return new State(before.settled(), before.endOffset(), false);
    }

    /** Writes a checkpoint. With {@code sync}, the file and its directory entry are fsynced. */
    void write(SettledOffsets settled, long endOffset, boolean sync) {
        ByteBuffer state = encode(settled, endOffset);
        try {
            FileChannel open = channel;
            if (open == null || state.limit() > fileBytes - position || (sync && !forced)) {
                replace(state, sync);
            } else {
                add(open, state, sync);
            }
        } catch (IOException e) {
            // No checkpoint may follow a torn one.
            close();
            throw DiskErrors.of("cannot write", file, e);
        }
    }

    private void add(FileChannel open, ByteBuffer state, boolean sync) throws IOException {
        while (state.hasRemaining()) {
            position += open.write(state, position);
        }
        if (sync) {
            open.force(false);
        }
    }

    private void replace(ByteBuffer state, boolean sync) throws IOException {
        close();
        ByteBuffer all =
                ByteBuffer.allocate(Math.max(FILE_BYTES, state.limit())).put(0, state, 0, state.limit());
        AtomicFile.replace(directory.disk(), file, all, sync);
        if (sync) {
            directory.sync();
        }
        fileBytes = all.capacity();
        position = state.limit();
        forced = sync;
        channel = directory.disk().open(file);
    }

    private static ByteBuffer encode(SettledOffsets settled, long endOffset) {
        byte[] ended = settled.encode();
        int crcAt = HEADER_BYTES + ended.length;
        ByteBuffer all = ByteBuffer.allocate(crcAt + CRC_BYTES);
        all.putLong(MAGIC).putInt(all.limit()).putLong(endOffset).put(ended);
        return all.putInt(Block.crc(all.array(), 0, crcAt)).flip();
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
