package dev.mqttdq.bridge.retained;

import dev.mqttdq.egress.flow.RecentTopics;
import dev.mqttdq.egress.flow.SharedLimit;
import java.util.zip.CRC32C;

/** The last payload of the most recently used topics, as checksums. Thread-safe. */
final class RecentValues {

    private static final long ANY_VALUE = -1;
    private static final long REMOVED = -2;

    private final RecentTopics values;

    /** @param topics how many of the last topics it keeps if the limit allows; it keeps at most twice as many */
    RecentValues(int topics, SharedLimit limit) {
        values = new RecentTopics(topics, limit);
    }

    void put(String topic, byte[] payload) {
        put(topic, checksum(payload));
    }

    /** Makes the topic match every payload from now on. */
    void putAny(String topic) {
        put(topic, ANY_VALUE);
    }

    private synchronized void put(String topic, long value) {
        values.put(topic, get(topic) == ANY_VALUE ? ANY_VALUE : value);
    }

    private long get(String topic) {
        long value = values.get(topic);
        return value == REMOVED ? RecentTopics.MISSING : value;
    }

    synchronized void remove(String topic) {
        if (get(topic) != RecentTopics.MISSING) {
            values.put(topic, REMOVED);
        }
    }

    synchronized void clear() {
        values.clear();
    }

    synchronized void close() {
        values.close();
    }

    synchronized boolean matches(String topic, byte[] payload) {
        long value = get(topic);
        return value != RecentTopics.MISSING && (value == ANY_VALUE || value == checksum(payload));
    }

    /** Whether the topic is known with another payload. */
    synchronized boolean differs(String topic, byte[] payload) {
        return get(topic) != RecentTopics.MISSING && !matches(topic, payload);
    }

    /** The payload's length and CRC in one number. It is always positive, unlike the special values. */
    private static long checksum(byte[] payload) {
        CRC32C crc = new CRC32C();
        crc.update(payload);
        return (payload.length + 1L) << Integer.SIZE | crc.getValue();
    }
}
