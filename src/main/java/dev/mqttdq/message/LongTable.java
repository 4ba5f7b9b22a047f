package dev.mqttdq.message;

/** A hash table of {@code long} values, at 21 to 43 bytes per entry. Entries are never removed. Not thread-safe. */
final class LongTable {

    /** What {@link #get} returns for an unknown key; it cannot be stored. */
    static final long MISSING = 0;

    /** Key and value in turn. */
    private long[] slots = new long[2 * 16];

    private int size;

    int size() {
        return size;
    }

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
