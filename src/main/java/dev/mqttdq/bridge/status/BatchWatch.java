package dev.mqttdq.bridge.status;

import dev.mqttdq.batch.BatchStats;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.status.WarningRegistry;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Raises the warnings that follow from the statistics of a bridge's batches. Thread-safe. */
public final class BatchWatch {

    private static final Logger log = LoggerFactory.getLogger(BatchWatch.class);

    /** The overhead is measured over this many batches. */
    private static final int SAMPLE = 20;

    private static final Warning CONFLICT = WarningKind.MULTIPLE_RECEIVERS.with(
            "the first receipt settles a message, so the other receivers can miss it",
            "Set batch.listen_only = true on all receivers of the batch topic but one");

    private final String bridge;
    private final WarningRegistry warnings;
    private BatchStats sample = BatchStats.NONE;

    public BatchWatch(String bridge, WarningRegistry warnings) {
        this.bridge = bridge;
        this.warnings = warnings;
    }

    /** Adds the statistics of one batch. */
    public synchronized void observe(BatchStats more) {
        if (more.conflicts() > 0) {
            if (!warnings.isActive(WarningKind.MULTIPLE_RECEIVERS)) {
                log.error(
                        "{}: more than one receiver confirms the batches: {}. {}",
                        bridge,
                        CONFLICT.message(),
                        CONFLICT.advice());
            }
            warnings.raise(CONFLICT);
        }
        if (more.sent() > 0 && more.messages() > 0) {
            sample = sample.plus(more);
            if (sample.sent() >= SAMPLE) {
                measureOverhead();
                sample = BatchStats.NONE;
            }
        }
    }

    private void measureOverhead() {
        if (sample.bytesAfter() <= sample.bytesBefore()) {
            warnings.clear(WarningKind.BATCH_OVERHEAD);
            return;
        }
        warnings.raise(
                WarningKind.BATCH_OVERHEAD,
                String.format(
                        Locale.ROOT,
                        "the batches take %.2f times the bytes of separate messages, with an average of %.1f messages each",
                        (double) sample.bytesAfter() / sample.bytesBefore(),
                        (double) sample.messages() / sample.sent()),
                "Raise batch.max_delay so that more messages share a batch, or remove batch.topic if you need no receipts");
    }

    /** Starts again without warnings. */
    public synchronized void reset() {
        warnings.clear(WarningKind.MULTIPLE_RECEIVERS);
        warnings.clear(WarningKind.BATCH_OVERHEAD);
        sample = BatchStats.NONE;
    }
}
