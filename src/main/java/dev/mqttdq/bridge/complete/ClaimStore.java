package dev.mqttdq.bridge.complete;

import dev.mqttdq.bridge.complete.ClaimFile.Content;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.store.StorageException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@link ClaimFile} true, with few writes. The file may claim less than is known, but never more, so it is
 * deleted before a loss and written again later.
 *
 * <p>Thread-safe. Only {@link #isDue} never blocks.
 */
final class ClaimStore {

    private static final Logger log = LoggerFactory.getLogger(ClaimStore.class);

    /** The time from a deletion or a write until the next write. An overflow that goes on therefore writes nothing. */
    private static final long PAUSE_MILLIS = Duration.ofMinutes(1).toMillis();

    /**
     * The interval of writes while nothing happens. After a power failure, the end of the period is up to this much
     * earlier until the bridge has caught up.
     */
    private static final long INTERVAL_MILLIS = Duration.ofHours(6).toMillis();

    /** A period whose end lags this much is written, because a restart would otherwise set it back for long. */
    private static final long OUTAGE_MILLIS = Duration.ofMinutes(10).toMillis();

    private final String bridge;
    private final ClaimFile file;
    private final InstantSource clock;
    private final RepeatedWarning failures;

    /** What the file holds; null if it is absent, or is to be deleted. */
    private volatile @Nullable Content written;

    private volatile long pausedUntil;
    private volatile boolean deletionFailed;

    ClaimStore(String bridge, ClaimFile file, InstantSource clock, LongSupplier nanoTime) {
        this.bridge = bridge;
        this.file = file;
        this.clock = clock;
        failures = new RepeatedWarning(nanoTime);
    }

    synchronized @Nullable Content read() {
        Content stored = file.read().orElse(null);
        written = stored;
        return stored;
    }

    /**
     * Whether {@link #update} has work.
     *
     * @param claim null if the file must be absent
     */
    boolean isDue(@Nullable Content claim) {
        return isOutdated(claim) || (claim != null && isWorthWriting(claim));
    }

    /** Whether the file may claim more than is true. */
    private boolean isOutdated(@Nullable Content claim) {
        Content stored = written;
        if (stored == null) {
            return deletionFailed;
        }
        return claim == null || claim.from() != stored.from();
    }

    private boolean isWorthWriting(Content claim) {
        Content stored = written;
        long now = clock.millis();
        if (stored == null) {
            return now >= pausedUntil;
        }
        long progress = claim.until() - stored.until();
        boolean outageBegan = now - claim.until() >= OUTAGE_MILLIS && progress >= OUTAGE_MILLIS;
        boolean isStale = progress >= INTERVAL_MILLIS || outageBegan;
        return hasNewDoubt(claim, stored) || (isStale && now >= pausedUntil);
    }

    private static boolean hasNewDoubt(Content claim, Content stored) {
        return claim.doubts().entrySet().stream()
                .anyMatch(doubt -> doubt.getValue() > stored.doubts().getOrDefault(doubt.getKey(), Long.MIN_VALUE));
    }

    /** Brings the file up to date. The caller must hold this object's lock while it reads the claim. */
    synchronized void update(@Nullable Content claim) {
        if (isOutdated(claim)) {
            delete();
        } else if (claim != null && isWorthWriting(claim)) {
            Content stored = written;
            write(stored == null ? claim : withDoubtsAhead(claim, stored));
        }
    }

    /**
     * Dates a doubt that keeps recurring ahead, so that QoS 0 traffic does not cause a write for each message. The next
     * start takes it back to the present.
     */
    private static Content withDoubtsAhead(Content claim, Content stored) {
        Map<Doubt, Long> doubts = new EnumMap<>(Doubt.class);
        claim.doubts().forEach((doubt, millis) -> {
            long before = stored.doubts().getOrDefault(doubt, 0L);
            boolean recurs = millis > before && millis - before < INTERVAL_MILLIS;
            doubts.put(doubt, recurs ? millis + INTERVAL_MILLIS : Math.max(millis, before));
        });
        return new Content(claim.node(), claim.queue(), claim.from(), claim.until(), claim.reason(), doubts);
    }

    synchronized void write(Content claim) {
        Content stored = written;
        pausedUntil = clock.millis() + PAUSE_MILLIS;
        try {
            file.write(claim);
            written = claim;
            deletionFailed = false;
        } catch (StorageException e) {
            failures.warn(log, "{}: cannot save the complete period: {}; retrying", bridge, e.getMessage());
            // The failed write may have left either version.
            if (stored == null || isOutdated(claim) || hasNewDoubt(claim, stored)) {
                delete();
            }
        }
    }

    /** Deletes the file, and delays the next write. A failure is logged, because delivery must go on. */
    synchronized void delete() {
        pausedUntil = clock.millis() + PAUSE_MILLIS;
        written = null;
        try {
            file.delete();
            deletionFailed = false;
        } catch (StorageException e) {
            deletionFailed = true;
            failures.warn(log, "{}: cannot delete its outdated complete period: {}; retrying", bridge, e.getMessage());
        }
    }

    /** Like {@link #delete}, but the next period is written as soon as it begins. */
    synchronized void reset() {
        delete();
        pausedUntil = 0;
    }
}
