package dev.mqttdq.store.engine;

/** How large the disk engine makes a segment file. */
public final class SegmentSizes {

    private static final long MIN_BYTES = 128 * 1024;

    /** A full partition has at least this many segments, so that disk use follows the backlog closely. */
    private static final int SEGMENTS_IN_LIMIT = 8;

    /**
     * A segment is small enough that this many fit into the free space. Even a log without a backlog may hold a whole
     * segment of settled messages, and many logs share a volume.
     */
    private static final int SEGMENTS_IN_FREE_SPACE = 32;

    private SegmentSizes() {}

    public static long withinLimit(long configuredBytes, long limitBytes) {
        return Math.max(MIN_BYTES, Math.min(configuredBytes, limitBytes / SEGMENTS_IN_LIMIT));
    }

    public static long withinFreeSpace(long segmentBytes, long freeBytes) {
        return Math.min(segmentBytes, Math.max(MIN_BYTES, freeBytes / SEGMENTS_IN_FREE_SPACE));
    }
}
