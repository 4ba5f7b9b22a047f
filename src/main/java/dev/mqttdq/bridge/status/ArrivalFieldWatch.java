package dev.mqttdq.bridge.status;

import dev.mqttdq.status.WarningKind;
import dev.mqttdq.status.WarningRegistry;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Counts the delivered payloads that could not take a bridge's {@code arrival_field}, and warns if no recent one could.
 * Thread-safe.
 */
public final class ArrivalFieldWatch {

    private static final int SKIPS_BEFORE_WARNING = 10;

    /** A backlog drains in runs of one topic, so a count alone would warn of a bridge with mixed payloads. */
    private static final long RECENT_NANOS = Duration.ofMinutes(5).toNanos();

    private final WarningRegistry warnings;
    private final LongSupplier nanoTime;
    private long skipped;
    private long skippedInARow;
    private long quietUntilNanos;
    private boolean warned;

    public ArrivalFieldWatch(WarningRegistry warnings, LongSupplier nanoTime) {
        this.warnings = warnings;
        this.nanoTime = nanoTime;
        quietUntilNanos = nanoTime.getAsLong();
    }

    /** A payload was delivered with the field. */
    public synchronized void added() {
        reset();
        quietUntilNanos += RECENT_NANOS;
    }

    /** @param wraps whether the bridge has {@code arrival_wrap} */
    public synchronized void skipped(boolean wraps) {
        skipped++;
        skippedInARow++;
        boolean allRecent = skippedInARow >= SKIPS_BEFORE_WARNING && nanoTime.getAsLong() - quietUntilNanos >= 0;
        if (warned || !allRecent) {
            return;
        }
        warned = true;
        if (wraps) {
            warnings.raise(
                    WarningKind.ARRIVAL_FIELD_SKIPPED,
                    "the recent payloads are binary, so they are forwarded without arrival_field",
                    "Use arrival_property, which leaves the payload unchanged");
        } else {
            warnings.raise(
                    WarningKind.ARRIVAL_FIELD_SKIPPED,
                    "no recent payload is a JSON object, so they are forwarded without arrival_field",
                    "Set arrival_wrap to put numbers and text into an object, or use arrival_property for binary payloads");
        }
    }

    public synchronized long skippedTotal() {
        return skipped;
    }

    /** Forgets the recent payloads, and ends the warning. */
    public synchronized void reset() {
        skippedInARow = 0;
        quietUntilNanos = nanoTime.getAsLong();
        if (warned) {
            warned = false;
            warnings.clear(WarningKind.ARRIVAL_FIELD_SKIPPED);
        }
    }
}
