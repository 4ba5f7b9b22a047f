package dev.mqttdq.store.record;

import dev.mqttdq.store.StorageException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * A block of layout 2. All blocks of a compressed segment have it, also those that stay uncompressed. An earlier
 * release then finds no block that it knows, and leaves the file alone instead of salvaging a part of it.
 *
 * <pre>
 * offset  bytes
 *      0     44  the header of a {@link Block}, with layout version 2; its length is that of the uncompressed records
 *     44      4  length of the body
 *     48      4  CRC-32C of the header and the body; 0 if the body is uncompressed
 *     52         body: the records as a raw deflate stream if that is shorter than they are, and otherwise unchanged
 * </pre>
 *
 * No part of a damaged stream is used. It can inflate to copies of earlier records, whose own checksums are valid.
 */
public final class CompressedBlock implements StoredBlock {

    /** The bytes before the body. */
    public static final int PREFIX_BYTES = Block.HEADER_BYTES + 2 * Integer.BYTES;

    /** Larger blocks stay uncompressed. This bounds the time to deflate a block, and the memory to inflate one. */
    static final int MAX_INFLATED_BYTES = 1024 * 1024;

    static final int LAYOUT = 2;

    private static final long MAGIC = Block.MAGIC - 1 + LAYOUT;

    /** Appends wait for the deflater. Level 4 takes half as long again, and saves a tenth at most. */
    private static final int LEVEL = 2;

    /** Has no records. */
    private final Block header;

    private final byte[] body;
    private final int checksum;

    private CompressedBlock(Block header, byte[] body, int checksum) {
        this.header = header;
        this.body = body;
        this.checksum = checksum;
    }

    /** Compresses the records, unless the block is too large or would not shrink. */
    public static CompressedBlock of(Block block) {
        Block header = block.with(new byte[0]);
        byte[] deflated = block.length() == 0 || block.length() > MAX_INFLATED_BYTES ? null : deflate(block);
        if (deflated == null) {
            // Avoid the copy if possible: a very large record fills its array, and a copy would double the memory.
            byte[] records = block.records();
            byte[] body = records.length == block.length() ? records : Arrays.copyOf(records, block.length());
            return new CompressedBlock(header, body, 0);
        }
        return new CompressedBlock(header, deflated, checksum(header, deflated));
    }

    /** Returns null unless the result is shorter than the records. */
    private static byte @Nullable [] deflate(Block block) {
        byte[] deflated = new byte[block.length() - 1];
        Deflater deflater = new Deflater(LEVEL, true);
        try {
            deflater.setInput(block.records(), 0, block.length());
            deflater.finish();
            int length = deflater.deflate(deflated);
            return deflater.finished() ? Arrays.copyOf(deflated, length) : null;
        } finally {
            deflater.end();
        }
    }

    private static int checksum(Block header, byte[] body) {
        CRC32C crc = new CRC32C();
        // A checksum over data that ends with its own checksum is the same for all data, so the header's is left out.
        crc.update(header.header(MAGIC), 0, Block.HEADER_CRC_AT);
        crc.update(body);
        return (int) crc.getValue();
    }

    /** Whether the magic of this layout is at the buffer's position. */
    public static boolean isAt(ByteBuffer source) {
        return source.remaining() >= Long.BYTES && source.getLong(source.position()) == MAGIC;
    }

    /** Like {@link Block#readHeader}, for this layout. */
    public static @Nullable Block readHeader(ByteBuffer source) {
        return Block.readHeader(source, MAGIC);
    }

    /** @throws StorageException of kind CORRUPT if this is not a whole block */
    static CompressedBlock read(ByteBuffer source) {
        Block header = readHeader(source);
        if (header == null || source.remaining() < PREFIX_BYTES - Block.HEADER_BYTES) {
            throw Block.corrupt("the block is truncated or its header is corrupt");
        }
        int length = source.getInt();
        int checksum = source.getInt();
        if (length < 0 || length > Math.min(header.length(), source.remaining())) {
            throw Block.corrupt(
                    "the block at offset " + header.firstOffset() + " is truncated or has a corrupt length");
        }
        byte[] body = new byte[length];
        source.get(body);
        return new CompressedBlock(header, body, checksum);
    }

    /** The encoded bytes before the {@link #body}. */
    public byte[] prefix() {
        return ByteBuffer.allocate(PREFIX_BYTES)
                .put(header.header(MAGIC))
                .putInt(body.length)
                .putInt(checksum)
                .array();
    }

    /** Not copied; it must not change. */
    public byte[] body() {
        return body;
    }

    @Override
    public Block decompress() {
        if (body.length == header.length()) {
            return header.with(body);
        }
        if (header.length() > MAX_INFLATED_BYTES || checksum != checksum(header, body)) {
            throw damaged(null);
        }
        byte[] records = new byte[header.length()];
        Inflater inflater = new Inflater(true);
        try {
            inflater.setInput(body);
            if (inflater.inflate(records) != records.length) {
                throw damaged(null);
            }
            return header.with(records);
        } catch (DataFormatException e) {
            throw damaged(e);
        } finally {
            inflater.end();
        }
    }

    private StorageException damaged(@Nullable Throwable cause) {
        return new StorageException(
                StorageException.Kind.CORRUPT,
                "the compressed records " + firstOffset() + " to " + (endOffset() - 1) + " are corrupt",
                cause);
    }

    @Override
    public long firstOffset() {
        return header.firstOffset();
    }

    @Override
    public long endOffset() {
        return header.endOffset();
    }

    @Override
    public long startPosition() {
        return header.startPosition();
    }

    @Override
    public long endPosition() {
        return header.endPosition();
    }

    @Override
    public int encodedBytes() {
        return PREFIX_BYTES + body.length;
    }

    @Override
    public CompressedBlock endMark() {
        return of(header.endMark());
    }
}
