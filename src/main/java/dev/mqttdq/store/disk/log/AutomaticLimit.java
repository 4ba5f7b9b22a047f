package dev.mqttdq.store.disk.log;

import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSettings.Growth;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.segment.Segments;
import dev.mqttdq.store.engine.Totals;
import java.time.InstantSource;

/**
 * Lets a log exceed its size limit while the volume has room; see {@link Growth}. A backlog then keeps the size that it
 * has reached, so the files of another program do not cut it. It gives up a segment only if the service's own growth or
 * a quota has stopped a write on the volume. Belongs to the partition's thread.
 */
final class AutomaticLimit {

    /** A backlog leaves this fraction of the volume free. */
    private static final int BACKLOG_DIVISOR = 4;

    /** Dead letters leave more, so they yield before a backlog does. */
    private static final int DEAD_LETTER_DIVISOR = 3;

    /** A small log needs the free space only for its reports. */
    private static final long SMALL_LOG_CHECK_MILLIS = 1_000;

    private final PartitionDirectory directory;
    private final Segments segments;
    private final InstantSource clock;
    private final long maxGuaranteedBytes;

    private VolumePressure pressure;
    private Growth growth = Growth.NONE;
    private long guaranteedBytes;
    private boolean drops;

    /** The largest size that the backlog was allowed to have since it last was within its guaranteed size. */
    private long reachedBytes;

    private long allowedBytes;
    private long checkedAtMillis;
    private long reportedBytes;

    AutomaticLimit(PartitionDirectory directory, Segments segments, DiskLog.Context context) {
        this.directory = directory;
        this.segments = segments;
        clock = context.clock();
        maxGuaranteedBytes = context.sizes().guaranteedBytes();
        pressure = new VolumePressure(clock);
        reportedBytes = segments.totals().diskShare();
    }

    /** Joins the other logs of its volume. */
    void share(VolumePressure ofVolume) {
        pressure = ofVolume;
    }

    void configure(PartitionSettings settings) {
        long limit = settings.growth() == Growth.DEAD_LETTERS
                ? settings.limits().maxMessageBytes()
                : settings.maxTotalBytes();
        guaranteedBytes = Math.min(limit, maxGuaranteedBytes);
        drops = !settings.waitsWhenFull();
        if (settings.growth() != growth) {
            growth = settings.growth();
            // What an earlier process or a written limit has kept counts as reached.
            allowedBytes = segments.totals().diskShare();
            reachedBytes = 0;
            check();
        }
    }

    long limit(long configuredBytes) {
        if (growth == Growth.NONE || configuredBytes == Long.MAX_VALUE) {
            return configuredBytes;
        }
        return Math.max(Math.min(configuredBytes, maxGuaranteedBytes), allowedBytes);
    }

    /** Whether the free space may soon decide about drops. */
    boolean isNear() {
        Totals totals = segments.totals();
        long bytes = growth == Growth.DEAD_LETTERS ? totals.bytes() : totals.diskShare();
        return growth != Growth.NONE && bytes > guaranteedBytes / 2;
    }

    void beforeAppend(long bytes) {
        // No drop may rest on an earlier measurement.
        boolean mayDrop = isNear() || bytes > guaranteedBytes / 4;
        if (mayDrop || Math.abs(clock.millis() - checkedAtMillis) >= SMALL_LOG_CHECK_MILLIS) {
            check();
        }
    }

    /** Reports the log's growth to its volume, whatever kind of limit it has. */
    void sizeChanged() {
        long bytes = segments.totals().diskShare();
        pressure.grown(bytes - reportedBytes);
        reportedBytes = bytes;
    }

    /** @param byFileSystem false if the service has refused it, to keep its reserve */
    void writeRefused(boolean byFileSystem) {
        pressure.writeRefused(byFileSystem && freeBytesAbove(BACKLOG_DIVISOR) > 0);
    }

    void check() {
        checkedAtMillis = clock.millis();
        if (growth == Growth.BACKLOG) {
            allowedBytes = allowanceOfBacklog();
        } else if (growth == Growth.DEAD_LETTERS) {
            // The files include dropped letters whose space is about to be freed.
            long bytes = segments.totals().fileBytes() + freeBytesAbove(DEAD_LETTER_DIVISOR);
            allowedBytes = pressure.hasQuota() ? 0 : Math.max(0, bytes);
        }
    }

    private long allowanceOfBacklog() {
        long bytes = segments.totals().diskShare();
        reachedBytes = bytes <= guaranteedBytes ? 0 : Math.max(reachedBytes, Math.min(bytes, allowedBytes));
        long spare = freeBytesAbove(BACKLOG_DIVISOR);
        if (spare > 0 && !pressure.hasQuota()) {
            pressure.hasRoom();
            return Math.max(reachedBytes, bytes + spare);
        }
        // Only a whole segment frees space.
        long oldest = segments.oldestShare();
        if (drops && bytes - oldest >= guaranteedBytes && pressure.tryRelieve(oldest)) {
            reachedBytes = bytes - oldest;
        }
        return reachedBytes;
    }

    /** Negative if less than this fraction of the volume is free. */
    private long freeBytesAbove(int divisor) {
        long usable = Math.min(Long.MAX_VALUE / 4, directory.disk().usableBytes(directory.path()));
        return usable - directory.disk().totalBytes(directory.path()) / divisor;
    }
}
