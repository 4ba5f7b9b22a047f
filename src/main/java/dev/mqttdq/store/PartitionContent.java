package dev.mqttdq.store;

import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.store.PartitionQueues.Context;
import dev.mqttdq.store.PartitionSettings.Use;
import dev.mqttdq.store.StorageException.Kind;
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

/**
 * The messages of an open partition: which have ended, which are handed out, which is next, and what replaces what.
 * Not thread-safe; owned by the partition's thread.
 */
final class PartitionContent {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionContent.class);
    /** So many that are held back are passed over at a time; who stores messages waits meanwhile. */
    private static final int MOST_PASSED = 10_000;

    private final PartitionId id;

    private final SettledOffsets settled;
    private final PartitionLog log;
    private final PendingSettlements unrecorded = new PendingSettlements();
    private final DispatchedMessages handOut;
    private final LimitEnforcer limits;
    private final InstantSource clock;
    private final StallWatch stalls;
    private PartitionSettings settings;
    /** Whether the keys and priorities of all messages are known, as far as they matter. */
    private boolean indexed;
    /** Null where there are no keys, or none are known yet. */
    private @Nullable KeyIndex keys;

    private @Nullable Tagger tagger;
    /** Whether more can be handed out without anything having changed. */
    private boolean passing;

    private long oldestOffset;
    private long oldestArrivalMillis;

    PartitionContent(Context context, PartitionSettings settings, PartitionLog log) {
        this.id = context.id();
        this.log = log;
        this.settled = log.settled();
        this.handOut = new DispatchedMessages(settled);
        this.settings = settings;
        this.clock = context.clock();
        this.stalls = context.stalls();
        this.limits = new LimitEnforcer(this, clock, settings.limits());
    }

    /** Other limits, at once; another use and other priorities with the next {@link #index}. */
    void reconfigure(PartitionSettings next) {
        limits.obey(next.limits());
        indexed &= next.use() == settings.use() && Objects.equals(next.priority(), settings.priority());
        settings = next;
    }

    /**
     * Reads all messages that have not ended, where there are keys or priorities to know that are not known yet; of equal keys, all
     * but the last end.
     */
    void index() {
        if (indexed) {
            return;
        }
        boolean keyed = settings.use() == Use.LAST_VALUE_QUEUE || settings.use() == Use.LATEST_OF_BRIDGE;
        keys = keyed ? new KeyIndex() : null;
        handOut.startOver();
        tagger = keyed || settings.priority() != null ? new Tagger(settings, keys) : null;
        log.readTags(tagger, tag -> {
            stalls.progress();
            index(tag);
        });
        indexed = true;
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
            String topicKey = Append.isRestored(ownKey) ? null : message.topic();
            String key = rules.use() == Use.LATEST_OF_BRIDGE ? topicKey : ownKey;
            boolean resent = rules.use() == Use.LATEST_OF_BRIDGE && Append.RESENT.equals(ownKey);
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
        if (outdated != null && !handOut.supersede(outdated.offset()) && !settled.contains(outdated.offset())) {
            end(outdated.offset(), outdated.bytes());
            unrecorded.add(Settlement.dropped(DropReason.REPLACED), 0, 1);
        }
        if (settings.priority() != null && handOut.get(tag.offset()) == null) {
            handOut.prefer(tag.offset(), tag.priority());
        }
    }

    /** Shows the records of {@code [from, to)} that have not ended, in order. */
    void read(long from, long to, Consumer<StoredRecord> reader) {
        for (long offset = settled.next(from); offset < to; offset = settled.next(offset)) {
            StoredRecord record = record(offset);
            if (record != null) {
                reader.accept(record);
                offset++;
            }
        }
    }

    /** Takes over messages that are stored now; they replace earlier ones. */
    void stored(List<Append> messages, long firstOffset, int[] sizes) {
        for (int i = 0; i < sizes.length; i++) {
            Append stored = messages.get(i);
            limits.noteDue(stored.message().arrivedAtMillis());
            if (indexed && tagger != null) {
                index(tagger.tag(stored.message(), stored.key(), firstOffset + i, sizes[i]));
            }
        }
    }

    Totals left() {
        return log.totals();
    }

    int dispatched() {
        return handOut.size();
    }

    PendingSettlements unrecorded() {
        return unrecorded;
    }

    LimitEnforcer limits() {
        return limits;
    }

    /** The first record that is not handed out and has not ended; null where there is none. */
    @Nullable
    StoredRecord oldest() {
        StoredRecord record = null;
        while (record == null) {
            long offset = handOut.oldest();
            if (offset >= log.endOffset()) {
                return null;
            }
            record = record(offset);
        }
        return record;
    }

    /**
     * Adds the next messages to a batch, up to both limits but at least one if there is one; they are handed out then, also
     * those that are in the batch when this throws.
     */
    void handOut(int maxMessages, long maxBytes, Predicate<StoredMessage> outdated, List<StoredMessage> batch) {
        index();
        long now = clock.millis();
        handOut.letGo(now);
        passing = false;
        long bytes = 0;
        int passed = 0;
        while (batch.size() < maxMessages && !passing) {
            long place = handOut.due(log.endOffset());
            if (DispatchedMessages.offset(place) >= log.endOffset()) {
                return;
            }
            StoredRecord due = record(DispatchedMessages.offset(place));
            if (due == null) {
                continue;
            }
            if (!batch.isEmpty() && bytes + due.size() > maxBytes) {
                return;
            }
            if (limits.isTooOld(due.arrivedAtMillis())) {
                // This one need not be among the oldest, of which some are dropped before the next hand-out.
                giveUp(due, DropReason.TOO_OLD);
                limits.noteDue(due.arrivedAtMillis());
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
                handOut.give(place, due);
                batch.add(message);
                bytes += due.size();
            } else {
                handOut.holdBack(place, heldUntil);
                passed++;
                passing = passed == MOST_PASSED;
            }
        }
    }

    /** How long until a message is due without anything having changed, in nanoseconds. */
    long nextDueNanos() {
        return passing ? 0 : LimitEnforcer.nanosUntil(handOut.nextLetGoMillis(), clock);
    }

    /** Ends what limits do not allow any more, or has the evictionHandler do so; does nothing where that has enough. */
    private void giveUp(StoredRecord record, DropReason reason) {
        BiConsumer<StoredMessage, DropReason> evictionHandler = limits.evictionHandler();
        if (evictionHandler == null) {
            drop(record, reason);
            return;
        }
        StoredMessage message = limits.mayGo() ? decode(record) : null;
        if (message != null) {
            handOut.give(record.offset(), record);
            limits.inherited(record);
            evictionHandler.accept(message, reason);
        }
    }

    private void drop(StoredRecord record, DropReason reason) {
        end(record.offset(), record.size());
        unrecorded.add(Settlement.dropped(reason), 0, 1);
    }

    /**
     * Drops the oldest messages that are not handed out, one by one.
     *
     * @param excess whether one is to go
     * @return how many
     */
    int dropOldest(DropReason reason, int most, Predicate<StoredRecord> excess) {
        int dropped = 0;
        for (StoredRecord oldest = oldest();
                dropped < most && oldest != null && limits.mayGo() && excess.test(oldest);
                oldest = oldest()) {
            giveUp(oldest, reason);
            dropped++;
        }
        return dropped;
    }

    /** Reads messages that have not ended, up to both limits but at least one if there is one. */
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

    /** Ends messages that are not handed out and have not ended, and tells how many those were. */
    int delete(List<Long> offsets) {
        int deleted = 0;
        for (long offset : offsets) {
            boolean waits = offset < log.endOffset() && !settled.contains(offset) && handOut.get(offset) == null;
            StoredRecord record = waits ? record(offset) : null;
            if (record != null) {
                drop(record, DropReason.DELETED);
                deleted++;
            }
        }
        return deleted;
    }

    /** Reads a message that is handed out and has not ended; null for any other. */
    @Nullable
    StoredMessage fetch(long offset) {
        StoredRecord record = null;
        // Again after a repair, which may have saved this one; what it has not is no longer handed out.
        while (record == null && handOut.get(offset) != null) {
            record = record(offset);
        }
        return record == null ? null : decode(record);
    }

    /** Ends a message that is handed out; does nothing for any other. */
    void settle(long offset, Settlement settlement) {
        DispatchedMessages.Held message = handOut.end(offset);
        if (message != null) {
            end(offset, message.bytes());
            unrecorded.add(settlement, 1, 0);
        }
    }

    /** Makes a message that is handed out due again, or ends it where it is outdated; does nothing for any other. */
    void release(long offset, boolean byTurns) {
        DispatchedMessages.Held message = handOut.get(offset);
        if (message == null) {
            return;
        }
        boolean tooOld = limits.evictionHandler() == null && limits.isTooOld(message.arrivedAtMillis());
        if (tooOld || message.superseded()) {
            settle(offset, Settlement.dropped(tooOld ? DropReason.TOO_OLD : DropReason.REPLACED));
        } else {
            handOut.release(offset, byTurns);
            limits.noteDue(message.arrivedAtMillis());
        }
    }

    void defer(long offset) {
        release(offset, false);
        handOut.defer(offset);
    }

    void recall(long from) {
        handOut.recall(from);
    }

    long deferred() {
        return handOut.deferred();
    }

    /** Makes all that is handed out due again, but for some and for what is outdated. */
    void rewind(Set<Long> kept) {
        handOut.superseded().forEach(offset -> settle(offset, Settlement.dropped(DropReason.REPLACED)));
        handOut.rewind(kept);
        indexed &= settings.priority() == null;
        limits.lookAgain();
    }

    /** Finds out since when the oldest message waits. */
    void lookAtOldest() {
        long oldest = settled.low();
        if (oldest >= log.endOffset()) {
            oldestArrivalMillis = 0;
        } else if (oldest != oldestOffset || oldestArrivalMillis == 0) {
            DispatchedMessages.Held known = handOut.get(oldest);
            StoredRecord record = known == null ? record(oldest) : null;
            if (known != null) {
                oldestArrivalMillis = known.arrivedAtMillis();
            } else if (record != null) {
                oldestArrivalMillis = record.arrivedAtMillis();
            }
            oldestOffset = oldest;
        }
    }

    /** Since when the oldest message waited when that was last looked at; 0 where there was none. */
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
        int gone = handOut.end(from, to);
        handOut.forgetDeferred(from, to);
        limits.ended(from, to);

        unrecorded.add(Settlement.dropped(DropReason.CORRUPT), gone, lost - gone);
    }

    private void end(long offset, int bytes) {

        limits.ended(offset, offset + 1);
        handOut.forgetDeferred(offset, offset + 1);
        log.settle(offset, bytes);
        if (keys != null) {
            keys.forget(settled, left().messages());
        }
    }
}
