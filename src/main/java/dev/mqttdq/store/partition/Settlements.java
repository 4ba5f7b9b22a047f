package dev.mqttdq.store.partition;

import dev.mqttdq.store.Departure;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.engine.Totals;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Passes settlements, the records of delivered or dropped messages, to the log. With
 * {@link PartitionSettings#reportsDepartures}, each first waits until a reader has recorded its outcome. Meanwhile the
 * rest of the partition treats the message as gone, but it would return after a crash. Settlements reach the log in
 * their order, so a crash cannot bring back a message while a later settlement survives. Owned by the partition's
 * thread.
 */
final class Settlements {

    /**
     * Limits and expiry pause while more settlements than this are waiting, because they can drop messages much faster
     * than outcomes are written.
     */
    private static final int BACKLOGGED = 20_000;

    /** Beyond this many, the oldest are settled without an outcome, because consumers must not wait. */
    private static final int MAX_WAITING = 100_000;

    private static final int BATCH_MESSAGES = 2_000;
    private static final long BATCH_BYTES = 4L << 20;

    private record Waiting(
            long number, long offset, int bytes, Settlement settlement, boolean dispatched, long atMillis) {}

    private record Flush(long lastNumber, Runnable action) {}

    private final PartitionContext context;
    private final PartitionLog log;
    private final SettledOffsets settled;
    private final PendingSettlements unrecorded;
    private final Map<Long, Waiting> waiting = new LinkedHashMap<>();
    private final Deque<Flush> flushes = new ArrayDeque<>(0);
    private boolean reports;
    private long waitingBytes;
    private long lastNumber;
    private long lastReported;

    Settlements(PartitionContext context, PartitionLog log, PendingSettlements unrecorded, boolean reports) {
        this.context = context;
        this.log = log;
        this.unrecorded = unrecorded;
        this.reports = reports;
        settled = log.settled();
        countSkipped(log.lostRecords());
    }

    void reconfigure(PartitionSettings settings) {
        reports = settings.reportsDepartures();
        if (!reports) {
            settleUpTo(lastNumber);
        }
    }

    /** Whether a message has left the partition. */
    boolean contains(long offset) {
        return settled.contains(offset) || isWaiting(offset);
    }

    boolean isWaiting(long offset) {
        return !waiting.isEmpty() && waiting.containsKey(offset);
    }

    /** The first offset from this one on that has not left. */
    long next(long from) {
        long offset = settled.next(from);
        while (isWaiting(offset)) {
            offset = settled.next(offset + 1);
        }
        return offset;
    }

    /** All earlier offsets are settled in the log. */
    long low() {
        return settled.low();
    }

    /** The messages that have not left. */
    Totals remaining() {
        return waiting.isEmpty() ? log.totals() : log.totals().minus(new Totals(waiting.size(), waitingBytes, 0, 0, 0));
    }

    boolean isBacklogged() {
        return waiting.size() > BACKLOGGED;
    }

    void add(long offset, int bytes, Settlement settlement, boolean dispatched) {
        if (!reports) {
            settle(offset, bytes, settlement, dispatched);
            return;
        }
        waiting.put(
                offset,
                new Waiting(
                        ++lastNumber,
                        offset,
                        bytes,
                        settlement,
                        dispatched,
                        context.clock().millis()));
        waitingBytes += bytes;
        if (waiting.size() > MAX_WAITING) {
            countSkipped(1);
            settleUpTo(firstNumber());
        }
    }

    private void settle(long offset, int bytes, Settlement settlement, boolean dispatched) {
        log.settle(offset, bytes);
        if (dispatched) {
            unrecorded.add(settlement, 1, 0);
        } else {
            unrecorded.add(settlement, 0, 1);
        }
    }

    /**
     * Records that the log has lost this many unsettled records of {@code [from, to)}. Their outcomes are skipped,
     * because an outcome is built from the record.
     */
    void lost(long from, long to, long count) {
        countSkipped(count);
        if (waiting.keySet().removeIf(offset -> offset >= from && offset < to)) {
            waitingBytes = waiting.values().stream().mapToLong(Waiting::bytes).sum();
            runFlushes();
        }
    }

    /** @param reader yields null for a record that is lost */
    List<Departure> nextBatch(LongFunction<@Nullable StoredMessage> reader) {
        List<Departure> batch = new ArrayList<>();
        long bytes = 0;
        // This iterates over a copy, because a failed read removes entries.
        for (Waiting next : waiting.values().stream().limit(BATCH_MESSAGES).toList()) {
            StoredMessage stored = bytes < BATCH_BYTES ? reader.apply(next.offset) : null;
            if (stored != null) {
                batch.add(new Departure(stored, next.settlement, next.atMillis));
                bytes += next.bytes;
                lastReported = next.number;
            }
        }
        return batch;
    }

    boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    void confirmBatch() {
        settleUpTo(lastReported);
    }

    /** Runs an action once the settlements so far have reached the log. */
    void afterFlush(Runnable action) {
        flushes.add(new Flush(lastNumber, action));
        runFlushes();
    }

    /**
     * Settles the waiting messages without outcomes if any was dispatched, delivered or removed by an operator, because
     * those must not return. If only limits have dropped them, they are left to be dropped again at the next start.
     */
    void close() {
        if (waiting.values().stream().anyMatch(one -> one.dispatched || isDefinite(one.settlement))) {
            countSkipped(waiting.size());
            settleUpTo(lastNumber);
        }
    }

    private static boolean isDefinite(Settlement settlement) {
        return !(settlement instanceof Settlement.Dropped dropped)
                || dropped.reason().isByOperator();
    }

    private void countSkipped(long count) {
        if (reports) {
            context.counters().skippedOutcomes().add(count);
        }
    }

    private long firstNumber() {
        return waiting.isEmpty() ? Long.MAX_VALUE : waiting.values().iterator().next().number;
    }

    private void settleUpTo(long number) {
        while (firstNumber() <= number) {
            Waiting first = waiting.values().iterator().next();
            waiting.remove(first.offset);
            waitingBytes -= first.bytes;
            settle(first.offset, first.bytes, first.settlement, first.dispatched);
        }
        runFlushes();
    }

    private void runFlushes() {
        while (!flushes.isEmpty() && flushes.element().lastNumber < firstNumber()) {
            context.callListener(flushes.remove().action);
        }
    }
}
