package dev.mqttdq.store.disk;

import dev.mqttdq.store.Block;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Recovers every record that is physically present in a corrupt segment, without its index: it scans for blocks byte by byte and trusts
 * only checksums. A file never holds two different records for one offset, so any intact copy will do. Anything that looks like a block
 * inside an intact block is payload.
 */
final class SegmentSalvage {

    private static final int WINDOW_BYTES = 1024 * 1024;
    private static final long IN_JOURNAL = -1;
    private static final byte MAGIC_FIRST_BYTE = (byte) (Block.MAGIC >>> 56);

    private final FileChannel damaged;
    private final long from;
    private final long to;
    private final @Nullable Block journal;
    private @Nullable StorageException newer;

    /** A block's header and its position in the corrupt file, or the journal's whole block. */
    private record Found(long at, Block header) {}

    private SegmentSalvage(FileChannel damaged, long from, long to, @Nullable Block journal) {
        this.damaged = damaged;
        this.from = from;
        this.to = to;
        this.journal = journal;
    }

    /**
     * Copies the records of {@code [from, to)}.
     *
     * @param journal the content of the {@link Journal}, which the file may hold too; null if it is empty
     * @throws StorageException of kind NEWER if only blocks of a newer format are found. Beside current blocks they are payload, because
     *     a file has one format.
     */
    static void copy(Path damaged, long from, long to, @Nullable Block journal, SegmentWriter target) {
        try (FileChannel channel = FileChannel.open(damaged, StandardOpenOption.READ)) {
            SegmentSalvage salvage = new SegmentSalvage(channel, from, to, journal);
            boolean nothing = true;
            for (List<Found> copies : salvage.find().values()) {
                for (StoredRecord intact : salvage.intact(copies)) {
                    target.add(intact);
                    nothing = false;
                }
            }
            if (nothing && salvage.newer != null) {
                throw salvage.newer;
            }
        } catch (IOException e) {
            throw DiskErrors.of("cannot salvage", damaged, e);
        }
    }

    /** All candidate blocks in the wanted range by first offset, the longest first. */
    private NavigableMap<Long, List<Found>> find() throws IOException {
        NavigableMap<Long, List<Found>> found = new TreeMap<>();
        if (journal != null) {
            // If the file has these records, they begin one of its blocks.
            note(new Found(IN_JOURNAL, journal), found);
        }
        ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES);
        long start = 0;
        while (fill(window, start) >= Block.HEADER_BYTES) {
            int last = window.limit() - Block.HEADER_BYTES;
            int i = 0;
            while (i <= last) {
                Block header = window.get(i) == MAGIC_FIRST_BYTE && Block.isMagic(window.getLong(i))
                        ? header(window.duplicate().position(i))
                        : null;
                i += header == null ? 1 : note(new Found(start + i, header), found);
            }
            start += i;
        }
        Comparator<Found> longestFirst =
                Comparator.comparingInt(block -> -block.header().count());
        found.values().forEach(copies -> copies.sort(longestFirst));
        return found;
    }

    private @Nullable Block header(ByteBuffer source) {
        try {
            return Block.readHeader(source);
        } catch (StorageException e) {
            newer = e;
            return null;
        }
    }

    /** Records a block in the wanted range, and returns how many bytes to skip. */
    private int note(Found block, NavigableMap<Long, List<Found>> found) throws IOException {
        Block header = block.header();
        if (header.count() == 0) {
            return Block.HEADER_BYTES;
        }
        if (header.endOffset() > from && header.firstOffset() < to) {
            found.computeIfAbsent(header.firstOffset(), offset -> new ArrayList<>())
                    .add(block);
        }
        Map<Long, StoredRecord> intact = new HashMap<>();
        read(block).collectIntact(header.firstOffset(), header.endOffset(), intact);
        return intact.size() == header.count() ? header.encodedBytes() : 1;
    }

    private Block read(Found block) throws IOException {
        if (block.at() == IN_JOURNAL) {
            return block.header();
        }
        long at = block.at() + Block.HEADER_BYTES;
        // A truncated file can end anywhere.
        int length = (int) Math.min(block.header().length(), damaged.size() - at);
        ByteBuffer records = ByteBuffer.allocate(length);
        fill(records, at);
        return block.header().with(records.array());
    }

    /** The intact records of the copies of one block, in order. */
    private Collection<StoredRecord> intact(List<Found> copies) throws IOException {
        TreeMap<Long, StoredRecord> records = new TreeMap<>();
        Block longest = copies.get(0).header();
        long wanted = Math.min(to, longest.endOffset()) - Math.max(from, longest.firstOffset());
        for (Found copy : copies) {
            if (records.size() < wanted) {
                StorageException unknown = read(copy).collectIntact(from, to, records);
                newer = unknown == null ? newer : unknown;
            }
        }
        return records.values();
    }

    /** Fills the buffer from a file position until the file ends, and returns the number of bytes read. */
    private int fill(ByteBuffer target, long from) throws IOException {
        target.clear();
        int count = 0;
        while (target.hasRemaining() && count >= 0) {
            count = damaged.read(target, from + target.position());
        }
        return target.flip().limit();
    }
}
