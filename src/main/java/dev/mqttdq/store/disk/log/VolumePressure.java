package dev.mqttdq.store.disk.log;

import java.time.Duration;
import java.time.InstantSource;

/**
 * Tells the large backlogs of a volume when they must give way to a write that has failed for lack of space. Small
 * backlogs may grow into the last quarter, so without this they could fill a volume that holds every guaranteed size.
 * Thread-safe.
 */
final class VolumePressure {

    /** A refusal counts for this long, which exceeds the pause between the retries of a write. */
    private static final long REFUSAL_MILLIS = Duration.ofMinutes(1).toMillis();

    private final InstantSource clock;

    /** The net growth of all logs since the volume last had room. */
    private long grownBytes;

    private long refusedAtMillis;
    private boolean unanswered;
    private boolean quota;

    VolumePressure(InstantSource clock) {
        this.clock = clock;
    }

    synchronized void grown(long bytes) {
        grownBytes += bytes;
    }

    synchronized void hasRoom() {
        grownBytes = 0;
        unanswered = false;
    }

    /** @param despiteFreeSpace true points to a quota, which the free space does not show */
    synchronized void writeRefused(boolean despiteFreeSpace) {
        refusedAtMillis = clock.millis();
        unanswered = true;
        quota = despiteFreeSpace;
    }

    synchronized boolean hasQuota() {
        return quota && isRecent();
    }

    /**
     * Whether the caller must drop this much. It is true once for each refusal, and without a quota only for as much as
     * the logs have grown.
     */
    synchronized boolean tryRelieve(long bytes) {
        boolean due = unanswered && isRecent();
        if (due && (quota || grownBytes >= bytes)) {
            unanswered = false;
            return true;
        }
        return false;
    }

    private boolean isRecent() {
        return Math.abs(clock.millis() - refusedAtMillis) < REFUSAL_MILLIS;
    }
}
