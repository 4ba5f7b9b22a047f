package dev.mqttdq.store.kafka.log;

import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.BlockBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Collects records, in order of their offsets, into the body of a {@link LogEntry}. An instance is used once. */
final class EntryBuilder {
    private final List<Block> finished = new ArrayList<>();
    private BlockBuilder current = new BlockBuilder(0, 0);

    /** The builder that the next record must be added to. */
    BlockBuilder next(long offset, long bytes) {
        if (current.endOffset() != offset || !current.hasRoom(bytes)) {
            finishBlock();
            current = new BlockBuilder(offset, 0);
        }
        return current;
    }

    private void finishBlock() {
        if (current.length() > 0) {
            Block block = current.build(0);
            // Trim the array of a block that is less than half full. Scattered records make many small blocks, whose
            // unused capacity would add up.
            finished.add(
                    block.length() < block.records().length / 2
                            ? block.with(Arrays.copyOf(block.records(), block.length()))
                            : block);
        }
    }

    byte[] encode() {
        finishBlock();
        ByteBuffer body = ByteBuffer.allocate(
                finished.stream().mapToInt(Block::encodedBytes).sum());
        finished.forEach(block -> body.put(block.header()).put(block.records(), 0, block.length()));
        return body.array();
    }

    static List<Block> decode(byte[] body) {
        List<Block> blocks = new ArrayList<>();
        for (ByteBuffer rest = ByteBuffer.wrap(body); rest.hasRemaining(); ) {
            blocks.add(Block.read(rest));
        }
        return blocks;
    }
}
