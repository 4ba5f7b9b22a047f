package dev.mqttdq.bridge.status;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forecasts when a bridge's queue will be full or drained, from the snapshots of the last minutes. A change of the
 * bridge's condition discards the earlier samples. Thread-safe.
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

    /** Younger messages are in transit, and no backlog. */
    private static final Duration MIN_BACKLOG_AGE = Duration.ofSeconds(10);

    private final Deque<Sample> samples = new ArrayDeque<>();
    private @Nullable Finding finding;
    private Instant since = Instant.EPOCH;

    private record Sample(Instant at, long backlog, double filled, long freeBytes) {}

    /**
     * Records a sample, and returns the snapshot with the start of its status and the forecasts.
     *
     * @param freeBytes of the volume; 0 if unknown
     */
    public synchronized BridgeSnapshot sample(BridgeSnapshot bridge, long freeBytes, Instant now) {
        Finding current = StatusRules.finding(bridge);
        if (current != finding) {
            finding = current;
            since = now.truncatedTo(ChronoUnit.SECONDS);
            samples.clear();
            if (current == Finding.STALLED) {
                // All connections are up, so nothing else logs this.
                log.warn("{}: {}", bridge.name(), bridge.statusReason());
            }
        }
        double filled = bridge.buffers().stream()
                .filter(buffer -> buffer.limitBytes() > 0)
                .mapToDouble(buffer -> Math.min(1, buffer.diskBytes() / (double) buffer.limitBytes()))
                .max()
                .orElse(0);
        Sample last =
                new Sample(now, bridge.counts().enqueue() - bridge.counts().dequeue(), filled, freeBytes);
        if (samples.isEmpty() || !now.isBefore(samples.getLast().at().plus(SAMPLE_INTERVAL))) {
            samples.add(last);
        }
        while (samples.getFirst().at().isBefore(now.minus(SPAN))) {
            samples.removeFirst();
        }
        Sample first = samples.getFirst();
        double seconds = Duration.between(first.at(), now).toMillis() / 1000.0;
        if (seconds < MIN_SPAN.toSeconds() || bridge.oldestAgeMs() < MIN_BACKLOG_AGE.toMillis()) {
            return bridge.with(new BacklogForecast(since, null, null, freeBytes));
        }
        double limit = (1 - last.filled()) / Math.max(0, last.filled() - first.filled());
        double volume = (double) freeBytes / Math.max(0, first.freeBytes() - freeBytes);
        double drained = (double) last.backlog() / Math.max(0, first.backlog() - last.backlog());
        boolean grows = last.backlog() > first.backlog();
        return bridge.with(new BacklogForecast(
                since,
                grows ? after(Math.min(limit, freeBytes == 0 ? limit : volume) * seconds, now) : null,
                after(drained * seconds, now),
                freeBytes));
    }

    /** Null beyond the horizon, which includes the infinity or NaN of a division by zero. */
    private static @Nullable Instant after(double seconds, Instant now) {
        return seconds >= 0 && seconds <= HORIZON.toSeconds()
                ? now.plusSeconds((long) seconds).truncatedTo(ChronoUnit.SECONDS)
                : null;
    }
}
