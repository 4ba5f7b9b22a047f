package dev.mqttdq.egress.retry;

import dev.mqttdq.config.settings.ServerAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The topics for which a remote has reported a subscriber, stored as sorted 32-bit hashes in at most 256 KB. With a
 * shorter hash, removing one topic would often remove others. Topics that contain IDs never repeat, so the table starts
 * over when it is full, and it also learns whether new topics usually have a subscriber. Thread-safe.
 */
public final class SubscribedTopics {

    private static final int MAX_TOPICS = 65_536;

    /** After a new topic had no subscriber, this many in a row must have one before the next is expected to. */
    private static final int NEW_TOPICS_NEEDED = 100;

    private int[] hashes;
    private volatile @Nullable ServerAddress heardAt;
    private int size;
    private int newTopicsNeeded;
    private long changes;

    /**
     * Creates an empty table. Until a new topic lacks a subscriber, one new topic with a subscriber is enough to expect
     * one for the next.
     */
    public SubscribedTopics() {
        this(new byte[0], 1);
    }

    /** Reverses {@link #toBytes} and {@link #newTopicsNeeded}. */
    public SubscribedTopics(byte[] stored, int newTopicsNeeded) {
        this.newTopicsNeeded = newTopicsNeeded;
        size = Math.min(stored.length / Integer.BYTES, MAX_TOPICS);
        hashes = new int[size];
        ByteBuffer.wrap(stored).asIntBuffer().get(hashes);
    }

    /** Reads a table of version 1. That has no count, so new topics are not expected to have a subscriber yet. */
    public SubscribedTopics(byte[] stored) {
        this(stored, NEW_TOPICS_NEEDED);
    }

    /**
     * Records that a topic has a subscriber. It is called for every PUBACK of every connector, so it hashes outside the
     * lock.
     */
    public void add(String topic) {
        add(hash(topic));
    }

    private synchronized void add(int hash) {
        if (search(hash) >= 0) {
            return;
        }
        if (size == MAX_TOPICS) {
            size = 0;
        } else if (size == hashes.length) {
            hashes = Arrays.copyOf(hashes, Math.min(2 * size + 16, MAX_TOPICS));
        }
        int index = -search(hash) - 1;
        System.arraycopy(hashes, index, hashes, index + 1, size - index);
        hashes[index] = hash;
        size++;
        newTopicsNeeded = Math.max(0, newTopicsNeeded - 1);
        changes++;
    }

    /** A message has reached no subscriber. A known topic stays known, because its subscriber may return. */
    public void missed(String topic) {
        missed(hash(topic));
    }

    private synchronized void missed(int hash) {
        if (newTopicsNeeded != NEW_TOPICS_NEEDED && search(hash) < 0) {
            newTopicsNeeded = NEW_TOPICS_NEEDED;
            changes++;
        }
    }

    public synchronized void remove(String topic) {
        int index = search(hash(topic));
        if (index >= 0) {
            size--;
            System.arraycopy(hashes, index + 1, hashes, index, size - index);
            changes++;
        }
    }

    /** The number of changes since it was created. */
    public synchronized long changes() {
        return changes;
    }

    public synchronized boolean isEmpty() {
        return size == 0;
    }

    public synchronized boolean contains(String topic) {
        return search(hash(topic)) >= 0;
    }

    /** How many further new topics must have a subscriber before an unknown topic is expected to have one. */
    public synchronized int newTopicsNeeded() {
        return newTopicsNeeded;
    }

    public synchronized byte[] toBytes() {
        ByteBuffer stored = ByteBuffer.allocate(size * Integer.BYTES);
        stored.asIntBuffer().put(hashes, 0, size);
        return stored.array();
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

    /** Whether this is the server at which a message of the bridge has last found a subscriber. */
    public boolean wasHeardAt(ServerAddress server) {
        return server.equals(heardAt);
    }

    public void setHeardAt(ServerAddress server) {
        heardAt = server;
    }
}
