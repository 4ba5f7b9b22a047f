package dev.mqttdq.store.record;

import dev.mqttdq.store.StorageException;
import java.nio.ByteBuffer;

/** A block in either of the layouts that a segment file can have. Immutable. */
public sealed interface StoredBlock permits Block, CompressedBlock {

    long firstOffset();

    long endOffset();

    long startPosition();

    long endPosition();

    /** Its size in a file. */
    int encodedBytes();

    /** The mark after the last record of a commit, in the same layout. */
    StoredBlock endMark();

    /**
     * The block with readable records. Their own checksums are verified on access.
     *
     * @throws StorageException of kind CORRUPT if compressed records are damaged
     */
    Block decompress();

    /**
     * Reads one block without decompressing it.
     *
     * @throws StorageException of kind CORRUPT if this is not a block, or NEWER if its layout is unknown
     */
    static StoredBlock read(ByteBuffer source) {
        return CompressedBlock.isAt(source) ? CompressedBlock.read(source) : Block.read(source);
    }
}
