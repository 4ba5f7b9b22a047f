package dev.mqttdq.bridge.status;

/**
 * Measures how the files of a partition grow with the backlog. Their size is a sawtooth: it falls whenever a segment is
 * compressed or deleted, or the journal is emptied. A peak reaches the limit first, so this follows the line through
 * the highest teeth. Until two of them were seen, it continues the growth before them, which errs on the early side.
 *
 * <p>Guarded by its {@link Trend}.
 */
final class PartitionGrowth {

    /** @param backlog the messages of the whole bridge, of which each partition is assumed to get a steady share */
    private record Point(long backlog, long bytes) {}

    /** The line starts here: at the first peak, or else at the first measurement. */
    private Point start;

    private Point latest;
    private double slopeOfPeaks;
    private long deepestFall;

    PartitionGrowth(long backlog, long bytes) {
        start = new Point(backlog, bytes);
        latest = start;
    }

    void add(long backlog, long bytes) {
        long fall = latest.bytes() - bytes;
        if (fall > 2 * deepestFall) {
            // The earlier teeth were only ripples on this one.
            slopeOfPeaks = bytesPerMessage();
            deepestFall = fall;
            start = latest;
        } else if (fall > 0 && 2 * fall >= deepestFall) {
            recordPeak();
        }
        latest = new Point(backlog, bytes);
    }

    private void recordPeak() {
        double slope = slopeToLatest();
        if (slope > 0) {
            slopeOfPeaks = slope;
        } else {
            start = latest;
        }
    }

    /** Whether the backlog has shrunk below the start of the line, which then no longer describes it. */
    boolean isOutdated(long backlog) {
        return backlog < start.backlog();
    }

    /** File bytes for each further message. It rises as soon as the files outgrow the earlier peaks' line. */
    double bytesPerMessage() {
        return Math.max(slopeOfPeaks, slopeToLatest());
    }

    /** The size that a peak would have at the present backlog. */
    double peakBytes() {
        return start.bytes() + bytesPerMessage() * (latest.backlog() - start.backlog());
    }

    private double slopeToLatest() {
        long messages = latest.backlog() - start.backlog();
        return messages > 0 ? (double) (latest.bytes() - start.bytes()) / messages : 0;
    }
}
