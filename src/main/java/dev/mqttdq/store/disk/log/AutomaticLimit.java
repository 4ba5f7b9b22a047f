package dev.mqttdq.store.disk.log;

import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSettings.Growth;
import dev.mqttdq.store.disk.log.VolumePressure.Usage;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Supplier;

/**
 * The size limit of a log that follows the free space; see {@link Growth}. The log may always grow to its floor, and
 * beyond it while the volume has room. It then keeps the size that it has reached, until {@link VolumePressure} asks it
 * to <em>give way</em>: to drop its oldest segment. Belongs to the partition's thread.
 */
final class AutomaticLimit {

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final Duration CHECK_INTERVAL_GIVING_WAY = Duration.ofMillis(50);

    /** The limit of a smaller log needs no periodic check. */
    private static final long MIN_WATCHED_BYTES = 256 * 1024;

    /** The files of a log. */
    interface LogFiles {
        /** The unsettled messages' share of the files. */
        long diskShare();

        /** The part of {@link #diskShare} in the oldest segment. */
        long oldestShare();

        long fileBytes();

        /** Whether a segment is empty, but not deleted yet. */
        boolean awaitsDeletion();
    }

    private final LogFiles files;
    private final Supplier<VolumeSpace> measure;
    private final InstantSource clock;

    private VolumePressure pressure;
    private VolumePressure.Member member;
    private Growth growth = Growth.NONE;
    private long guaranteedBytes;
    private boolean drops;

    /**
     * False for the queue of a disabled bridge, and for the partitions that are left from an earlier partition count.
     */
    private boolean hasLimit;

    /**
     * False for the delivered messages that are kept for a replay. They shrink as the backlog grows, so they need no
     * share of the volume.
     */
    private boolean takesShare;

    private long floorBytes;

    /** The largest size that the log was allowed to have since it last was within its floor. */
    private long reachedBytes;

    private long limitBytes;
    private boolean givingWay;

    /** Whether these are dead letters that shrink to leave room for a backlog. */
    private boolean yielding;

    /** Whether its volume can ask it to give way, however small it is. */
    private boolean hasSegmentToDrop;

    private long checkedAtMillis;

    /** @param pressure is used until {@link #join} names that of the log's volume */
    AutomaticLimit(LogFiles files, Supplier<VolumeSpace> measure, VolumePressure pressure, InstantSource clock) {
        this.files = files;
        this.measure = measure;
        this.pressure = pressure;
        this.clock = clock;
        member = pressure.join();
    }

    /** Joins the other logs of its volume. */
    void join(VolumePressure ofVolume) {
        pressure.leave(member);
        pressure = ofVolume;
        member = ofVolume.join();
        restart();
    }

    void close() {
        pressure.leave(member);
    }

    void configure(PartitionSettings settings) {
        guaranteedBytes = settings.growth() == Growth.DEAD_LETTERS
                ? settings.limits().maxMessageBytes()
                : Math.min(settings.maxTotalBytes(), StorageSettings.GUARANTEED_TOTAL_BYTES);
        drops = !settings.waitsWhenFull();
        hasLimit = settings.growth() == Growth.DEAD_LETTERS || settings.maxTotalBytes() != Long.MAX_VALUE;
        takesShare = settings.use() != PartitionSettings.Use.KEPT_COPIES;
        if (settings.growth() != growth) {
            growth = settings.growth();
            restart();
        }
    }

    /** Starts from the log's current size, so that a restart or a switch to an automatic limit drops nothing. */
    private void restart() {
        limitBytes = files.diskShare();
        reachedBytes = 0;
        endGivingWay();
        sizeChanged();
        if (growth != Growth.NONE) {
            updateLimit(space());
        }
    }

    long limit(long configuredBytes) {
        return growth == Growth.NONE ? configuredBytes : limitBytes;
    }

    /** Reports the log's size to its volume, whatever kind of limit it has. */
    void sizeChanged() {
        long oldest = drops && growth != Growth.NONE ? files.oldestShare() : 0;
        Usage usage = new Usage(growth, guaranteedBytes, takesShare ? files.diskShare() : 0, oldest);
        hasSegmentToDrop = usage.canShrinkTo(0);
        pressure.update(member, usage);
    }

    /**
     * Reports that a write was refused for lack of space.
     *
     * @param byFileSystem false if the service itself has refused it, to keep its reserve
     */
    void writeRefused(long bytes, boolean byFileSystem) {
        boolean hasRoom = measure.get().spareBytes() > 0;
        pressure.writeRefused(bytes, byFileSystem && hasRoom);
    }

    /** Runs a deletion of segments. If they were dropped to make room, it checks that the volume has freed them. */
    void deleting(String directory, Runnable deletion) {
        if (!givingWay && !yielding) {
            deletion.run();
            return;
        }
        // The two measurements are close together, so that the writes of other programs cannot hide the difference.
        long fileBytes = files.fileBytes();
        VolumeSpace before = measure.get();
        deletion.run();
        VolumeSpace after = measure.get();
        long deleted = fileBytes - files.fileBytes();
        boolean isMeasured = before.totalBytes() > 0 && after.totalBytes() > 0;
        if (isMeasured && deleted > 0 && before.usedBytes() - after.usedBytes() < deleted / 2) {
            pressure.notFreedYet(deleted, after, directory);
        }
    }

    /** The time until {@link #check} is needed, unless the log changes; {@link Long#MAX_VALUE} for never. */
    long nanosUntilCheck() {
        if (givingWay) {
            return CHECK_INTERVAL_GIVING_WAY.toNanos();
        }
        if (growth == Growth.NONE) {
            return Long.MAX_VALUE;
        }
        boolean isLarge = files.diskShare() > Math.min(MIN_WATCHED_BYTES, floorBytes / 2);
        return isLarge || hasSegmentToDrop || pressure.warning() != null ? CHECK_INTERVAL.toNanos() : Long.MAX_VALUE;
    }

    /**
     * Measures the free space and updates the limit. A stale measurement must never cause a drop, so only a log that is
     * far below its floor may skip measuring.
     */
    void check() {
        boolean isSmall = files.diskShare() <= floorBytes / 2;
        boolean isFresh = Math.abs(clock.millis() - checkedAtMillis) < CHECK_INTERVAL.toMillis();
        if (growth == Growth.NONE || (isSmall && isFresh && !givingWay)) {
            return;
        }
        checkedAtMillis = clock.millis();
        sizeChanged();
        if (givingWay && files.diskShare() <= limitBytes && !files.awaitsDeletion()) {
            endGivingWay();
        }
        VolumeSpace space = space();
        updateLimit(space);
        if (!givingWay && pressure.beginGivingWay(member, space)) {
            givingWay = true;
            reachedBytes = files.diskShare() - files.oldestShare();
            limitBytes = reachedBytes;
        }
    }

    private void endGivingWay() {
        givingWay = false;
        pressure.gaveWay(member);
    }

    private VolumeSpace space() {
        return pressure.effective(measure.get());
    }

    private void updateLimit(VolumeSpace space) {
        floorBytes = pressure.floorBytes(member, space);
        if (!hasLimit) {
            limitBytes = givingWay ? reachedBytes : Long.MAX_VALUE;
            return;
        }
        long bytes = files.diskShare();
        reachedBytes = bytes <= floorBytes ? 0 : Math.max(reachedBytes, Math.min(bytes, limitBytes));
        if (drops && pressure.warning() != null) {
            // Dropping frees no space, so the log keeps everything until the volume refuses more.
            limitBytes = Math.max(floorBytes, bytes + space.freeBytes());
            return;
        }
        long spare = space.spareBytes();
        boolean isShort = spare < 0 && !pressure.hasQuota();
        yielding = growth == Growth.DEAD_LETTERS && isShort && pressure.hasBacklogNearFloor(space);
        if (growth == Growth.BACKLOG && !pressure.hasQuota()) {
            spare += pressure.yieldingBytes(space);
        }
        if (yielding) {
            // Dead letters shrink first, or a backlog would drop messages to leave room for them. The file size still
            // includes dropped letters whose space is about to be freed.
            reachedBytes = Math.min(reachedBytes, files.fileBytes() + spare);
        }
        limitBytes = Math.max(floorBytes, spare > 0 ? Math.max(reachedBytes, bytes + spare) : reachedBytes);
    }
}
