package dev.mqttdq.store.disk.segment;

import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.CompressedBlock;
import dev.mqttdq.store.record.StoredBlock;
import java.nio.ByteBuffer;
import org.h2.mvstore.WriteBuffer;
import org.h2.mvstore.type.BasicDataType;

final class BlockType extends BasicDataType<StoredBlock> {

    private static final int OBJECT_BYTES = 80;

    @Override
    public int getMemory(StoredBlock block) {
        return OBJECT_BYTES + block.encodedBytes();
    }

    /** Block sizes vary too much for MVStore to estimate them. */
    @Override
    public boolean isMemoryEstimationAllowed() {
        return false;
    }

    @Override
    public void write(WriteBuffer target, StoredBlock block) {
        if (block instanceof CompressedBlock compressed) {
            target.put(compressed.prefix()).put(compressed.body());
        } else if (block instanceof Block plain) {
            target.put(plain.header()).put(plain.records(), 0, plain.length());
        }
    }

    @Override
    public StoredBlock read(ByteBuffer source) {
        return StoredBlock.read(source);
    }

    @Override
    public StoredBlock[] createStorage(int size) {
        return new StoredBlock[size];
    }
}
