package dev.mqttdq.bridge.status;

import dev.mqttdq.message.ArrivalField;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.status.WarningRegistry;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Counts the delivered payloads that could not take a bridge's {@code arrival_field}, and warns if no recent one could,
 * or if the clock gives wrong times. Thread-safe.
 */
public final class ArrivalFieldWatch {

    private static final int SKIPS_BEFORE_WARNING = 10;

    /**
     * No warning is raised for this long after a payload has taken the field. A backlog drains in runs of one topic, so
     * a count alone would warn of a bridge with mixed payloads.
     */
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

    /** A payload was delivered unchanged. */
    public synchronized void skipped(ArrivalField field, byte[] payload) {
        skipped++;
        skippedInARow++;
        boolean allRecent = skippedInARow >= SKIPS_BEFORE_WARNING && nanoTime.getAsLong() - quietUntilNanos >= 0;
        if (warned || !allRecent) {
            return;
        }
        warned = true;
        if (field.conflictsWith(payload)) {
            warnings.raise(
                    WarningKind.ARRIVAL_FIELD_SKIPPED,
                    "the recent payloads have their own field with the name of arrival_field and another type than arrival_format gives, so they are forwarded unchanged",
                    "Set arrival_field to a name that no device uses");
        } else if (field.wrap() != null) {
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

    /** @param behind whether arrival times are forwarded, and the system clock is known to be behind */
    public void sampleClock(boolean behind) {
        if (behind) {
            warnings.raise(
                    WarningKind.CLOCK_BEHIND,
                    "the system clock is behind the build date or an earlier run, so new messages are forwarded with wrong arrival times",
                    "Set the system clock, which also corrects the messages that this run has queued. If it is right, restart the service later to end this warning");
        } else {
            warnings.clear(WarningKind.CLOCK_BEHIND);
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
