package dev.mqttdq.bridge.retained;

import java.util.zip.CRC32C;

/** The last payload of the most recently used topics, as checksums. Thread-safe. */
final class RecentValues {

    private static final long ANY_VALUE = -1;
    private static final long REMOVED = -2;

    private final int topics;
    private LongTable current = new LongTable();
    private LongTable previous = new LongTable();

    /** @param topics how many of the last topics it keeps at least; it keeps at most twice as many */
    RecentValues(int topics) {
        this.topics = topics;
    }

    void put(String topic, byte[] payload) {
        put(hash(topic), checksum(payload));
    }

    /** Makes the topic match every payload from now on. */
    void putAny(String topic) {
        put(hash(topic), ANY_VALUE);
    }

    private synchronized void put(long topic, long value) {
        store(topic, get(topic) == ANY_VALUE ? ANY_VALUE : value);
    }

    private void store(long topic, long value) {
        if (current.size() == topics && current.get(topic) == LongTable.MISSING) {
            previous = current;
            current = new LongTable();
        }
        current.put(topic, value);
    }

    private long get(long topic) {
        long value = current.get(topic);
        value = value == LongTable.MISSING ? previous.get(topic) : value;
        return value == REMOVED ? LongTable.MISSING : value;
    }

    synchronized void remove(String topic) {
        long hash = hash(topic);
        if (get(hash) != LongTable.MISSING) {
            store(hash, REMOVED);
        }
    }

    synchronized void clear() {
        current = new LongTable();
        previous = new LongTable();
    }

    synchronized boolean matches(String topic, byte[] payload) {
        long value = get(hash(topic));
        return value != LongTable.MISSING && (value == ANY_VALUE || value == checksum(payload));
    }

    /** Whether the topic is known with another payload. */
    synchronized boolean differs(String topic, byte[] payload) {
        return get(hash(topic)) != LongTable.MISSING && !matches(topic, payload);
    }

    /** FNV-1a; {@link String#hashCode} collides too often among similar topics. */
    private static long hash(String topic) {
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < topic.length(); i++) {
            hash = (hash ^ topic.charAt(i)) * 0x100000001b3L;
        }
        return hash;
    }

    /** Always positive. */
    private static long checksum(byte[] payload) {
        CRC32C crc = new CRC32C();
        crc.update(payload);
        return (payload.length + 1L) << Integer.SIZE | crc.getValue();
    }
}
