package dev.mqttdq.store.partition;

import dev.mqttdq.message.AgeClock;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageGroups;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.GroupBacklog;
import dev.mqttdq.store.GroupQuery;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSettings.Use;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.engine.MessageTag;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.index.ExpiryIndex;
import dev.mqttdq.store.index.GroupIndex;
import dev.mqttdq.store.index.KeyIndex;
import dev.mqttdq.store.record.StoredRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Builds the indexes that a partition's settings need, and feeds them with its messages: keys, priorities, groups and
 * expiry times. Not thread-safe; owned by the partition's thread.
 */
final class PartitionIndexes {

    /** Bounds a step, because appends and reads wait for it. */
    private static final int OFFSETS_PER_STEP = 2_000;

    private static final long BYTES_PER_STEP = 4L << 20;

    /** How often a group index checks whether another partition has freed memory, or needs some. */
    static final long BUDGET_CHECK_NANOS = Duration.ofSeconds(1).toNanos();

    private final PartitionContext context;
    private final PartitionContent content;
    private final PartitionLog log;
    private final SettledOffsets settled;
    private final DispatchedMessages dispatched;

    private PartitionSettings settings;
    private boolean built;

    // Each is null if the settings do not need it.
    private @Nullable Tagger tagger;
    private @Nullable KeyIndex keys;
    private @Nullable GroupIndex groups;
    private @Nullable ExpiryIndex expiry;

    /** The first message for which the group index had no room. All later ones wait too, which keeps the order. */
    private long ungroupedFrom = GroupIndex.NONE;

    PartitionIndexes(
            PartitionContext context,
            PartitionSettings settings,
            PartitionContent content,
            PartitionLog log,
            DispatchedMessages dispatched) {
        this.context = context;
        this.settings = settings;
        this.content = content;
        this.log = log;
        this.dispatched = dispatched;
        settled = log.settled();
    }

    /** Takes effect with the next {@link #build}. */
    void reconfigure(PartitionSettings next) {
        built &= next.use() == settings.use()
                && Objects.equals(next.priority(), settings.priority())
                && next.groupLevels() == settings.groupLevels()
                && next.dropsExpired() == settings.dropsExpired();
        settings = next;
    }

    /**
     * Makes the next {@link #build} read the priorities or groups again, because a rewind has discarded the order of
     * dispatching.
     */
    void rewound() {
        built &= settings.priority() == null && groups == null;
    }

    /**
     * Builds the indexes from the {@link MessageTag tags} of all unsettled messages, unless they are up to date. Of
     * several messages with the same key, all but the last are dropped.
     */
    void build() {
        if (built) {
            return;
        }
        close();
        if (settings.use() == Use.LAST_VALUE_QUEUE || settings.use() == Use.LATEST_OF_BRIDGE) {
            keys = new KeyIndex(context.indexBudget());
        }
        if (settings.groupLevels() > 0) {
            groups = new GroupIndex(context.indexBudget(), context.requestedGroups());
        }
        if (keys != null || groups != null || settings.priority() != null) {
            tagger = new Tagger(settings, keys);
        }
        if (settings.dropsExpired()) {
            expiry = new ExpiryIndex(settled);
            if (tagger == null) {
                // The messages are read later, because the expiry index alone is not worth delaying the start.
                expiry.addUnread(settled.low(), log.endOffset());
            }
        }
        dispatched.startOver(groups != null);
        log.readTags(tagger, tag -> {
            context.stalls().progress();
            add(tag);
        });
        built = true;
    }

    /** Frees the memory for other partitions. */
    void close() {
        if (keys != null) {
            keys.clear();
        }
        if (groups != null) {
            groups.close();
        }
        keys = null;
        groups = null;
        expiry = null;
        tagger = null;
        ungroupedFrom = GroupIndex.NONE;
    }

    /** Null if the partition has no groups. */
    @Nullable
    GroupIndex groups() {
        return groups;
    }

    /** See {@code PartitionQueue.groups}. */
    List<GroupBacklog> listGroups(GroupQuery query) {
        build();
        if (groups == null) {
            return List.of();
        }
        List<GroupBacklog> found = new ArrayList<>();
        for (GroupIndex.Summary group : groups.list(query)) {
            StoredRecord first = content.unsettledRecord(group.firstOffset());
            found.add(new GroupBacklog(group.name(), group.messages(), first == null ? 0 : first.arrivedAtMillis()));
        }
        return found;
    }

    /** See {@code PartitionQueue.search}. */
    List<StoredMessage> search(TopicFilter filter, long from, int maxMessages, long maxBytes) {
        if (!built || groups == null) {
            return content.browse(from, maxMessages, maxBytes);
        }
        String group = MessageGroups.of(filter.value(), settings.groupLevels());
        if (group.contains("+") || group.contains("#")) {
            return content.browse(from, maxMessages, maxBytes);
        }
        List<StoredMessage> found = new ArrayList<>();
        long bytes = 0;
        for (long offset : groups.offsetsOf(group, from, maxMessages)) {
            StoredRecord record = bytes < maxBytes ? content.unsettledRecord(offset) : null;
            StoredMessage message = record == null ? null : content.decode(record);
            if (message != null) {
                found.add(message);
                bytes += message.message().weight();
            }
        }
        if (found.isEmpty() && ungroupedFrom != GroupIndex.NONE) {
            // The index had no room for the newest messages.
            return content.browse(Math.max(from, ungroupedFrom), maxMessages, maxBytes);
        }
        return found;
    }

    /**
     * Reports an eviction to the counters. Call it before the limit removes the message, while its group is still
     * known.
     */
    void reportEviction(long offset, DropReason reason) {
        context.counters().evictions().evicting(reason, groups == null ? null : groups.groupOf(offset));
    }

    /** Null unless an index does not fit into memory. */
    @Nullable
    String problem() {
        if (groups != null && ungroupedFrom != GroupIndex.NONE) {
            return "the group index is full, so the newest " + (log.totals().messages() - groups.messages())
                    + " messages, of any group, wait until older ones leave the queue; nothing is lost; raise -Xmx";
        }
        if (lacksKeys()) {
            return "the key index is full, so newer messages do not replace older ones for some keys; nothing is lost; raise -Xmx";
        }
        return null;
    }

    /** Whether messages are queued whose keys did not fit the index. */
    boolean lacksKeys() {
        return keys != null && keys.isIncomplete(settled);
    }

    /** Adds a newly stored message, which may replace an earlier one. */
    void stored(Append append, long offset, int bytes) {
        if (!built) {
            return;
        }
        ApplicationMessage message = append.message();
        if (tagger == null) {
            addExpiry(offset, message.arrivedAtMillis(), message.properties().messageExpiry());
        } else {
            add(tagger.tag(message, append.key(), offset, bytes));
        }
    }

    private void add(MessageTag tag) {
        if (content.settlements().isWaiting(tag.offset())) {
            return;
        }
        if (keys != null && tag.key() != null) {
            KeyIndex.Newest added = new KeyIndex.Newest(tag.offset(), tag.bytes(), tag.resentArrival());
            KeyIndex.Newest outdated = keys.put(tag.key(), added, settled);
            if (outdated != null) {
                content.replace(outdated.offset(), outdated.bytes(), tag.offset());
            }
        }
        if (settings.priority() != null && dispatched.get(tag.offset()) == null) {
            dispatched.prefer(tag.offset(), tag.priority());
        }
        if (groups != null && ungroupedFrom == GroupIndex.NONE) {
            if (groups.hasRoom()) {
                addToGroup(groups, tag);
            } else {
                ungroupedFrom = tag.offset();
            }
        }
        addExpiry(tag.offset(), tag.times().arrivedAtMillis(), tag.times().expirySeconds());
    }

    private void addToGroup(GroupIndex index, MessageTag tag) {
        index.add(
                tag.offset(),
                tag.group(),
                tag.times().arrivedAtMillis(),
                tag.times().dueMillis());
        if (dispatched.get(tag.offset()) != null) {
            index.dispatched(tag.offset());
        }
    }

    private void addExpiry(long offset, long arrivedAtMillis, @Nullable Long seconds) {
        if (expiry != null && seconds != null) {
            expiry.add(offset, deadline(arrivedAtMillis, seconds));
        }
    }

    /**
     * Returns the time at which a message expires, corrected for steps of the system clock. A message that expires only
     * because of such a step is left to the reader.
     */
    private long deadline(long arrivedAtMillis, long seconds) {
        return AgeClock.corrected(context.clock(), arrivedAtMillis) + 1000 * seconds;
    }

    /** A message has left the log, or is about to. */
    void removed(long offset) {
        if (keys != null) {
            keys.forget(settled, log.totals().messages());
        }
        if (groups != null) {
            groups.remove(offset);
        }
    }

    void requested(String group) {
        if (groups != null) {
            groups.requested(group);
        }
    }

    /** Records that the reader has settled or released a message, so that its group can continue. */
    void returned(long offset) {
        if (groups != null) {
            groups.returned(offset);
        }
    }

    /** The messages of {@code [from, to)} are unreadable. */
    void lost(long from, long to) {
        for (long offset = from; groups != null && offset < to; offset++) {
            groups.remove(offset);
            groups.returned(offset);
        }
    }

    /** One bounded step in which messages join their groups: those that had no room, and delayed ones. */
    void fillGroups() {
        GroupIndex index = groups;
        if (index == null) {
            return;
        }
        for (int i = 0; i < OFFSETS_PER_STEP && ungroupedFrom != GroupIndex.NONE; i++) {
            long offset = content.settlements().next(ungroupedFrom);
            if (offset >= log.endOffset()) {
                ungroupedFrom = GroupIndex.NONE;
            } else if (index.hasRoom()) {
                Objects.requireNonNull(tagger).read(offset, offset + 1, tag -> addToGroup(index, tag));
                ungroupedFrom = offset + 1;
            } else {
                break;
            }
        }
        index.endDelays(context.clock().millis());
    }

    /** One bounded step that drops expired messages. Returns false if there may be more. */
    boolean dropExpired() {
        ExpiryIndex index = expiry;
        if (index == null) {
            return true;
        }
        long now = context.clock().millis();
        long bytes = 0;
        while (bytes < BYTES_PER_STEP) {
            ExpiryIndex.Range due = index.takeDue(now);
            if (due == null) {
                return true;
            }
            long offset = due.from();
            try {
                for (; offset < due.to() && bytes < BYTES_PER_STEP; offset++) {
                    bytes += dropIfExpired(index, due, offset, now);
                }
            } finally {
                index.endRange();
                index.addUnread(offset, due.to());
            }
        }
        return false;
    }

    /** Returns the cost of the read, in bytes. */
    private int dropIfExpired(ExpiryIndex index, ExpiryIndex.Range due, long offset, long nowMillis) {
        StoredRecord record = content.unsettledRecord(offset);
        if (record == null) {
            return 0;
        }
        StoredMessage stored = content.decode(record);
        if (stored == null) {
            return record.size();
        }
        Long seconds = stored.message().properties().messageExpiry();
        if (seconds != null) {
            long deadline = deadline(record.arrivedAtMillis(), seconds);
            if (deadline <= nowMillis) {
                content.dropWhenQueued(offset, record.size(), DropReason.EXPIRED);
            } else {
                index.addAgain(due, offset, deadline);
            }
        }
        return stored.message().weight();
    }

    /** The time until {@link #fillGroups} or {@link #dropExpired} has work; {@link Long#MAX_VALUE} for never. */
    long waitNanos() {
        long nextMillis = expiry == null ? Long.MAX_VALUE : expiry.nextDeadlineMillis();
        if (groups != null) {
            nextMillis = Math.min(nextMillis, groups.nextDelayEndMillis());
        }
        long wait = LimitEnforcer.nanosUntil(nextMillis, context.clock());
        if (groups != null && ungroupedFrom != GroupIndex.NONE) {
            return groups.hasRoom() ? 0 : Math.min(wait, BUDGET_CHECK_NANOS);
        }
        return wait;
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
            String scheme = rules.use() + " " + rules.priority();
            return rules.groupLevels() == 0 ? scheme : scheme + " groups " + rules.groupLevels();
        }

        @Override
        public void read(long from, long to, Consumer<MessageTag> reader) {
            content.read(from, to, record -> {
                StoredMessage message = content.decode(record);
                if (message != null) {
                    reader.accept(tag(message.message(), message.key(), record.offset(), record.size()));
                }
            });
        }

        MessageTag tag(ApplicationMessage message, @Nullable String ownKey, long offset, int bytes) {
            String key = ownKey;
            boolean resent = false;
            if (rules.use() == Use.LATEST_OF_BRIDGE) {
                Origin origin = Origin.of(ownKey);
                boolean isCopy = origin instanceof Origin.Restored || origin instanceof Origin.Replayed;
                key = isCopy ? null : message.topic();
                resent = origin instanceof Origin.Resent;
            }
            ToIntFunction<ApplicationMessage> priority = rules.priority();
            return new MessageTag(
                    offset,
                    bytes,
                    hashes == null || key == null ? null : hashes.hash(key),
                    resent ? message.arrivedAtMillis() : Long.MAX_VALUE,
                    priority == null ? 0 : priority.applyAsInt(message),
                    rules.groupLevels() == 0 ? "" : MessageGroups.of(message.topic(), rules.groupLevels()),
                    new MessageTag.Times(
                            message.arrivedAtMillis(),
                            message.heldUntilMillis(),
                            message.properties().messageExpiry()));
        }
    }
}
