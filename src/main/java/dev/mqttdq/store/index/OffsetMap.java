package dev.mqttdq.store.index;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A map from offsets, which are added in ascending order. An entry takes 12 bytes, plus up to as much again for removed
 * ones. The entries are in pages, so that growth never copies the whole map. Not thread-safe.
 */
final class OffsetMap<V> {

    private static final int PAGE_ENTRIES = 1_024;

    /** The pages, by the first offset that was added to each. */
    private final TreeMap<Long, Page> pages = new TreeMap<>();

    private final class Page {
        long[] offsets = new long[4];

        /** Null where an entry was removed. */
        List<@Nullable V> values = new ArrayList<>();

        int live;

        void add(long offset, V value) {
            if (values.size() == offsets.length) {
                offsets = Arrays.copyOf(offsets, Math.min(PAGE_ENTRIES, 2 * offsets.length));
            }
            offsets[values.size()] = offset;
            values.add(value);
            live++;
        }

        int indexOf(long offset) {
            return Arrays.binarySearch(offsets, 0, values.size(), offset);
        }

        void compact() {
            long[] oldOffsets = offsets;
            List<@Nullable V> oldValues = values;
            offsets = new long[live];
            values = new ArrayList<>(live);
            live = 0;
            for (int i = 0; i < oldValues.size(); i++) {
                V value = oldValues.get(i);
                if (value != null) {
                    add(oldOffsets[i], value);
                }
            }
        }
    }

    /** The offset must be higher than all that were added before. */
    void add(long offset, V value) {
        if (pages.isEmpty() || pages.lastEntry().getValue().values.size() == PAGE_ENTRIES) {
            pages.put(offset, new Page());
        }
        pages.lastEntry().getValue().add(offset, value);
    }

    @Nullable
    V get(long offset) {
        Map.Entry<Long, Page> entry = pages.floorEntry(offset);
        if (entry == null) {
            return null;
        }
        int index = entry.getValue().indexOf(offset);
        return index < 0 ? null : entry.getValue().values.get(index);
    }

    @Nullable
    V remove(long offset) {
        Map.Entry<Long, Page> entry = pages.floorEntry(offset);
        if (entry == null) {
            return null;
        }
        Page page = entry.getValue();
        int index = page.indexOf(offset);
        V removed = index < 0 ? null : page.values.set(index, null);
        if (removed == null) {
            return null;
        }
        page.live--;
        if (page.live == 0) {
            pages.remove(entry.getKey());
        } else if (2 * page.live < page.values.size()) {
            page.compact();
        }
        return removed;
    }
}
