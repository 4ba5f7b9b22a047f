package dev.mqttdq.store.disk.log;

import dev.mqttdq.message.Printable;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Tracks the sizes of the open logs, so that a full volume can be explained. Thread-safe. */
final class VolumeUsage {

    private static final int MAX_NAMED = 3;
    private static final long MEGABYTE = 1 << 20;

    private final Set<Entry> entries = ConcurrentHashMap.newKeySet();

    /** @param owner the bridge or queue */
    Entry add(String volume, String owner) {
        Entry entry = new Entry(volume, owner);
        entries.add(entry);
        return entry;
    }

    /** One open log. */
    final class Entry {

        private final String volume;
        private final String owner;
        private volatile long bytes;

        private Entry(String volume, String owner) {
            this.volume = volume;
            this.owner = owner;
        }

        void update(long storedBytes) {
            bytes = storedBytes;
        }

        void remove() {
            entries.remove(this);
        }

        /** Names the largest users of this log's volume. */
        String describeVolume(long usedBytes) {
            Map<String, Long> sizes = new TreeMap<>();
            entries.stream()
                    .filter(entry -> entry.volume.equals(volume))
                    .forEach(entry -> sizes.merge(entry.owner, entry.bytes, Long::sum));
            long known = sizes.values().stream().mapToLong(Long::longValue).sum();
            sizes.put("orphaned queues or other files", usedBytes - known);
            String largest = sizes.entrySet().stream()
                    .filter(size -> size.getValue() >= MEGABYTE)
                    .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                    .limit(MAX_NAMED)
                    .map(size -> Printable.of(size.getKey()) + " (" + size.getValue() / MEGABYTE + " MB)")
                    .collect(Collectors.joining(", "));
            return largest.isEmpty() ? "" : "; the space is held by " + largest;
        }
    }
}
