package dev.mqttdq.bridge.status;

import dev.mqttdq.batch.BatchStats;
import dev.mqttdq.status.Warning;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs and keeps the warnings of a bridge that do not come from its source session. Thread-safe. */
public final class BridgeWarnings {

    static final String TASK_FAILED = "task_failed";
    static final String MULTIPLE_RECEIVERS = "multiple_receivers";
    static final String BATCH_OVERHEAD = "batch_overhead";

    private static final Logger log = LoggerFactory.getLogger(BridgeWarnings.class);
    private static final long CONFLICT_VISIBLE = Duration.ofMinutes(5).toNanos();
    private static final long OVERHEAD_LOG_INTERVAL = Duration.ofDays(1).toNanos();

    /** The overhead is measured over this many batches. */
    private static final int SAMPLE = 20;

    private static final Warning CONFLICT = new Warning(
            MULTIPLE_RECEIVERS,
            "the first receipt settles a message, so the other receivers can miss it",
            "Set batch.listen_only = true on all receivers of the batch topic but one",
            true);

    private final String bridge;
    private final LongSupplier nanoTime;
    private @Nullable Warning failure;
    private @Nullable Warning overhead;
    private @Nullable Long conflictAt;
    private @Nullable Long overheadLoggedAt;
    private BatchStats sample = BatchStats.NONE;

    public BridgeWarnings(String bridge, LongSupplier nanoTime) {
        this.bridge = bridge;
        this.nanoTime = nanoTime;
    }

    /** Takes the figures of each batch. */
    public synchronized void observe(BatchStats more) {
        if (more.conflicts() > 0) {
            if (!isWithin(conflictAt, CONFLICT_VISIBLE)) {
                log.error(
                        "{}: more than one receiver confirms the batches: {}. {}",
                        bridge,
                        CONFLICT.message(),
                        CONFLICT.advice());
            }
            conflictAt = nanoTime.getAsLong();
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
        overhead = sample.bytesAfter() <= sample.bytesBefore()
                ? null
                : new Warning(
                        BATCH_OVERHEAD,
                        String.format(
                                Locale.ROOT,
                                "the batches take %.2f times the bytes of separate messages, with an average of %.1f messages each",
                                (double) sample.bytesAfter() / sample.bytesBefore(),
                                (double) sample.messages() / sample.sent()),
                        "Raise batch.max_delay so that more messages share a batch, or remove batch.topic if you need no receipts",
                        false);
        if (overhead != null && !isWithin(overheadLoggedAt, OVERHEAD_LOG_INTERVAL)) {
            overheadLoggedAt = nanoTime.getAsLong();
            log.warn("{}: {}. {}", bridge, overhead.message(), overhead.advice());
        }
    }

    private boolean isWithin(@Nullable Long since, long nanos) {
        return since != null && nanoTime.getAsLong() - since < nanos;
    }

    /** Shows an error that has ended one of the bridge's tasks, and that its loop has logged. */
    public synchronized void taskFailed(Error error) {
        failure = new Warning(
                TASK_FAILED,
                error.getClass().getName(),
                "Restart the service. Raise -Xmx after an OutOfMemoryError, and report any other error with its stack trace from the log",
                true);
    }

    /** The bridge was rebuilt, possibly with other settings. */
    public synchronized void clear() {
        failure = null;
        overhead = null;
        conflictAt = null;
        sample = BatchStats.NONE;
    }

    /** The active warnings with those of the source, most severe first. */
    public synchronized List<Warning> with(List<Warning> ofSource) {
        return Stream.of(
                        Stream.ofNullable(failure),
                        Stream.of(CONFLICT).filter(any -> isWithin(conflictAt, CONFLICT_VISIBLE)),
                        ofSource.stream(),
                        Stream.ofNullable(overhead))
                .flatMap(warnings -> warnings)
                .filter(Objects::nonNull)
                .toList();
    }
}
