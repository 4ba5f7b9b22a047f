package dev.mqttdq.bridge.status;

import dev.mqttdq.store.engine.SegmentSizes;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forecasts when a bridge's queue will be full or drained, from the message rate of the last minutes and the
 * measured {@link PartitionGrowth}. A change of the bridge's condition discards the earlier rate. Thread-safe.
 *
 * <p>The first files of a slow source grow many times faster than its later ones: the journal is allocated, and nothing
 * is compressed yet. Its growth is therefore used only after it has written two segment files.
 */
public final class Trend {

    private static final Logger log = LoggerFactory.getLogger(Trend.class);

    /** Older samples are discarded. */
    private static final Duration SPAN = Duration.ofMinutes(5);

    /** A forecast needs samples over at least this time. */
    static final Duration MIN_SPAN = Duration.ofSeconds(20);

    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(5);

    /** A forecast beyond this is meaningless. */
    private static final Duration HORIZON = Duration.ofDays(30);

    /**
     * The bridge has a backlog only if its oldest message is at least this old. Younger messages are merely in transit.
     */
    private static final Duration MIN_BACKLOG_AGE = Duration.ofSeconds(10);

    /** The samples are divided into this many periods, to tell steady writing from a single write. */
    private static final int PERIODS = 5;

    /**
     * Other programs must have filled the volume in this many periods to count as a trend. A single write can straddle
     * two periods, so a trend needs three.
     */
    private static final int PERIODS_OF_TREND = 3;

    /**
     * A source that adds this many bytes per second gets an early forecast, because its queue could fill up before a
     * better estimate is available.
     */
    private static final double FAST_BYTES_PER_SECOND = 10_000;

    /**
     * The bytes that a partition of such a fast source must have written for a forecast. This exceeds the size of its
     * journal.
     */
    private static final long MIN_MEASURED_BYTES = 1 << 20;

    /**
     * The bytes that any other partition must have written, in segments: two, plus the journal, which takes a quarter
     * of one.
     */
    private static final double MEASURED_SEGMENTS = 2.25;

    private static final long DEFAULT_SEGMENT_BYTES = 100 << 20;

    private final Deque<Sample> samples = new ArrayDeque<>();
    private final Map<Integer, PartitionGrowth> partitions = new HashMap<>();
    private @Nullable Finding finding;
    private Instant since = Instant.EPOCH;
    private Map<String, Instant> findingStarts = Map.of();

    /** @param room the free bytes of the volume plus the bridge's own files, so that only other writers change it */
    private record Sample(Instant at, long backlog, long published, long room) {

        double secondsSince(Sample earlier) {
            return Duration.between(earlier.at, at).toMillis() / 1000.0;
        }
    }

    /**
     * Records a sample, and returns the snapshot with the starts of its status and findings, and the forecasts.
     *
     * @param freeBytes of the volume; 0 if unknown
     * @param automaticLimit whether the limits of the partitions follow the free space
     */
    public synchronized BridgeSnapshot sample(
            BridgeSnapshot bridge, long freeBytes, boolean automaticLimit, Instant now) {
        Finding current = StatusRules.finding(bridge);
        if (current != finding) {
            finding = current;
            since = now.truncatedTo(ChronoUnit.SECONDS);
            samples.clear();
            if (current == Finding.STALLED) {
                // Log a stall here. All connections are up, so nothing else logs it.
                log.warn("{}: {}", bridge.name(), bridge.statusReason());
            }
        }
        updateFindingStarts(bridge, now.truncatedTo(ChronoUnit.SECONDS));
        long backlog = bridge.counts().enqueue() - bridge.counts().dequeue();
        boolean hasBacklog = bridge.oldestAgeMs() >= MIN_BACKLOG_AGE.toMillis();
        if (!hasBacklog) {
            partitions.clear();
        }
        partitions.keySet().removeIf(index -> index >= bridge.buffers().size());
        bridge.buffers().forEach(buffer -> measure(buffer, backlog));
        Sample last = new Sample(now, backlog, bridge.counts().publish(), freeBytes + bridge.diskBytes());
        keep(last);

        Sample first = samples.getFirst();
        double seconds = last.secondsSince(first);
        Instant fullAt = null;
        String fullCause = null;
        Instant drainedAt = null;
        if (hasBacklog && seconds >= MIN_SPAN.toSeconds()) {
            double messagesPerSecond = (backlog - first.backlog()) / seconds;
            if (messagesPerSecond > 0) {
                // Until the bridge's own growth has been measured, forecast only from what other programs write to the
                // volume.
                double ownRate = isMeasured(bridge, freeBytes, messagesPerSecond) ? messagesPerSecond : 0;
                double toLimit = secondsToLimit(bridge, ownRate);
                double toFullVolume = freeBytes == 0 ? toLimit : secondsToFullVolume(last, ownRate);
                fullAt = after(Math.min(toLimit, toFullVolume), now);
                if (fullAt != null) {
                    boolean isVolume = toFullVolume < toLimit || (automaticLimit && freeBytes > 0);
                    fullCause = isVolume ? BacklogForecast.VOLUME : BacklogForecast.LIMIT;
                }
            } else if (messagesPerSecond < 0 && last.published() > first.published()) {
                drainedAt = after(backlog / -messagesPerSecond, now);
            }
        } else if (hasBacklog && bridge.link().pace() > 0) {
            drainedAt = after(bridge.link().secondsToDrain(backlog), now);
        }
        if (bridge.link().paceFactor() > 1) {
            // The link is seldom up, so the present rate says nothing about the end of the drain.
            drainedAt = null;
        }
        return bridge.with(new BacklogForecast(since, fullAt, fullCause, drainedAt, freeBytes, findingStarts));
    }

    /** Records when each current finding began. A finding keeps that time while others come and go. */
    private void updateFindingStarts(BridgeSnapshot bridge, Instant now) {
        Map<String, Instant> current = new HashMap<>();
        for (BridgeFinding listed : bridge.findings()) {
            current.put(listed.kind(), findingStarts.getOrDefault(listed.kind(), now));
        }
        findingStarts = current;
    }

    private void measure(BufferSnapshot buffer, long backlog) {
        PartitionGrowth growth = partitions.get(buffer.index());
        if (growth == null || growth.isOutdated(backlog)) {
            partitions.put(buffer.index(), new PartitionGrowth(backlog, buffer.diskBytes()));
        } else {
            growth.add(backlog, buffer.diskBytes());
        }
    }

    private void keep(Sample sample) {
        if (samples.isEmpty() || !sample.at().isBefore(samples.getLast().at().plus(SAMPLE_INTERVAL))) {
            samples.add(sample);
        }
        while (samples.getFirst().at().isBefore(sample.at().minus(SPAN))) {
            samples.removeFirst();
        }
    }

    private boolean isMeasured(BridgeSnapshot bridge, long freeBytes, double messagesPerSecond) {
        double bytesPerMessage = partitions.values().stream()
                .mapToDouble(PartitionGrowth::bytesPerMessage)
                .sum();
        boolean isFast = bytesPerMessage * messagesPerSecond >= FAST_BYTES_PER_SECOND;
        for (BufferSnapshot buffer : bridge.buffers()) {
            PartitionGrowth growth = partitions.get(buffer.index());
            double needed = MEASURED_SEGMENTS * segmentBytes(buffer.limitBytes(), freeBytes);
            if (growth != null && growth.writtenBytes() >= (isFast ? Math.min(MIN_MEASURED_BYTES, needed) : needed)) {
                return true;
            }
        }
        return false;
    }

    /** The size of a segment file. It is 0 if the free space is unknown, as with Kafka, which has no such files. */
    private static long segmentBytes(long limitBytes, long freeBytes) {
        if (freeBytes == 0) {
            return 0;
        }
        return SegmentSizes.withinFreeSpace(SegmentSizes.withinLimit(DEFAULT_SEGMENT_BYTES, limitBytes), freeBytes);
    }

    private double secondsToLimit(BridgeSnapshot bridge, double messagesPerSecond) {
        double soonest = Double.POSITIVE_INFINITY;
        for (BufferSnapshot buffer : bridge.buffers()) {
            PartitionGrowth growth = partitions.get(buffer.index());
            if (growth != null && buffer.limitBytes() > 0) {
                double left = buffer.limitBytes() - growth.peakBytes();
                soonest = Math.min(soonest, secondsToFill(left, growth.bytesPerMessage() * messagesPerSecond));
            }
        }
        return soonest;
    }

    private double secondsToFullVolume(Sample last, double messagesPerSecond) {
        double left = last.room();
        double bytesPerSecond = bytesPerSecondOfOthers();
        for (PartitionGrowth growth : partitions.values()) {
            left -= growth.peakBytes();
            bytesPerSecond += growth.bytesPerMessage() * messagesPerSecond;
        }
        return secondsToFill(left, bytesPerSecond);
    }

    private static double secondsToFill(double bytes, double bytesPerSecond) {
        return bytesPerSecond > 0 ? Math.max(0, bytes) / bytesPerSecond : Double.POSITIVE_INFINITY;
    }

    /** The rate at which other bridges and programs have filled the volume in most periods. */
    private double bytesPerSecondOfOthers() {
        List<Sample> all = List.copyOf(samples);
        int intervals = all.size() - 1;
        int periods = Math.min(PERIODS, intervals);
        if (periods < PERIODS_OF_TREND) {
            return 0;
        }
        double[] rates = new double[periods];
        for (int period = 0; period < periods; period++) {
            Sample from = all.get(period * intervals / periods);
            Sample to = all.get((period + 1) * intervals / periods);
            rates[period] = (from.room() - to.room()) / to.secondsSince(from);
        }
        Arrays.sort(rates);
        return Math.max(0, rates[periods - PERIODS_OF_TREND]);
    }

    /** The time this many seconds from now; null if that is beyond {@link #HORIZON}. */
    private static @Nullable Instant after(double seconds, Instant now) {
        return seconds >= 0 && seconds <= HORIZON.toSeconds()
                ? now.plusSeconds((long) seconds).truncatedTo(ChronoUnit.SECONDS)
                : null;
    }
}
