package dev.mqttdq.store.disk.log;

import dev.mqttdq.file.Disk;
import java.nio.file.Path;

/**
 * One measurement of a volume.
 *
 * @param totalBytes 0 if it is unknown
 * @param reserveBytes see {@link Disk#reserveBytes}
 */
record VolumeSpace(long freeBytes, long totalBytes, long reserveBytes) {

    /** Logs may grow beyond their guaranteed sizes while this fraction of the volume is free. */
    static final int KEPT_FREE_DIVISOR = 4;

    static VolumeSpace of(Disk disk, Path directory) {
        // The cap keeps sums from overflowing on a file system that reports no limit.
        long free = Math.min(Long.MAX_VALUE / 4, disk.usableBytes(directory));
        return new VolumeSpace(free, disk.totalBytes(directory), disk.reserveBytes(directory));
    }

    /** Negative if less than this fraction of the volume is free. */
    long freeBytesAbove(int divisor) {
        return freeBytes - totalBytes / divisor;
    }

    /**
     * How much the logs may still grow beyond their guaranteed sizes; negative if less than a quarter of the volume is
     * free.
     */
    long spareBytes() {
        return freeBytesAbove(KEPT_FREE_DIVISOR);
    }

    /**
     * Returns the used space. Unlike the free space, it also changes while other programs use the blocks that are
     * reserved for root.
     */
    long usedBytes() {
        return totalBytes - freeBytes;
    }

    VolumeSpace plusFree(long bytes) {
        return new VolumeSpace(freeBytes + bytes, totalBytes, reserveBytes);
    }

    /** This measurement without free space, for a volume whose quota is used up. */
    VolumeSpace exhausted() {
        return new VolumeSpace(0, totalBytes, reserveBytes);
    }
}
