package dev.mqttdq.store.kafka.log;

import dev.mqttdq.store.record.Block;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The blocks of recently written or read extents of all logs, bounded in bytes. Thread-safe. */
public final class ExtentCache {
    private static final int BLOCK_OVERHEAD_BYTES = 160;

    private final long maxBytes;
    private final Map<Extent, Cached> extents = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    private static final class Cached {
        final NavigableMap<Long, Block> byEndOffset = new TreeMap<>();
        long bytes;
    }

    public ExtentCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** The block that holds the offset; null if it is not cached. */
    synchronized @Nullable Block find(Extent extent, long offset) {
        Cached cached = extents.get(extent);
        Map.Entry<Long, Block> found = cached == null ? null : cached.byEndOffset.higherEntry(offset);
        return found != null && found.getValue().contains(offset) ? found.getValue() : null;
    }

    synchronized void add(Extent extent, List<Block> blocks) {
        Cached cached = extents.computeIfAbsent(extent, any -> new Cached());
        for (Block block : blocks) {
            if (cached.byEndOffset.put(block.endOffset(), block) == null) {
                long size = block.length() + (long) block.count() * Integer.BYTES + BLOCK_OVERHEAD_BYTES;
                cached.bytes += size;
                bytes += size;
            }
        }
        while (bytes > maxBytes && extents.size() > 1) {
            remove(extents.keySet().iterator().next());
        }
    }

    synchronized void remove(Extent extent) {
        Cached removed = extents.remove(extent);
        if (removed != null) {
            bytes -= removed.bytes;
        }
    }
}
