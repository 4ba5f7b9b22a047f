package dev.mqttdq.config.value;

/**
 * Divides the heap of the process. Message buffers take fixed fractions, however many bridges and queues share them;
 * the rest must hold the service itself and the bookkeeping of each configured object.
 */
public record MemoryBudget(long heapBytes) {

    public static final MemoryBudget OF_PROCESS =
            new MemoryBudget(Runtime.getRuntime().maxMemory());

    private static final long MEGABYTE = 1 << 20;
    private static final long LARGEST_MQTT_PACKET = 256 * MEGABYTE - 1;

    /**
     * This and the next two values are lower bounds of the heap that the service, a partition and a connection retain.
     * They are low, so that no configuration that can run is refused.
     */
    private static final long SERVICE_BYTES = 24 * MEGABYTE;

    private static final long PARTITION_BYTES = 16 << 10;
    private static final long CONNECTION_BYTES = 8 << 10;

    /** The memory outside the heap for classes, compiled code and thread stacks, as measured on Java 17. */
    private static final long NATIVE_BYTES = 160 * MEGABYTE;

    /**
     * An estimate of the memory of the whole process with a full heap, for any number of connections. Outgoing messages
     * have a copy in direct buffers, and with TLS an encrypted one. Large incoming packets are collected on the heap.
     */
    public long processBytes() {
        return heapBytes + 2 * bufferBytes() + NATIVE_BYTES;
    }

    /** The bytes for all received messages that are not stored yet; outgoing messages get as much again. */
    public long bufferBytes() {
        return heapBytes / 8;
    }

    /**
     * The largest packet that may be received. It is a small part of the heap, because a message is copied several
     * times on its way to and from the disk, and several partitions do that at once.
     */
    public long packetBytes() {
        return heapBytes / 24;
    }

    public long defaultPacketBytes() {
        return Math.min(LARGEST_MQTT_PACKET, packetBytes());
    }

    /** The largest record that a partition accepts. */
    public long recordBytes() {
        return Math.min(256 * MEGABYTE, heapBytes / 16);
    }

    /** How many partitions may read or write a large record at once. */
    public int largeRecordPermits() {
        return (int) Math.max(2, heapBytes / (128 * MEGABYTE));
    }

    /**
     * How many gaps a partition may track in its set of delivered offsets. Gaps arise where messages of a rejected
     * topic stay queued while later ones are delivered. Each takes about 72 bytes.
     */
    public int settlementGaps() {
        return (int) Math.min(500_000, Math.max(50_000, heapBytes / 16 / 72));
    }

    /**
     * How many messages the bridges may set aside together while their topics wait for a retry. The first one of a
     * topic takes about 1 KB, with the state of that topic.
     */
    public int parkedMessages() {
        return (int) Math.min(Integer.MAX_VALUE, heapBytes / 8 / 1_024);
    }

    /** How many topics the bridges may track together for {@code topic_interval_ms}; each takes about 400 bytes. */
    public int topicIntervals() {
        return (int) Math.min(Integer.MAX_VALUE, heapBytes / 8 / 400);
    }

    /** How many topics the bridges may remember together to protect retained values; each takes up to 43 bytes. */
    public int recentTopics() {
        return (int) Math.min(Integer.MAX_VALUE, heapBytes / 8 / 43);
    }

    /**
     * How many keys the last-value queues and the bridges with {@code keep = latest} may index together; each takes
     * about 112 bytes.
     */
    public long indexedKeys() {
        return heapBytes / 4 / 112;
    }

    /** How many users a password file may have. Each takes about 330 bytes, and twice that while all are replaced. */
    public int passwordFileUsers() {
        return (int) (heapBytes / 2_048);
    }

    /** How many active segment files may stay open; each has a write buffer and a page cache of about 1 MB. */
    public int openSegments() {
        return (int) Math.max(4, heapBytes / 8 / (2 * MEGABYTE));
    }

    /**
     * The bytes for one Prometheus scrape of the fleet's sites. A scrape takes about four times its size, and several
     * can run at once.
     */
    public long fleetBytes() {
        return heapBytes / 16;
    }

    /**
     * The smallest heap for this many partitions and connections. It includes the quarter of the heap that message
     * buffers take.
     */
    public static long requiredHeap(long partitions, long connections) {
        return (SERVICE_BYTES + partitions * PARTITION_BYTES + connections * CONNECTION_BYTES) * 4 / 3;
    }
}
