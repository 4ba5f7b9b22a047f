package dev.mqttdq.store.disk.segment;

import dev.mqttdq.store.record.Block;
import java.nio.ByteBuffer;
import org.h2.mvstore.WriteBuffer;
import org.h2.mvstore.type.BasicDataType;

final class BlockType extends BasicDataType<Block> {

    private static final int OBJECT_BYTES = 80;

    @Override
    public int getMemory(Block block) {
        return OBJECT_BYTES + block.length();
    }

    /** Block sizes vary too much for MVStore to estimate them. */
    @Override
    public boolean isMemoryEstimationAllowed() {
        return false;
    }

    @Override
    public void write(WriteBuffer target, Block block) {
        target.put(block.header()).put(block.records(), 0, block.length());
    }

    @Override
    public Block read(ByteBuffer source) {
        return Block.read(source);
    }

    @Override
    public Block[] createStorage(int size) {
        return new Block[size];
    }
}
