package dev.mqttdq.egress.retry;

import java.util.BitSet;

/**
 * The topics for which a remote has reported a subscriber. It holds one bit for each hash, which bounds its size to
 * 8 KB. A collision lets a topic wait that never had a subscriber. Thread-safe.
 */
public final class SubscribedTopics {

    private static final int HASH_BITS = 16;

    private final BitSet hashes;
    private long changes;

    public SubscribedTopics() {
        hashes = new BitSet();
    }

    /** Reverses {@link #toBytes}. */
    public SubscribedTopics(byte[] stored) {
        hashes = BitSet.valueOf(stored);
    }

    public synchronized void add(String topic) {
        set(topic, true);
    }

    public synchronized void remove(String topic) {
        set(topic, false);
    }

    private void set(String topic, boolean subscribed) {
        int hash = hash(topic);
        if (hashes.get(hash) != subscribed) {
            hashes.set(hash, subscribed);
            changes++;
        }
    }

    /** The number of changes since it was created. */
    public synchronized long changes() {
        return changes;
    }

    public synchronized boolean contains(String topic) {
        return hashes.get(hash(topic));
    }

    public synchronized byte[] toBytes() {
        return hashes.toByteArray();
    }

    /** Fibonacci hashing. The result is stored, so it must stay the same in every release. */
    private static int hash(String topic) {
        return (topic.hashCode() * 0x9E3779B9) >>> (Integer.SIZE - HASH_BITS);
    }
}
