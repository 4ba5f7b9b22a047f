package dev.mqttdq.store.disk.segment;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.DiskErrors;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.BlockBuilder;
import dev.mqttdq.store.record.CompressedBlock;
import dev.mqttdq.store.record.StoredBlock;
import dev.mqttdq.store.record.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An index in memory of every record that is physically present in a corrupt segment. It is built by scanning for
 * blocks byte by byte, and trusts only checksums. A file never holds two different records for one offset, so any
 * intact copy will do. Anything that looks like a block inside an intact block is payload.
 *
 * <p>The file is only read, so recovery needs no free space. Not thread-safe.
 */
public final class ScannedBlocks {

    private static final Logger LOG = LoggerFactory.getLogger(ScannedBlocks.class);

    private static final int WINDOW_BYTES = 1024 * 1024;
    private static final byte MAGIC_FIRST_BYTE = (byte) (Block.MAGIC >>> 56);

    private final Path file;
    private final Disk disk;
    private final UnreadablePages unreadable;
    private final long from;
    private final long to;
    private final NavigableMap<Long, Run> runs = new TreeMap<>();
    private final TreeSet<Long> commitEnds = new TreeSet<>();
    private long lastCommitFrom;
    private @Nullable StorageException newer;

    /** A block's header and its position in the file. */
    private record Found(long at, Block header, boolean compressed) {}

    /** The readable records of a block, and its size in the file. */
    private record Content(Block records, int encodedBytes) {}

    /**
     * Intact records with consecutive offsets, and the copies of the block that holds them. Positions omit the gaps.
     */
    private record Run(long firstOffset, long endOffset, long startPosition, long endPosition, List<Found> copies) {}

    private ScannedBlocks(Path file, Disk disk, UnreadablePages unreadable, long from, long to) {
        this.file = file;
        this.disk = disk;
        this.unreadable = unreadable;
        this.from = from;
        this.to = to;
    }

    /**
     * Finds the records of {@code [from, to)}.
     *
     * @throws StorageException of kind NEWER if only blocks of a newer format are found. Beside current blocks they are
     *     payload, because a file has one format.
     */
    static ScannedBlocks of(Path file, Disk disk, UnreadablePages unreadable, long from, long to) {
        ScannedBlocks blocks = new ScannedBlocks(file, disk, unreadable, from, to);
        DiskErrors.run("cannot salvage", file, blocks::scan);
        if (blocks.runs.isEmpty() && blocks.newer != null) {
            throw blocks.newer;
        }
        return blocks;
    }

    private void scan() throws IOException {
        try (FileChannel channel = disk.openForReading(file)) {
            NavigableMap<Long, List<Found>> found = find(channel);
            for (List<Found> copies : found.values()) {
                for (StoredRecord record :
                        intact(channel, copies).tailMap(endOffset()).values()) {
                    index(record, copies);
                }
            }
            lastCommitFrom =
                    found.isEmpty() ? from : Objects.requireNonNullElse(commitEnds.floor(found.lastKey()), from);
        }
    }

    @SuppressWarnings("ReferenceEquality") // One list stands for one block.
    private void index(StoredRecord record, List<Found> copies) {
        Run last = runs.isEmpty() ? null : runs.lastEntry().getValue();
        boolean continues = last != null && last.copies() == copies && last.endOffset() == record.offset();
        Run run = new Run(
                last != null && continues ? last.firstOffset() : record.offset(),
                record.offset() + 1,
                last != null && continues ? last.startPosition() : endPosition(),
                endPosition() + record.size(),
                copies);
        runs.put(run.firstOffset(), run);
    }

    /** Whether the file has {@link CompressedBlock}s. */
    boolean isCompressed() {
        return !runs.isEmpty() && runs.firstEntry().getValue().copies().get(0).compressed();
    }

    /** The offset of the first record found. */
    long presentFrom() {
        return runs.isEmpty() ? from : runs.firstKey();
    }

    public long endOffset() {
        return runs.isEmpty() ? from : runs.lastEntry().getValue().endOffset();
    }

    /** The size of all intact records. */
    public long endPosition() {
        return runs.isEmpty() ? 0 : runs.lastEntry().getValue().endPosition();
    }

    /** Where the file's last commit begins. A power failure can have torn only that one. */
    public long lastCommitFrom() {
        return lastCommitFrom;
    }

    /** The missing ranges before the last record, as start offset to end offset. */
    public Map<Long, Long> gaps() {
        Map<Long, Long> gaps = new TreeMap<>();
        long end = from;
        for (Run run : runs.values()) {
            if (end < run.firstOffset()) {
                gaps.put(end, run.firstOffset());
            }
            end = run.endOffset();
        }
        return gaps;
    }

    /** See {@link Segment#blockFrom}. */
    @Nullable
    Block blockFrom(long offset) {
        Map.Entry<Long, Run> entry = runs.floorEntry(offset);
        if (entry == null || entry.getValue().endOffset() <= offset) {
            entry = runs.higherEntry(offset);
        }
        if (entry == null) {
            return null;
        }
        Run run = entry.getValue();
        BlockBuilder block = new BlockBuilder(run.firstOffset(), run.startPosition());
        DiskErrors.run("cannot read", file, () -> {
            try (FileChannel channel = disk.openForReading(file)) {
                intact(channel, run.copies())
                        .subMap(run.firstOffset(), run.endOffset())
                        .values()
                        .forEach(block::add);
            }
        });
        if (block.endOffset() < run.endOffset()) {
            throw new StorageException(StorageException.Kind.CORRUPT, file + " has become more corrupt");
        }
        return block.build(run.copies().get(0).header().writtenAtMillis());
    }

    /** All candidate blocks in the wanted range by first offset, the longest first. */
    private NavigableMap<Long, List<Found>> find(FileChannel channel) throws IOException {
        NavigableMap<Long, List<Found>> found = new TreeMap<>();
        ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES);
        long start = 0;
        while (unreadable.fill(file, channel, window, start) >= Block.HEADER_BYTES) {
            int last = window.limit() - Block.HEADER_BYTES;
            int i = 0;
            while (i <= last) {
                boolean hasMagic = window.get(i) == MAGIC_FIRST_BYTE && Block.isMagic(window.getLong(i));
                Found block = hasMagic ? header(window.duplicate().position(i), start + i) : null;
                if (block == null) {
                    i++;
                } else {
                    i += recordBlock(channel, block, found);
                }
            }
            start += i;
        }
        Comparator<Found> longestFirst =
                Comparator.comparingInt(block -> -block.header().count());
        found.values().forEach(copies -> copies.sort(longestFirst));
        return found;
    }

    private @Nullable Found header(ByteBuffer source, long at) {
        try {
            boolean compressed = CompressedBlock.isAt(source);
            Block header = compressed ? CompressedBlock.readHeader(source) : Block.readHeader(source);
            return header == null ? null : new Found(at, header, compressed);
        } catch (StorageException e) {
            newer = e;
            return null;
        }
    }

    /** Records a block in the wanted range, and returns how many bytes to skip. */
    private int recordBlock(FileChannel channel, Found block, NavigableMap<Long, List<Found>> found)
            throws IOException {
        Block header = block.header();
        if (header.count() == 0) {
            commitEnds.add(header.firstOffset());
            return Block.HEADER_BYTES;
        }
        if (header.endOffset() > from && header.firstOffset() < to) {
            found.computeIfAbsent(header.firstOffset(), offset -> new ArrayList<>())
                    .add(block);
        }
        Map<Long, StoredRecord> intact = new HashMap<>();
        Content content = read(channel, block);
        content.records().collectIntact(header.firstOffset(), header.endOffset(), intact);
        return intact.size() == header.count() ? content.encodedBytes() : 1;
    }

    private Content read(FileChannel channel, Found block) throws IOException {
        Block header = block.header();
        if (!block.compressed()) {
            byte[] records = read(channel, block.at() + Block.HEADER_BYTES, header.length());
            return new Content(header.with(records), header.encodedBytes());
        }
        byte[] encoded = read(channel, block.at(), (long) CompressedBlock.PREFIX_BYTES + header.length());
        try {
            StoredBlock stored = StoredBlock.read(ByteBuffer.wrap(encoded));
            return new Content(stored.decompress(), stored.encodedBytes());
        } catch (StorageException e) {
            LOG.debug("Skipping a corrupt block of {}: {}", file, e.getMessage());
            return new Content(header, Block.HEADER_BYTES);
        }
    }

    /** Reads fewer bytes if the file ends, which a truncated one can do anywhere. */
    private byte[] read(FileChannel channel, long at, long bytes) throws IOException {
        ByteBuffer target = ByteBuffer.allocate((int) Math.max(0, Math.min(bytes, channel.size() - at)));
        unreadable.fill(file, channel, target, at);
        return target.array();
    }

    /** The intact records of the copies of one block, by offset. */
    private NavigableMap<Long, StoredRecord> intact(FileChannel channel, List<Found> copies) throws IOException {
        TreeMap<Long, StoredRecord> records = new TreeMap<>();
        Block longest = copies.get(0).header();
        long wanted = Math.min(to, longest.endOffset()) - Math.max(from, longest.firstOffset());
        for (Found copy : copies) {
            if (records.size() < wanted) {
                StorageException unknown = read(channel, copy).records().collectIntact(from, to, records);
                if (unknown != null) {
                    newer = unknown;
                }
            }
        }
        return records;
    }
}
