package dev.mqttdq.store.partition;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.LossObserver;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.engine.Totals;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.Assert;

/**
 * Writes an open partition to its log, and updates content and counters once a write is durable. A write is a batch of
 * messages, or a <em>checkpoint</em> of the offsets that are <em>settled</em>, which means delivered or dropped. Owned
 * by the partition's thread.
 */
final class LogWriter {

    private static final Logger LOG = LoggerFactory.getLogger(LogWriter.class);

    private static final Duration CHECKPOINT_DELAY = Duration.ofMillis(50);

    /** The delay of a checkpoint that has no new settlements, and only records the end offset. */
    private static final Duration GROWTH_CHECKPOINT_DELAY = Duration.ofSeconds(1);

    private static final int CHECKPOINT_BYTES_PER_DELAY = 64 * 1024;

    private final PartitionContext context;
    private final PartitionLog log;
    private final QueueCounters counters;
    private final PartitionContent content;
    private final PendingSettlements unrecorded;
    private PartitionSettings settings;

    /**
     * Whether the last step has reached its maximum of drops, so that the partition may still exceed its size limit.
     */
    private boolean trimming;

    private LogWriter(PartitionContext context, PartitionLog log, PartitionSettings settings) {
        this.context = context;
        this.log = log;
        this.settings = settings;
        counters = context.counters();
        content = new PartitionContent(context, settings, log);
        unrecorded = content.unrecorded();
        if (log.lostRecords() > 0 || log.problem() != null) {
            // Damage can also lose messages whose number is unknown.
            counters.losses().losing(DropReason.CORRUPT, LossObserver.UNKNOWN_TIME);
        }
        long found = log.totals().messages() + log.lostRecords();
        unrecorded.add(Settlement.dropped(DropReason.CORRUPT), 0, log.lostRecords());
        try {
            content.indexes().build();
        } catch (RuntimeException | OutOfMemoryError e) {
            content.indexes().close();
            throw e;
        }
        counters.found(found);
    }

    static LogWriter open(PartitionContext context, PartitionLog log, PartitionSettings settings) {
        try {
            log.identify(context.id(), context.volume());
            return new LogWriter(context, log, settings);
        } catch (RuntimeException | OutOfMemoryError e) {
            try {
                log.close();
            } catch (StorageException closing) {
                e.addSuppressed(closing);
            }
            throw e;
        }
    }

    void reconfigure(PartitionSettings next) {
        settings = next;
        content.reconfigure(next);
        log.reconfigure(next);
    }

    PartitionContent content() {
        return content;
    }

    PartitionLog log() {
        return log;
    }

    CompletableFuture<Void> append(List<Append> batch) {
        long first = log.endOffset();
        return log.append(batch).thenAccept(sizes -> {
            Assert.state(sizes.length == batch.size(), "a batch is stored in part");
            Assert.state(log.endOffset() >= first + sizes.length, "the offsets of a partition do not grow");
            counters.enqueued(batch.size());
            content.stored(batch, first, sizes);
        });
    }

    /** Runs one bounded step of all limits, which may have been lowered. */
    void enforceLimits() {
        log.checkFreeSpace();
        content.limits().step(holdsDeadLetters() ? log.sizeLimit(0) : -1);
        trimming = isOverflowing() && dropOverflow(LimitEnforcer.DROPS_PER_STEP, 0) == LimitEnforcer.DROPS_PER_STEP;
    }

    /** The time until {@link #enforceLimits} has work. */
    long limitsWaitNanos() {
        long wait = trimming ? 0 : content.limits().waitNanos();
        return Math.min(wait, log.nanosUntilFreeSpaceCheck());
    }

    /**
     * Drops the oldest queued messages, but never the newest, until the partition is within its limit; returns their
     * number.
     *
     * @param keptBytes stops at this size, if it is above the limit
     */
    int dropOverflow(int maxMessages, long keptBytes) {
        long newest = log.endOffset() - 1;
        long limit = Math.max(keptBytes, sizeLimit());
        int count = content.dropOldest(
                DropReason.OVERFLOW,
                maxMessages,
                oldest -> log.totals().diskShare() > limit && oldest.offset() < newest);
        if (count > 0) {
            context.overflow().warn(count, this::logOverflow);
        }
        return count;
    }

    private void logOverflow(long dropped) {
        boolean followsFreeSpace = settings.growth() != PartitionSettings.Growth.NONE
                && !context.logs().isRemote();
        LOG.warn(
                "mqtt_dq_buffer_overflow bridge={} partition={} dropped={}: the oldest messages are dropped {}",
                context.id().bridge(),
                context.id().index(),
                dropped,
                followsFreeSpace ? "to keep space free on the volume" : "to stay within max_total_bytes");
    }

    boolean isOverflowing() {
        return !settings.waitsWhenFull() && log.totals().diskShare() > sizeLimit();
    }

    private boolean holdsDeadLetters() {
        return settings.growth() == PartitionSettings.Growth.DEAD_LETTERS;
    }

    /**
     * Returns the size above which messages are dropped as overflow. Dead letters use the configured size: the free
     * space only raises the limit that {@link LimitEnforcer} applies to them.
     */
    private long sizeLimit() {
        return holdsDeadLetters() ? settings.maxTotalBytes() : log.sizeLimit(settings.maxTotalBytes());
    }

    /** How much may be appended now; 0 if appends have to wait. An empty partition always accepts a message. */
    long roomBytes() {
        if (!settings.waitsWhenFull()) {
            return Long.MAX_VALUE;
        }
        Totals totals = log.totals();
        long room = Math.min(sizeLimit() - totals.diskShare(), settings.limits().maxMessageBytes() - totals.bytes());
        return Math.max(totals.messages() == 0 ? 1 : 0, room);
    }

    /** How many messages may be appended now. */
    long roomMessages() {
        if (!settings.waitsWhenFull()) {
            return Long.MAX_VALUE;
        }
        return Math.max(0, settings.limits().maxMessages() - log.totals().messages());
    }

    boolean needsCheckpoint() {
        return !unrecorded.isEmpty() || log.hasGrown();
    }

    CompletableFuture<Void> checkpoint() {
        // Settlements that arrive during the write belong to the next checkpoint.
        PendingSettlements covered = unrecorded.copy();
        return log.checkpoint().thenRun(() -> unrecorded.recorded(covered, counters));
    }

    /**
     * Closes the log. It also counts the settlements whose checkpoint has failed, because that may have reached the
     * disk. If it has not, the next writer finds those messages and counts them again, so the counters add up either
     * way.
     */
    void close() {
        unrecorded.recorded(unrecorded.copy(), counters);
        log.close();
    }

    /** Larger checkpoints are written less often, which bounds their share of the I/O. */
    long checkpointDelayNanos() {
        if (log.isCheckpointUrgent()) {
            return 0;
        }
        if (!needsCheckpoint()) {
            return Long.MAX_VALUE;
        }
        Duration delay = unrecorded.isEmpty() ? GROWTH_CHECKPOINT_DELAY : CHECKPOINT_DELAY;
        return delay.toNanos() * (1 + log.settled().encodedBytes() / CHECKPOINT_BYTES_PER_DELAY);
    }

    PartitionSnapshot snapshot(@Nullable String failure) {
        Totals left = log.totals();
        String problem = failure == null ? log.problem() : failure;
        return new PartitionSnapshot(
                left.messages() - content.dispatched() + unrecorded.buffered(),
                content.dispatched() + unrecorded.dispatched(),
                left.messages(),
                content.dispatched(),
                content.deferred(),
                log.settled().gaps(),
                log.storedBytes(),
                left.diskShare(),
                sizeLimit(),
                left.bytes(),
                log.settled().low(),
                log.endOffset(),
                content.oldestArrivalMillis(),
                problem == null ? content.indexes().problem() : problem,
                failure != null);
    }
}
