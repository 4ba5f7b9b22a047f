package dev.mqttdq.store.disk.log;

import java.time.Duration;
import java.time.InstantSource;

/**
 * The space of dropped segments that the file system has not freed yet. btrfs frees a deleted file only at its next
 * commit, and a snapshot keeps it for as long as the snapshot exists.
 *
 * <p>For a minute this space counts as free, so that nothing more is dropped for the same shortage. If none of it has
 * been freed by then, it is <em>overdue</em>: dropping does not help, and stops. Guarded by its {@link VolumePressure}.
 */
final class UnfreedSpace {

    private static final long PATIENCE_MILLIS = Duration.ofMinutes(1).toMillis();

    /**
     * Space counts as freed only if more than this fraction of it is; a smaller change is the normal fluctuation of a
     * volume. The fraction is small, because a file system that compresses frees less than the size of a file.
     */
    private static final int NOTICEABLE_DIVISOR = 10;

    private final InstantSource clock;
    private long bytes;
    private long sinceMillis;
    private long lastUsedBytes;
    private boolean partlyFreed;

    UnfreedSpace(InstantSource clock) {
        this.clock = clock;
    }

    /** @param after measured after their deletion */
    void add(long deletedBytes, VolumeSpace after) {
        if (bytes == 0) {
            sinceMillis = clock.millis();
            partlyFreed = false;
        }
        bytes += deletedBytes;
        lastUsedBytes = after.usedBytes();
    }

    /** Notes what has been freed since the last measurement. */
    void measured(VolumeSpace space) {
        if (bytes == 0 || space.totalBytes() == 0) {
            return;
        }
        long freed = lastUsedBytes - space.usedBytes();
        lastUsedBytes = space.usedBytes();
        if (freed > bytes / NOTICEABLE_DIVISOR) {
            bytes = Math.max(0, bytes - freed);
            partlyFreed = true;
        }
        if (hasWaitedLongEnough() && (partlyFreed || space.spareBytes() > 0)) {
            bytes = 0;
        }
    }

    /** The space that still counts as free. */
    long expectedBytes() {
        return hasWaitedLongEnough() ? 0 : bytes;
    }

    boolean isOverdue() {
        return bytes > 0 && !partlyFreed && hasWaitedLongEnough();
    }

    private boolean hasWaitedLongEnough() {
        return Math.abs(clock.millis() - sinceMillis) >= PATIENCE_MILLIS;
    }
}
