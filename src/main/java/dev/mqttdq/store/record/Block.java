package dev.mqttdq.store.record;

import dev.mqttdq.store.RecordSize;
import dev.mqttdq.store.StorageException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consecutive records of a segment; the unit of reading. Immutable.
 *
 * <pre>
 * offset  bytes
 *      0      8  magic "mqdqblk" and the layout version, 1
 *      8      8  offset of the first record
 *     16      8  position of the first record: bytes of all records before it in its file
 *     24      8  wall clock time of writing, in milliseconds since the epoch
 *     32      4  number of records; 0 in an end mark, whose offset and position are those of the next record
 *     36      4  length of the records that follow, in bytes
 *     40      4  CRC-32C of the 40 bytes before
 *     44         records, each: length of the body (4), CRC-32C of the body (4), body
 * </pre>
 *
 * A {@link CompressedBlock} has layout version 2. All numbers are big-endian. The magic and the checksums let a block
 * be found again in a file whose index is lost.
 *
 * @param records not copied; only the first {@code length} bytes belong to this block and must not change
 * @param starts where each record begins, up to the first with an invalid length
 */
public record Block(
        long firstOffset, long startPosition, long writtenAtMillis, int count, byte[] records, int length, int[] starts)
        implements StoredBlock {

    public static final int HEADER_BYTES = 44;
    public static final int RECORD_HEADER_BYTES = RecordSize.HEADER_BYTES;

    /** The first eight bytes of every block: "mqdqblk", version 1. */
    public static final long MAGIC = 0x6d716471626c6b01L;

    private static final int VERSION_MASK = 0xff;

    private static final Logger LOG = LoggerFactory.getLogger(Block.class);

    static final int HEADER_CRC_AT = 40;

    Block(long firstOffset, long startPosition, long writtenAtMillis, int count, byte[] records, int length) {
        this(firstOffset, startPosition, writtenAtMillis, count, records, length, starts(count, records, length));
    }

    private static int[] starts(int count, byte[] records, int length) {
        int end = Math.min(length, records.length);
        int[] found = new int[Math.min(count, end / (RECORD_HEADER_BYTES + RecordCodec.SMALLEST_BYTES))];
        ByteBuffer all = ByteBuffer.wrap(records);
        int at = 0;
        for (int i = 0; i < found.length; i++) {
            int bodyLength = at <= end - RECORD_HEADER_BYTES ? all.getInt(at) : -1;
            if (bodyLength < RecordCodec.SMALLEST_BYTES || bodyLength > end - at - RECORD_HEADER_BYTES) {
                return Arrays.copyOf(found, i);
            }
            found[i] = at;
            at += RECORD_HEADER_BYTES + bodyLength;
        }
        return found;
    }

    @Override
    public Block decompress() {
        return this;
    }

    @Override
    public Block endMark() {
        return new Block(endOffset(), endPosition(), writtenAtMillis, 0, new byte[0], 0);
    }

    @Override
    public long endOffset() {
        return firstOffset + count;
    }

    @Override
    public long endPosition() {
        return startPosition + length;
    }

    @Override
    public int encodedBytes() {
        return HEADER_BYTES + length;
    }

    public boolean contains(long offset) {
        return offset >= firstOffset && offset < endOffset();
    }

    /**
     * The position of a record.
     *
     * @throws StorageException of kind CORRUPT if an earlier record has an invalid length
     */
    public long position(long offset) {
        return startPosition + start(offset);
    }

    private int start(long offset) {
        int index = Math.toIntExact(offset - firstOffset);
        if (index >= starts.length) {
            throw corrupt("record " + offset + " follows a record with a corrupt length");
        }
        return starts[index];
    }

    /**
     * One record of this block.
     *
     * @throws StorageException of kind CORRUPT if its checksum is wrong, of kind NEWER if a newer version wrote it
     */
    public StoredRecord record(long offset) {
        int start = start(offset);
        ByteBuffer all = ByteBuffer.wrap(records);
        int bodyLength = all.getInt(start);
        int expected = all.getInt(start + 4);
        int body = start + RECORD_HEADER_BYTES;
        int actual = crc(records, body, bodyLength);
        if (actual != expected) {
            throw corrupt("record " + offset + " has checksum " + Integer.toHexString(actual) + " instead of "
                    + Integer.toHexString(expected));
        }
        // The checksum is correct, so an unknown layout is a newer one and not corruption.
        RecordCodec.requireKnown(records[body]);
        return new StoredRecord(offset, records, body, bodyLength);
    }

    /**
     * Adds the intact records of {@code [from, to)} that the map lacks.
     *
     * @return the error for a record that was skipped because a newer version wrote it; null if there is none
     */
    @Nullable
    public StorageException collectIntact(long from, long to, Map<Long, StoredRecord> found) {
        StorageException newer = null;
        long end = Math.min(to, firstOffset + starts.length);
        for (long offset = Math.max(from, firstOffset); offset < end; offset++) {
            try {
                found.putIfAbsent(offset, record(offset));
            } catch (StorageException e) {
                LOG.debug("Skipping a corrupt record: {}", e.getMessage());
                if (e.kind() == StorageException.Kind.NEWER) {
                    newer = e;
                }
            }
        }
        return newer;
    }

    /** The records of this block that follow those of a shorter one with the same first record. */
    public Block behind(Block shorter) {
        return new Block(
                shorter.endOffset(),
                shorter.endPosition(),
                writtenAtMillis,
                count - shorter.count,
                Arrays.copyOfRange(records, shorter.length, length),
                length - shorter.length);
    }

    /** A copy with these records, the last of which may be truncated. */
    public Block with(byte[] newRecords) {
        return new Block(firstOffset, startPosition, writtenAtMillis, count, newRecords, length);
    }

    /** The encoded header. */
    public byte[] header() {
        return header(MAGIC);
    }

    byte[] header(long magic) {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        header.putLong(magic)
                .putLong(firstOffset)
                .putLong(startPosition)
                .putLong(writtenAtMillis)
                .putInt(count)
                .putInt(length);
        header.putInt(crc(header.array(), 0, HEADER_CRC_AT));
        return header.array();
    }

    /**
     * Reads one block with its records. Their checksums are verified on access.
     *
     * @throws StorageException of kind CORRUPT if this is not a block
     */
    public static Block read(ByteBuffer source) {
        Block header = readHeader(source);
        if (header == null || source.remaining() < header.length) {
            throw corrupt("the block is truncated or its header is corrupt");
        }
        byte[] records = new byte[header.length];
        source.get(records);
        return header.with(records);
    }

    /** Whether these are the first eight bytes of a block of any version. */
    public static boolean isMagic(long bytes) {
        return (bytes & ~VERSION_MASK) == (MAGIC & ~VERSION_MASK);
    }

    /**
     * Reads only the header, so the result has no records. Null if this is not a block header.
     *
     * @throws StorageException of kind NEWER if a newer version wrote it
     */
    public static @Nullable Block readHeader(ByteBuffer source) {
        return readHeader(source, MAGIC);
    }

    static @Nullable Block readHeader(ByteBuffer source, long expectedMagic) {
        byte[] header = new byte[HEADER_BYTES];
        if (source.remaining() < HEADER_BYTES) {
            return null;
        }
        source.get(header);
        ByteBuffer fields = ByteBuffer.wrap(header);
        long magic = fields.getLong();
        if (!isMagic(magic) || fields.getInt(HEADER_CRC_AT) != crc(header, 0, HEADER_CRC_AT)) {
            return null;
        }
        if (magic != expectedMagic) {
            throw StorageException.newer("a block of layout " + (magic & VERSION_MASK), CompressedBlock.LAYOUT);
        }
        long firstOffset = fields.getLong();
        long startPosition = fields.getLong();
        long writtenAtMillis = fields.getLong();
        int count = fields.getInt();
        int length = fields.getInt();
        // Check that the fields are plausible, because a payload may look like a header.
        return count < 0 || length < 0 || count > length / (RECORD_HEADER_BYTES + RecordCodec.SMALLEST_BYTES)
                ? null
                : new Block(firstOffset, startPosition, writtenAtMillis, count, new byte[0], length);
    }

    public static int crc(byte[] bytes, int from, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, length);
        return (int) crc.getValue();
    }

    static StorageException corrupt(String message) {
        return new StorageException(StorageException.Kind.CORRUPT, message);
    }
}
