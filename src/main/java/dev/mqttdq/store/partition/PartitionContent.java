package dev.mqttdq.store.partition;

import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSettings.Use;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StreamKeys;
import dev.mqttdq.store.engine.MessageTag;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.engine.Totals;
import dev.mqttdq.store.record.StoredRecord;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.Assert;

/**
 * The messages of an open partition: which are settled, dispatched or due next, and which replace others.
 * Not thread-safe; owned by the partition's thread.
 */
final class PartitionContent {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionContent.class);
    /** The max delayed messages that one dispatch skips, because appends wait meanwhile. */
    private static final int MAX_SKIPPED = 10_000;

    private final PartitionId id;

    private final SettledOffsets settled;
    private final PartitionLog log;
    private final PendingSettlements unrecorded = new PendingSettlements();
    private final DispatchedMessages dispatched;
    private final LimitEnforcer limits;
    private final InstantSource clock;
    private final StallWatch stalls;
    private final KeyBudget keyBudget;
    private PartitionSettings settings;
    /** Whether the keys and priorities of all messages are known, as far as they matter. */
    private boolean indexed;
    /** Null if the partition has no keys, or is not indexed yet. */
    private @Nullable KeyIndex keys;

    private @Nullable Tagger tagger;
    /** Whether the last dispatch stopped at {@link #MAX_SKIPPED}, so that more messages may be due already. */
    private boolean skipping;

    private long oldestOffset;
    private long oldestArrivalMillis;

    PartitionContent(PartitionContext context, PartitionSettings settings, PartitionLog log) {
        this.id = context.id();
        this.log = log;
        this.settled = log.settled();
        this.dispatched = new DispatchedMessages(settled);
        this.settings = settings;
        this.clock = context.clock();
        this.stalls = context.stalls();
        this.keyBudget = context.keys();
        this.limits = new LimitEnforcer(this, clock, settings.limits());
    }

    /** Limits apply at once; the use and the priorities with the next {@link #index}. */
    void reconfigure(PartitionSettings next) {
        limits.reconfigure(next.limits());
        indexed &= next.use() == settings.use() && Objects.equals(next.priority(), settings.priority());
        settings = next;
    }

    /**
     * Reads the keys and priorities of all unsettled messages, if they are needed and not known. Of several messages
     * with the same key, all but the last are dropped.
     */
    void index() {
        if (indexed) {
            return;
        }
        boolean keyed = settings.use() == Use.LAST_VALUE_QUEUE || settings.use() == Use.LATEST_OF_BRIDGE;
        releaseKeys();
        keys = keyed ? new KeyIndex(keyBudget) : null;
        dispatched.startOver();
        tagger = keyed || settings.priority() != null ? new Tagger(settings, keys) : null;
        log.readTags(tagger, tag -> {
            stalls.progress();
            index(tag);
        });
        indexed = true;
    }

    /** Frees the key index for other partitions. */
    void releaseKeys() {
        if (keys != null) {
            keys.clear();
        }
    }

    /** Null unless outdated messages are kept because their keys do not fit into memory. */
    @Nullable
    String problem() {
        return keys != null && keys.isIncomplete(settled)
                ? "the key index is full, so newer messages do not replace older ones for some keys; nothing is lost; raise -Xmx"
                : null;
    }

    private final class Tagger implements PartitionLog.Tagger {
        private final PartitionSettings rules;
        private final @Nullable KeyIndex hashes;

        Tagger(PartitionSettings rules, @Nullable KeyIndex hashes) {
            this.rules = rules;
            this.hashes = hashes;
        }

        @Override
        public String scheme() {
            return rules.use() + " " + rules.priority();
        }

        @Override
        public void read(long from, long to, Consumer<MessageTag> reader) {
            PartitionContent.this.read(from, to, record -> {
                StoredMessage message = decode(record);
                if (message != null) {
                    reader.accept(tag(message.message(), message.key(), record.offset(), record.size()));
                }
            });
        }

        MessageTag tag(BridgeMessage message, @Nullable String ownKey, long offset, int bytes) {
            String topicKey = Append.isRestored(ownKey) || Append.isReplayed(ownKey) ? null : message.topic();
            String key = rules.use() == Use.LATEST_OF_BRIDGE ? topicKey : ownKey;
            boolean resent =
                    rules.use() == Use.LATEST_OF_BRIDGE && Append.RESENT.equals(StreamKeys.withoutStream(ownKey));
            ToIntFunction<BridgeMessage> priority = rules.priority();
            return new MessageTag(
                    offset,
                    bytes,
                    hashes == null || key == null ? null : hashes.hash(key),
                    resent ? message.arrivedAtMillis() : Long.MAX_VALUE,
                    priority == null ? 0 : priority.applyAsInt(message));
        }
    }

    private void index(MessageTag tag) {
        KeyIndex.Newest added = new KeyIndex.Newest(tag.offset(), tag.bytes(), tag.resentArrival());
        KeyIndex.Newest outdated = keys == null || tag.key() == null ? null : keys.put(tag.key(), added, settled);
        if (outdated != null && !dispatched.supersede(outdated.offset()) && !settled.contains(outdated.offset())) {
            markSettled(outdated.offset(), outdated.bytes());
            unrecorded.add(Settlement.dropped(DropReason.REPLACED), 0, 1);
        }
        if (settings.priority() != null && dispatched.get(tag.offset()) == null) {
            dispatched.prefer(tag.offset(), tag.priority());
        }
    }

    /** Reads the unsettled records of {@code [from, to)}, in order. */
    void read(long from, long to, Consumer<StoredRecord> reader) {
        for (long offset = settled.next(from); offset < to; offset = settled.next(offset)) {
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
            if (indexed && tagger != null) {
                index(tagger.tag(stored.message(), stored.key(), firstOffset + i, sizes[i]));
            }
        }
    }

    /** See {@link PartitionLog#awaitFlush}. */
    boolean awaitFlush() {
        return log.awaitFlush();
    }

    long endOffset() {
        return log.endOffset();
    }

    Totals totals() {
        return log.totals();
    }

    int dispatched() {
        return dispatched.size();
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
    void dispatch(
            int maxMessages,
            long maxBytes,
            long heldFrom,
            Predicate<StoredMessage> outdated,
            List<StoredMessage> batch) {
        index();
        long now = clock.millis();
        dispatched.endDelays(now);
        skipping = false;
        long bytes = 0;
        int skipped = 0;
        while (batch.size() < maxMessages && !skipping) {
            long rank = dispatched.due(log.endOffset());
            if (DispatchedMessages.offset(rank) >= Math.min(heldFrom, log.endOffset())) {
                return;
            }
            StoredRecord due = record(DispatchedMessages.offset(rank));
            if (due == null) {
                continue;
            }
            if (!batch.isEmpty() && bytes + due.size() > maxBytes) {
                return;
            }
            if (limits.isTooOld(due.arrivedAtMillis())) {
                // It need not be among the oldest, some of which are dropped before the next dispatch.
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
            long heldUntil = settings.use().isQueue() ? message.message().heldUntilMillis() : now;
            // After a clock was set back, a message may seem to come from the future.
            if (heldUntil <= Math.max(now, due.arrivedAtMillis())) {
                dispatched.add(rank, due);
                batch.add(message);
                bytes += due.size();
            } else {
                dispatched.delay(rank, heldUntil);
                skipped++;
                skipping = skipped == MAX_SKIPPED;
            }
        }
    }

    /** Nanoseconds until a message becomes due without any request. */
    long nextDueNanos() {
        return skipping ? 0 : LimitEnforcer.nanosUntil(dispatched.nextDelayEndMillis(), clock);
    }

    /**
     * Drops a message that exceeds a limit, or passes it to the eviction handler. Does nothing while that handler is
     * saturated.
     */
    private void evict(StoredRecord record, DropReason reason) {
        BiConsumer<StoredMessage, DropReason> evictionHandler = limits.evictionHandler();
        if (evictionHandler == null) {
            drop(record, reason);
            return;
        }
        StoredMessage message = limits.canEvict() ? decode(record) : null;
        if (message != null) {
            dispatched.add(record.offset(), record);
            limits.evicting(record);
            evictionHandler.accept(message, reason);
        }
    }

    private void drop(StoredRecord record, DropReason reason) {
        markSettled(record.offset(), record.size());
        unrecorded.add(Settlement.dropped(reason), 0, 1);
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

    /** Drops those of the messages that are neither dispatched nor settled, and returns their number. */
    int delete(List<Long> offsets) {
        int deleted = 0;
        for (long offset : offsets) {
            boolean queued = offset < log.endOffset() && !settled.contains(offset) && dispatched.get(offset) == null;
            StoredRecord record = queued ? record(offset) : null;
            if (record != null) {
                drop(record, DropReason.DELETED);
                deleted++;
            }
        }
        return deleted;
    }

    /** Reads a dispatched, unsettled message; null for any other. */
    @Nullable
    StoredMessage fetch(long offset) {
        StoredRecord record = null;
        // A repair may have recovered the message. If not, it is no longer dispatched.
        while (record == null && dispatched.get(offset) != null) {
            record = record(offset);
        }
        return record == null ? null : decode(record);
    }

    /** Settles a dispatched message; does nothing for any other. */
    void settle(long offset, Settlement settlement) {
        DispatchedMessages.Dispatch message = dispatched.remove(offset);
        if (message != null) {
            markSettled(offset, message.bytes());
            unrecorded.add(settlement, 1, 0);
        }
    }

    /** Makes a dispatched message due again, or drops it if it is outdated; does nothing for any other. */
    void release(long offset, boolean alternating) {
        DispatchedMessages.Dispatch message = dispatched.get(offset);
        if (message == null) {
            return;
        }
        boolean tooOld = limits.evictionHandler() == null && limits.isTooOld(message.arrivedAtMillis());
        if (tooOld || message.superseded()) {
            settle(offset, Settlement.dropped(tooOld ? DropReason.TOO_OLD : DropReason.REPLACED));
        } else {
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

    /** Makes all dispatched messages due again, except those in flight. Drops those that are superseded. */
    void rewind(Set<Long> inflight) {
        dispatched.superseded().forEach(offset -> settle(offset, Settlement.dropped(DropReason.REPLACED)));
        dispatched.rewind(inflight);
        indexed &= settings.priority() == null;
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

    /** An unsettled record; null if it was lost, or if the log repaired itself and must be read again. */
    private @Nullable StoredRecord record(long offset) {
        PartitionLog.Read read = log.read(offset);
        stalls.progress();
        if (read instanceof PartitionLog.Lost lost && lost.from() < lost.to()) {
            lose(lost.from(), lost.to());
        }
        return read instanceof PartitionLog.Intact intact ? intact.record() : null;
    }

    private @Nullable StoredMessage decode(StoredRecord record) {
        try {
            return record.decode();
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
        long lost = log.lose(from, to);
        int gone = dispatched.remove(from, to);
        dispatched.forgetDeferred(from, to);
        limits.settled(from, to);

        unrecorded.add(Settlement.dropped(DropReason.CORRUPT), gone, lost - gone);
    }

    private void markSettled(long offset, int bytes) {
        Assert.state(offset < log.endOffset(), "a message is settled that was not appended");
        Assert.state(offset >= settled.low(), "a message is settled twice");
        limits.settled(offset, offset + 1);
        dispatched.forgetDeferred(offset, offset + 1);
        log.settle(offset, bytes);
        if (keys != null) {
            keys.forget(settled, totals().messages());
        }
    }
}
