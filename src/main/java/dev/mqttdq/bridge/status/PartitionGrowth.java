package dev.mqttdq.bridge.status;

import org.jspecify.annotations.Nullable;

/**
 * Measures how the files of a partition grow with the backlog. Their size is a sawtooth: it falls whenever a segment is
 * compressed or deleted, or the journal is emptied. A peak reaches the limit first, so this follows the line through
 * the peaks. Until it has seen two, it continues the recent growth as if nothing had shrunk, which errs on the early
 * side.
 *
 * <p>Guarded by its {@link Trend}.
 */
final class PartitionGrowth {

    /** @param backlog the messages of the whole bridge, of which each partition is assumed to get a steady share */
    private record Point(long backlog, long bytes) {

        double slopeTo(Point later) {
            long messages = later.backlog - backlog;
            return messages > 0 ? (double) (later.bytes - bytes) / messages : 0;
        }
    }

    /** The smallest fall that counts as a tooth of the sawtooth. A file also shrinks by a few pages now and then. */
    private static final long MIN_FALL_BYTES = 32 << 10;

    private final long firstBacklog;
    private Point latest;

    /** The sum of all increases. */
    private long writtenBytes;

    private long deepestFall;
    private @Nullable Point firstPeak;
    /** The bytes per message along the line through the peaks; 0 until there are two peaks. */
    private double slopeOfPeaks;

    /** The recent growth starts here. It omits the oldest part, in which new files get their minimum size. */
    private Point recent;
    /** Replaces {@link #recent} once the measured part of the backlog has doubled. */
    private Point nextRecent;
    /** The falls that the recent growth ignores. */
    private long ignoredBytes;

    PartitionGrowth(long backlog, long bytes) {
        firstBacklog = backlog;
        latest = new Point(backlog, bytes);
        recent = latest;
        nextRecent = latest;
    }

    void add(long backlog, long bytes) {
        long fall = latest.bytes() - bytes;
        writtenBytes += Math.max(0, -fall);
        if (fall >= MIN_FALL_BYTES && 2 * fall >= deepestFall) {
            recordPeak(fall);
        }
        latest = new Point(backlog, bytes);
        if (backlog - nextRecent.backlog() > nextRecent.backlog() - firstBacklog) {
            recent = nextRecent;
            nextRecent = latestWithoutFalls();
        }
    }

    private void recordPeak(long fall) {
        // A much deeper fall shows that the earlier ones were only small fluctuations, so start again from this peak.
        boolean similar = fall <= 2 * deepestFall;
        slopeOfPeaks = similar && firstPeak != null ? Math.max(0, firstPeak.slopeTo(latest)) : 0;
        if (slopeOfPeaks == 0) {
            firstPeak = latest;
            deepestFall = fall;
            ignoredBytes += fall;
        }
    }

    private Point latestWithoutFalls() {
        return new Point(latest.backlog(), latest.bytes() + ignoredBytes);
    }

    long writtenBytes() {
        return writtenBytes;
    }

    /** Whether the backlog has shrunk so far that the measurements no longer describe it. */
    boolean isOutdated(long backlog) {
        return backlog < recent.backlog() || (firstPeak != null && backlog < firstPeak.backlog());
    }

    /** File bytes for each further message. It rises as soon as the files outgrow the line through the peaks. */
    double bytesPerMessage() {
        if (firstPeak == null || slopeOfPeaks == 0) {
            return Math.max(0, recent.slopeTo(latestWithoutFalls()));
        }
        return Math.max(slopeOfPeaks, firstPeak.slopeTo(latest));
    }

    /** The size that a peak would have at the present backlog. */
    double peakBytes() {
        if (firstPeak == null || slopeOfPeaks == 0) {
            return latest.bytes() + deepestFall;
        }
        return firstPeak.bytes() + bytesPerMessage() * (latest.backlog() - firstPeak.backlog());
    }
}
