package dev.mqttdq.bridge.status;

import dev.mqttdq.status.WarningKind;
import dev.mqttdq.status.WarningRegistry;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Reports a {@code max_publish_rate} that is too low for the input. Thread-safe.
 */
public final class PublishRateWatch {

    private static final long SAMPLE_NANOS = Duration.ofMinutes(1).toNanos();

    /** The number of samples that are compared. They span five minutes. */
    private static final int SAMPLES = 6;

    /**
     * The bridge counts as limited by {@code max_publish_rate} if it sends at least this share of it. Below that,
     * another limit holds it back, such as a byte rate.
     */
    private static final double SATURATED = 0.9;

    private record Sample(long atNanos, long packets, long backlog) {}

    private final WarningRegistry warnings;
    private final LongSupplier nanoTime;

    /** The latest consecutive samples at a rate limit, oldest first. */
    private final List<Sample> samples = new ArrayList<>();

    public PublishRateWatch(WarningRegistry warnings, LongSupplier nanoTime) {
        this.warnings = warnings;
        this.nanoTime = nanoTime;
    }

    /**
     * @param rate {@code max_publish_rate}; negative for {@code auto}
     * @param limited whether any rate limit holds messages back now
     * @param packets a counter of the packets to which the rate applies
     */
    public synchronized void sampleLimit(double rate, boolean limited, long packets, long backlog) {
        Sample last = new Sample(nanoTime.getAsLong(), packets, backlog);
        if (!samples.isEmpty() && last.atNanos - samples.get(samples.size() - 1).atNanos < SAMPLE_NANOS) {
            return;
        }
        if (rate <= 0 || !limited) {
            reset();
            return;
        }
        samples.add(last);
        if (samples.size() < SAMPLES) {
            return;
        }
        Sample middle = samples.get(SAMPLES / 2);
        Sample first = samples.remove(0);
        // Require growth in both halves of the period, because a single burst raises the backlog in only one.
        boolean grows = first.backlog < middle.backlog && middle.backlog < last.backlog;
        double allowed = rate * (last.atNanos - first.atNanos) / 1e9;
        if (grows && last.packets - first.packets >= Math.floor(SATURATED * allowed)) {
            warnings.raise(
                    WarningKind.PUBLISH_RATE_TOO_LOW,
                    "the backlog has grown for five minutes at max_publish_rate = "
                            + BigDecimal.valueOf(rate).stripTrailingZeros().toPlainString(),
                    "Raise max_publish_rate above the average input rate, or forward fewer messages");
        } else {
            warnings.clear(WarningKind.PUBLISH_RATE_TOO_LOW);
        }
    }

    /** Forgets the samples, and ends the warning of a low rate. */
    public synchronized void reset() {
        samples.clear();
        warnings.clear(WarningKind.PUBLISH_RATE_TOO_LOW);
    }
}
