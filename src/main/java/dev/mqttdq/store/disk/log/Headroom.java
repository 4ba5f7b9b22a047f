package dev.mqttdq.store.disk.log;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import java.time.Duration;
import java.time.InstantSource;

/**
 * Keeps the last part of a volume for the logs that keep up. Beyond the disk's reserve, a log must leave as much free
 * as its backlog takes, up to the headroom. Large backlogs therefore stop first. Many small ones could still take it
 * all, so one that does not move gets only a small share of the last megabytes.
 * Belongs to the partition's thread.
 */
final class Headroom {

    /** The headroom as a multiple of the reserve: 64 MB, and at most an eighth of the volume. */
    private static final int RESERVES = 4;

    /** A log that keeps up may hold a whole segment of settled messages, so this many must fit the free space. */
    private static final int SEGMENTS_IN_ROOM = 32;

    /** The last 4 MB of the headroom are this fraction of it, and a stalled log gets this fraction of them. */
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

    /** A message was settled. */
    void progressed() {
        progressed = true;
    }

    /** The largest segment that suits the free space at the last append. */
    long segmentBytes() {
        return usableBytes / SEGMENTS_IN_ROOM;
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
