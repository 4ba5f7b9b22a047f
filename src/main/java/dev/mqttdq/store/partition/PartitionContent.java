package dev.mqttdq.store.partition;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.LossObserver;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.engine.Totals;
import dev.mqttdq.store.index.GroupIndex;
import dev.mqttdq.store.index.NewMessages;
import dev.mqttdq.store.record.StoredRecord;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.Assert;

/**
 * The messages of an open partition: which are <i>settled</i> (delivered or dropped), which are <i>dispatched</i> to a
 * reader, which is due next, and which replace others. Not thread-safe; owned by the partition's thread.
 */
final class PartitionContent {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionContent.class);
    /** The maximum number of delayed messages that one dispatch skips, because appends wait meanwhile. */
    private static final int MAX_SKIPPED = 10_000;

    private final PartitionId id;

    private final Settlements settled;
    private final PartitionLog log;
    private final PendingSettlements unrecorded = new PendingSettlements();
    private final DispatchedMessages dispatched;
    private final LimitEnforcer limits;
    private final InstantSource clock;
    private final StallWatch stalls;
    private final PartitionIndexes indexes;
    private final SupersededMessages superseded;
    private final NewMessages newMessages;
    private final LossObserver losses;
    private PartitionSettings settings;

    /** Whether the last dispatch stopped at {@link #MAX_SKIPPED}, so that more messages may be due already. */
    private boolean skipping;

    private long oldestOffset;
    private long oldestArrivalMillis;

    PartitionContent(PartitionContext context, PartitionSettings settings, PartitionLog log) {
        this.id = context.id();
        this.log = log;
        this.settled = new Settlements(context, log, unrecorded, settings.reportsDepartures());
        this.dispatched = new DispatchedMessages(settled);
        this.settings = settings;
        this.clock = context.clock();
        this.stalls = context.stalls();
        this.losses = context.counters().losses();
        this.newMessages = new NewMessages(log.settled(), clock);
        this.superseded = new SupersededMessages(dispatched);
        this.indexes = new PartitionIndexes(context, settings, this, log, dispatched);
        this.limits = new LimitEnforcer(this, clock, settings);
    }

    /** Limits apply at once; the other settings with the next {@link PartitionIndexes#build}. */
    void reconfigure(PartitionSettings next) {
        settled.reconfigure(next);
        limits.reconfigure(next);
        indexes.reconfigure(next);
        settings = next;
    }

    Settlements settlements() {
        return settled;
    }

    PartitionIndexes indexes() {
        return indexes;
    }

    /** Drops a message because a newer one has its key. */
    void replace(long offset, int bytes, long newest) {
        if (offset != newest) {
            superseded.replaced(offset, newest);
        }
        dropWhenQueued(offset, bytes, DropReason.REPLACED);
    }

    /** Drops a message now if it is queued. If it is dispatched, it is dropped only when its reader releases it. */
    void dropWhenQueued(long offset, int bytes, DropReason reason) {
        if (!dispatched.markOutdated(offset, reason) && !settled.contains(offset)) {
            markSettled(offset, bytes, LossObserver.UNKNOWN_TIME, Settlement.dropped(reason), false);
        }
    }

    /** Reads the records of {@code [from, to)} that the log must keep, in order. */
    void read(long from, long to, Consumer<StoredRecord> reader) {
        for (long offset = log.settled().next(from);
                offset < to;
                offset = log.settled().next(offset)) {
            StoredRecord record = record(offset);
            if (record != null) {
                reader.accept(record);
                offset++;
            }
        }
    }

    /** Indexes newly stored messages, which may replace earlier ones. */
    void stored(List<Append> messages, long firstOffset, int[] sizes) {
        for (int i = 0; i < sizes.length; i++) {
            Append stored = messages.get(i);
            limits.becameDue(stored.message().arrivedAtMillis());
            indexes.stored(stored, firstOffset + i, sizes[i]);
        }
        if (settings.tracksNewMessages()) {
            newMessages.stored(messages.subList(0, sizes.length), firstOffset);
        }
    }

    /** See {@link PartitionLog#awaitFlush}. */
    boolean awaitFlush() {
        return log.awaitFlush();
    }

    long endOffset() {
        return log.endOffset();
    }

    long countOverflow(long maxTotalBytes) {
        return log.countOverflow(maxTotalBytes);
    }

    Totals totals() {
        return settled.remaining();
    }

    int dispatched() {
        return dispatched.size();
    }

    boolean isDispatched(long offset) {
        return dispatched.get(offset) != null;
    }

    PendingSettlements unrecorded() {
        return unrecorded;
    }

    LimitEnforcer limits() {
        return limits;
    }

    /** The first record that is neither dispatched nor settled; null if there is none. */
    @Nullable
    StoredRecord oldest() {
        StoredRecord record = null;
        while (record == null) {
            long offset = dispatched.oldest();
            if (offset >= log.endOffset()) {
                return null;
            }
            record = record(offset);
        }
        return record;
    }

    /**
     * Adds the next messages to a batch, up to both limits but at least one if any is due. The messages in the batch
     * are dispatched even if this throws.
     */
    void dispatch(PendingReads.Poll poll, long heldFrom, Predicate<StoredMessage> outdated, List<StoredMessage> batch) {
        indexes.build();
        GroupIndex groups = indexes.groups();
        if (groups == null && poll.kind() == PendingReads.Kind.REQUESTED_GROUPS) {
            return;
        }
        long now = clock.millis();
        dispatched.endDelays(now);
        skipping = false;
        long bytes = 0;
        int skipped = 0;
        while (batch.size() < poll.maxMessages() && !skipping) {
            long rank = nextRank(groups, poll);
            if (DispatchedMessages.offset(rank) >= Math.min(heldFrom, log.endOffset())) {
                return;
            }
            StoredRecord due = record(DispatchedMessages.offset(rank));
            if (due == null) {
                continue;
            }
            if (!batch.isEmpty() && bytes + due.size() > poll.maxBytes()) {
                return;
            }
            if (limits.isTooOld(due.arrivedAtMillis())) {
                // It is evicted here, because it need not be among the oldest messages. The limits then drop some of
                // those before the next dispatch.
                evict(due, DropReason.TOO_OLD);
                limits.becameDue(due.arrivedAtMillis());
                return;
            }
            StoredMessage message = decode(due);
            if (message == null) {
                continue;
            }
            if (outdated.test(message)) {
                drop(due, DropReason.REPLACED);
                continue;
            }
            // With groups, there is no delay to check, because a message joins its group only once it is due.
            long heldUntil = settings.use().isQueue() && groups == null
                    ? message.message().heldUntilMillis()
                    : now;
            // After the clock was set back, the arrival time may be in the future. That alone must not delay the
            // message.
            if (heldUntil <= Math.max(now, due.arrivedAtMillis())) {
                markDispatched(poll, rank, due);
                if (groups != null) {
                    groups.dispatched(due.offset());
                }
                batch.add(message);
                bytes += due.size();
            } else {
                dispatched.delay(rank, heldUntil);
                skipped++;
                skipping = skipped == MAX_SKIPPED;
            }
        }
    }

    private void markDispatched(PendingReads.Poll poll, long rank, StoredRecord record) {
        if (poll.kind() == PendingReads.Kind.NEWEST) {
            dispatched.addAhead(rank, record);
        } else {
            dispatched.add(rank, record);
        }
    }

    private long nextRank(@Nullable GroupIndex groups, PendingReads.Poll poll) {
        if (poll.kind() == PendingReads.Kind.NEWEST) {
            return newMessages.newest(dispatched::isAvailable, log.endOffset());
        }
        if (groups == null) {
            return dispatched.due(log.endOffset());
        }
        return poll.kind() == PendingReads.Kind.REQUESTED_GROUPS ? groups.nextRequested() : groups.next();
    }

    /** Nanoseconds until a message becomes due without any request. */
    long nextDueNanos() {
        return skipping ? 0 : LimitEnforcer.nanosUntil(dispatched.nextDelayEndMillis(), clock);
    }

    /**
     * Drops a message that exceeds a limit, or passes it to the eviction handler. Does nothing while that handler is
     * saturated.
     */
    void evict(StoredRecord record, DropReason reason) {
        BiConsumer<StoredMessage, DropReason> evictionHandler =
                limits.isHandled(reason) ? limits.evictionHandler() : null;
        if (evictionHandler == null && trimsHistory(reason)) {
            StoredMessage trimmed = decode(record);
            if (trimmed == null) {
                return;
            }
            if (trimmed.message().hasOutcomeType()) {
                drop(record, DropReason.REPLACED);
                return;
            }
        }
        if (evictionHandler == null) {
            indexes.reportEviction(record.offset(), reason);
            drop(record, reason);
            return;
        }
        StoredMessage message = limits.canEvict() ? decode(record) : null;
        if (message != null
                && settings.limits().handlesOnlyAge()
                && message.message().hasOutcomeType()) {
            // An outcome record only says what became of another message, so it is dropped. As a dead letter, it would
            // cause a lasting warning.
            drop(record, DropReason.REPLACED);
        } else if (message != null) {
            indexes.reportEviction(record.offset(), reason);
            dispatched.add(record.offset(), record);
            indexes.removed(record.offset());
            limits.evicting(record);
            evictionHandler.accept(message, reason);
        }
    }

    /**
     * Whether an outcome record that is evicted for this reason counts as replaced, and not as lost. With a group
     * limit, such records are each device's recent history.
     */
    private boolean trimsHistory(DropReason reason) {
        return settings.groupLevels() > 0
                && settings.limits().maxGroupMessages() < Long.MAX_VALUE
                && (reason == DropReason.GROUP_LIMIT || reason == DropReason.TOO_OLD);
    }

    private void drop(StoredRecord record, DropReason reason) {
        markSettled(record, Settlement.dropped(reason));
    }

    /**
     * Drops the oldest messages that are not dispatched, one by one.
     *
     * @param excess whether the oldest must be dropped
     * @return their number
     */
    int dropOldest(DropReason reason, int max, Predicate<StoredRecord> excess) {
        int dropped = 0;
        for (StoredRecord oldest = oldest();
                dropped < max && oldest != null && limits.canEvict() && excess.test(oldest);
                oldest = oldest()) {
            evict(oldest, reason);
            dropped++;
        }
        return dropped;
    }

    /** Reads unsettled messages, up to both limits but at least one if there is one. */
    List<StoredMessage> browse(long from, int maxMessages, long maxBytes) {
        List<StoredMessage> found = new ArrayList<>();
        long bytes = 0;
        long offset = settled.next(from);
        while (offset < log.endOffset() && found.size() < maxMessages && bytes < maxBytes) {
            StoredRecord record = record(offset);
            StoredMessage message = record == null ? null : decode(record);
            if (message != null) {
                found.add(message);
                bytes += message.message().weight();
                offset++;
            }
            offset = settled.next(offset);
        }
        return found;
    }

    /** Settles those of the messages that are neither dispatched nor settled, and returns their number. */
    int settleQueued(List<Long> offsets, Settlement settlement) {
        int count = 0;
        for (long offset : offsets) {
            StoredRecord record = dispatched.get(offset) == null ? unsettledRecord(offset) : null;
            if (record != null) {
                markSettled(record, settlement);
                count++;
            }
        }
        return count;
    }

    /** Reads a dispatched, unsettled message; null for any other. */
    @Nullable
    StoredMessage fetch(long offset) {
        if (dispatched.get(offset) == null) {
            indexes.returned(offset);
        }
        StoredRecord record = null;
        // The log may have repaired itself, so the read is repeated. If the message is lost, it stops being dispatched,
        // which ends the loop.
        while (record == null && dispatched.get(offset) != null) {
            record = record(offset);
        }
        return record == null ? null : decode(record);
    }

    /** Reads a message whose settlement waits for its outcome; null if it is lost. */
    @Nullable
    StoredMessage readDeparted(long offset) {
        StoredRecord record = null;
        while (record == null && settled.isWaiting(offset)) {
            record = record(offset);
        }
        return record == null ? null : decode(record);
    }

    /** Settles a dispatched message; does nothing for any other. */
    void settle(long offset, Settlement settlement) {
        DispatchedMessages.Dispatch message = dispatched.remove(offset);
        if (message != null) {
            markSettled(offset, message, settlement);
        }
        // The message's group is unblocked even if the message was dropped while the reader had it.
        indexes.returned(offset);
    }

    /** Makes a dispatched message due again, or drops it if it is outdated; does nothing for any other. */
    void release(long offset, boolean alternating) {
        DispatchedMessages.Dispatch message = dispatched.get(offset);
        if (message == null) {
            indexes.returned(offset);
        } else if (limits.evictionHandler() == null && limits.isTooOld(message.arrivedAtMillis())) {
            indexes.reportEviction(offset, DropReason.TOO_OLD);
            settle(offset, Settlement.dropped(DropReason.TOO_OLD));
        } else if (message.outdated() != null) {
            settle(offset, Settlement.dropped(message.outdated()));
        } else {
            indexes.returned(offset);
            dispatched.release(offset, alternating);
            limits.becameDue(message.arrivedAtMillis());
        }
    }

    void defer(long offset) {
        release(offset, false);
        dispatched.defer(offset);
    }

    void recall(long from) {
        dispatched.recall(from);
    }

    long deferred() {
        return dispatched.deferred();
    }

    /** Makes all dispatched messages due again, except those in flight. Drops those that are outdated. */
    void rewind(Set<Long> inflight) {

        dispatched.outdated().forEach((offset, reason) -> settle(offset, Settlement.dropped(reason)));
        dispatched.rewind(inflight);
        indexes.rewound();
        limits.recheckAge();
    }

    /** Reads the arrival time of the oldest unsettled message. */
    void updateOldestArrival() {
        long oldest = settled.low();
        if (oldest >= log.endOffset()) {
            oldestArrivalMillis = 0;
        } else if (oldest != oldestOffset || oldestArrivalMillis == 0) {
            DispatchedMessages.Dispatch known = dispatched.get(oldest);
            StoredRecord record = known == null ? record(oldest) : null;
            if (known != null) {
                oldestArrivalMillis = known.arrivedAtMillis();
            } else if (record != null) {
                oldestArrivalMillis = record.arrivedAtMillis();
            }
            oldestOffset = oldest;
        }
    }

    /** Returns the arrival as of the last {@link #updateOldestArrival}; 0 if there was no message. */
    long oldestArrivalMillis() {
        return oldestArrivalMillis;
    }

    /** Null if the record is settled, or turns out to be lost. */
    @Nullable
    StoredRecord unsettledRecord(long offset) {
        StoredRecord record = null;
        while (record == null && offset < log.endOffset() && !settled.contains(offset)) {
            record = record(offset);
        }
        return record;
    }

    /** An unsettled record; null if it was lost, or if the log repaired itself and must be read again. */
    private @Nullable StoredRecord record(long offset) {
        PartitionLog.Read read = log.read(offset);
        stalls.progress();
        if (read instanceof PartitionLog.Lost lost && lost.from() < lost.to()) {
            lose(lost.from(), lost.to());
        }
        return read instanceof PartitionLog.Intact intact ? intact.record() : null;
    }

    /** Null if the record is corrupt, which counts it as lost. */
    @Nullable
    StoredMessage decode(StoredRecord record) {
        try {
            StoredMessage stored = record.decode();
            return settings.recovered() ? stored.asRecovered() : stored;
        } catch (StorageException e) {
            if (e.kind() != Kind.CORRUPT) {
                throw e;
            }
            LOG.error("partition {}: {}", id, e.getMessage());
            lose(record.offset(), record.offset() + 1);
            return null;
        }
    }

    private void lose(long from, long to) {
        losses.losing(DropReason.CORRUPT, LossObserver.UNKNOWN_TIME);
        long lost = log.lose(from, to);
        settled.lost(from, to, lost);
        int gone = dispatched.remove(from, to);
        dispatched.forgetDeferred(from, to);
        limits.settled(from, to);
        indexes.lost(from, to);

        unrecorded.add(Settlement.dropped(DropReason.CORRUPT), gone, lost - gone);
    }

    private void markSettled(StoredRecord queued, Settlement settlement) {
        long storedAt = storedAt(queued.arrivedAtMillis(), queued.isReceived());
        markSettled(queued.offset(), queued.size(), storedAt, settlement, false);
    }

    private void markSettled(long offset, DispatchedMessages.Dispatch message, Settlement settlement) {
        long storedAt = storedAt(message.arrivedAtMillis(), message.isReceived());
        markSettled(offset, message.bytes(), storedAt, settlement, true);
    }

    /** Messages that were imported, resent or recovered from another bridge keep an earlier arrival time. */
    private long storedAt(long arrivedAtMillis, boolean isReceived) {
        return isReceived && !settings.recovered() ? arrivedAtMillis : LossObserver.UNKNOWN_TIME;
    }

    private void markSettled(long offset, int bytes, long storedAt, Settlement settlement, boolean wasDispatched) {
        Assert.state(offset < log.endOffset(), "a message is settled that was not appended");
        Assert.state(offset >= settled.low(), "a message is settled twice");
        // The messages that this one has replaced are settled first. After a restart, only this message would show that
        // they are outdated.
        for (long older : superseded.takeOlderThan(offset)) {
            DispatchedMessages.Dispatch message = dispatched.remove(older);
            if (message != null) {
                markSettled(older, message, Settlement.dropped(DropReason.REPLACED));
            }
        }
        if (settlement instanceof Settlement.Dropped dropped) {
            losses.losing(dropped.reason(), storedAt);
        }
        limits.settled(offset, offset + 1);
        dispatched.forgetDeferred(offset, offset + 1);
        settled.add(offset, bytes, settlement, wasDispatched);
        indexes.removed(offset);
    }
}
