package dev.mqttdq.egress.flow;

import org.jspecify.annotations.Nullable;

/**
 * Maps each of the most recently written topics to a {@code long} value. All such tables of the process share a limit,
 * at which they forget topics sooner. Not thread-safe.
 */
public final class RecentTopics {

    /** What {@link #get} returns for an unknown topic; it cannot be stored. */
    public static final long MISSING = 0;

    private final int topics;
    private final SharedLimit limit;
    private LongTable current = new LongTable();
    private LongTable previous = new LongTable();

    /** Null until the first topic, so that the many unused tables do not reduce the guaranteed part of the others. */
    private SharedLimit.@Nullable Share share;

    /** @param topics how many of the last topics it keeps if the limit allows; it keeps at most twice as many */
    public RecentTopics(int topics, SharedLimit limit) {
        this.topics = topics;
        this.limit = limit;
    }

    public long get(String topic) {
        long hash = hash(topic);
        long value = current.get(hash);
        return value == MISSING ? previous.get(hash) : value;
    }

    public void put(String topic, long value) {
        long hash = hash(topic);
        if (current.get(hash) == MISSING && current.size >= Math.min(topics, share().limit() / 2)) {
            previous = current;
            current = new LongTable();
        }
        current.put(hash, value);
        share().use(current.size + previous.size);
    }

    private SharedLimit.Share share() {
        if (share == null) {
            share = limit.join();
        }
        return share;
    }

    public void clear() {
        current = new LongTable();
        previous = new LongTable();
        if (share != null) {
            share.use(0);
        }
    }

    /** Leaves its part of the limit to the other tables. It stays usable, because its bridge may still be stopping. */
    public void close() {
        share().close();
    }

    /**
     * The 64-bit FNV-1a hash, which stands for the topic in the tables. {@link String#hashCode} collides too often
     * among similar topics.
     */
    private static long hash(String topic) {
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < topic.length(); i++) {
            hash = (hash ^ topic.charAt(i)) * 0x100000001b3L;
        }
        return hash;
    }

    /** A hash table of {@code long} values, at 21 to 43 bytes per entry. Entries are never removed. */
    private static final class LongTable {

        /** Each key is at an even index, and is followed by its value. */
        private long[] slots = new long[2 * 16];

        private int size;

        long get(long key) {
            return slots[indexOf(key) + 1];
        }

        void put(long key, long value) {
            int index = indexOf(key);
            if (slots[index + 1] == MISSING) {
                size++;
            }
            slots[index] = key;
            slots[index + 1] = value;
            if (size > slots.length / 2 * 3 / 4) {
                grow();
            }
        }

        private int indexOf(long key) {
            int mask = slots.length - 1;
            int index = (Long.hashCode(key) << 1) & mask;
            while (slots[index + 1] != MISSING && slots[index] != key) {
                index = (index + 2) & mask;
            }
            return index;
        }

        private void grow() {
            long[] old = slots;
            slots = new long[2 * old.length];
            size = 0;
            for (int index = 0; index < old.length; index += 2) {
                if (old[index + 1] != MISSING) {
                    put(old[index], old[index + 1]);
                }
            }
        }
    }
}
