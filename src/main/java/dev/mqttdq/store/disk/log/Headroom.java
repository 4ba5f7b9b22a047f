package dev.mqttdq.store.disk.log;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import java.time.Duration;
import java.time.InstantSource;

/**
 * Refuses appends on a nearly full volume, first those of the largest backlog, so that bridges with a working remote
 * can still store. In addition to the disk's reserve, a log must leave as many bytes free as its backlog has, up to a
 * maximum, the <i>headroom</i>. Many small backlogs could still use all of it, so a log that delivers nothing must
 * leave more. Belongs to the partition's thread.
 */
final class Headroom {

    /** The headroom as a multiple of the reserve: 64 MB, and at most an eighth of the volume. */
    private static final int RESERVES = 4;

    /**
     * After {@link #STALLED_MILLIS} without a delivered or dropped message, a log must leave 16 times its backlog free.
     * This rule demands at most a sixteenth of the headroom (4 MB).
     */
    private static final int STALLED_DIVISOR = 16;

    private static final long STALLED_MILLIS = Duration.ofSeconds(30).toMillis();

    private final PartitionDirectory directory;
    private final InstantSource clock;
    private long usableBytes = Long.MAX_VALUE;
    private boolean progressed = true;
    private long progressedAtMillis;

    Headroom(PartitionDirectory directory, InstantSource clock) {
        this.directory = directory;
        this.clock = clock;
    }

    /** With this much free space, every log may write. */
    static long unrestrictedBytes(long reserveBytes) {
        return (1 + RESERVES) * reserveBytes;
    }

    /** Records that a message was delivered or dropped. */
    void progressed() {
        progressed = true;
    }

    /** The free space at the last append. */
    long freeBytes() {
        return usableBytes;
    }

    /** @throws StorageException of kind FULL if a log with this backlog may not append these bytes */
    void require(long bytes, long backlogBytes) {
        long now = clock.millis();
        if (progressed || backlogBytes == 0 || now < progressedAtMillis) {
            progressed = false;
            progressedAtMillis = now;
        }
        usableBytes = directory.disk().usableBytes(directory.path());
        // This runs for each batch, so the common case makes only one system call.
        if (usableBytes - unrestrictedBytes(Disk.RESERVE_BYTES) >= bytes) {
            return;
        }
        directory.requireRoom(bytes, false);
        long reserve = directory.disk().reserveBytes(directory.path());
        long headroom = RESERVES * reserve;
        long kept = Math.min(backlogBytes, headroom);
        if (now - progressedAtMillis >= STALLED_MILLIS) {
            kept = Math.max(kept, Math.min(kept * STALLED_DIVISOR, headroom / STALLED_DIVISOR));
        }
        if (usableBytes - reserve - bytes < kept) {
            throw new StorageException(
                    StorageException.Kind.FULL,
                    "the disk of " + directory.path() + " is full: the last " + usableBytes
                            + " bytes are kept for bridges and queues with a smaller backlog");
        }
    }
}
