package dev.mqttdq.egress.retry;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * The topics for which a remote has reported a subscriber, as sorted 32-bit hashes of at most 256 KB. A shorter hash
 * would let the removal of one topic remove others. A full table cannot tell which topics it has missed, so it contains
 * every topic from then on. Thread-safe.
 */
public final class SubscribedTopics {

    private static final int MAX_TOPICS = 65_536;

    private int[] hashes;
    private int size;
    private long changes;

    public SubscribedTopics() {
        hashes = new int[0];
    }

    /** Reverses {@link #toBytes}. */
    public SubscribedTopics(byte[] stored) {
        size = Math.min(stored.length / Integer.BYTES, MAX_TOPICS);
        hashes = new int[size];
        ByteBuffer.wrap(stored).asIntBuffer().get(hashes);
    }

    /** Every PUBACK of every connector calls it, so it hashes outside the lock. */
    public void add(String topic) {
        add(hash(topic));
    }

    private synchronized void add(int hash) {
        int found = search(hash);
        if (found >= 0 || isFull()) {
            return;
        }
        if (size == hashes.length) {
            hashes = Arrays.copyOf(hashes, Math.min(2 * size + 16, MAX_TOPICS));
        }
        int index = -found - 1;
        System.arraycopy(hashes, index, hashes, index + 1, size - index);
        hashes[index] = hash;
        size++;
        changes++;
    }

    public synchronized void remove(String topic) {
        int index = search(hash(topic));
        if (index < 0 || isFull()) {
            return;
        }
        size--;
        System.arraycopy(hashes, index + 1, hashes, index, size - index);
        changes++;
    }

    /** The number of changes since it was created. */
    public synchronized long changes() {
        return changes;
    }

    public synchronized boolean contains(String topic) {
        return isFull() || search(hash(topic)) >= 0;
    }

    public synchronized byte[] toBytes() {
        ByteBuffer stored = ByteBuffer.allocate(size * Integer.BYTES);
        stored.asIntBuffer().put(hashes, 0, size);
        return stored.array();
    }

    private boolean isFull() {
        return size == MAX_TOPICS;
    }

    private int search(int hash) {
        return Arrays.binarySearch(hashes, 0, size, hash);
    }

    /** The result is stored, so it must stay the same in every release. */
    private static int hash(String topic) {
        CRC32C checksum = new CRC32C();
        checksum.update(topic.getBytes(StandardCharsets.UTF_8));
        return (int) checksum.getValue();
    }
}
