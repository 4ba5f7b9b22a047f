package dev.mqttdq.cache;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A map in insertion order that evicts its oldest entry when it exceeds its capacity. It keeps clients and topics from
 * exhausting the heap with new keys. Not thread-safe.
 */
public final class BoundedMap<K extends @Nullable Object, V> extends LinkedHashMap<K, V> {

    private static final long serialVersionUID = 1L;

    private final long capacity;

    public BoundedMap(long capacity) {
        // Start small, because the listener has such maps for each client.
        super(2);
        this.capacity = capacity;
    }

    /** Creates a set that evicts its oldest element in the same way. */
    public static <E> Set<E> newSet(int capacity) {
        return Collections.newSetFromMap(new BoundedMap<>(capacity));
    }

    /** Puts an entry at the end of the order, whereas {@link #put} leaves a known key at its position. */
    public void putLast(K key, V value) {
        remove(key);
        put(key, value);
    }

    @Override
    protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
        return size() > capacity;
    }
}
