package dev.mqttdq.store.disk.segment;

import dev.mqttdq.store.record.StoredBlock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.type.LongDataType;

/** Tells the records of a segment from their stale copies, which MVStore leaves behind when it rewrites a page. */
public final class LiveBytes {

    private LiveBytes() {}

    /** Whether a reader of the segment sees this byte of a record. */
    public static boolean contain(Path segment, int position, Path scratchFile) throws IOException {
        byte[] bytes = Files.readAllBytes(segment);
        List<ByteBuffer> original = records(Files.write(scratchFile, bytes));
        bytes[position] ^= 1;
        return !records(Files.write(scratchFile, bytes)).equals(original);
    }

    private static List<ByteBuffer> records(Path segment) {
        try (MVStore store =
                new MVStore.Builder().fileName(segment.toString()).readOnly().open()) {
            MVMap<Long, StoredBlock> blocks = store.openMap(
                    "blocks",
                    new MVMap.Builder<Long, StoredBlock>()
                            .keyType(LongDataType.INSTANCE)
                            .valueType(new BlockType()));
            return blocks.values().stream()
                    .map(block -> ByteBuffer.wrap(block.decompress().records()))
                    .toList();
        }
    }
}
