package dev.mqttdq.egress.feed;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.StorageSettings.Keep;
import dev.mqttdq.egress.flow.ReadAheadMemory;
import dev.mqttdq.egress.flow.SharedLimit;
import dev.mqttdq.egress.retry.AttemptHistory;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * <i>Parks</i> the messages of the topics that have a {@link Hold}: it sets them aside while the other topics of the
 * partition continue. Only offsets are kept; the messages are read again, in order, when their topic resumes. The
 * topics of a Sparkplug edge node are parked as one. Belongs to the connector's loop.
 *
 * <p>A long backlog is not kept even as offsets: its tail is {@linkplain PartitionQueue#defer deferred} to the store,
 * which skips those messages. They are <i>recalled</i> from there once the parked messages of the topic are delivered
 * or dropped.
 */
final class ParkedTopics {

    private static final int RESUMED_BATCH = 32;

    /**
     * Rejected messages are read again only while fewer messages than this are ready. The retries of many topics would
     * otherwise take all the memory, and no other message could be read.
     */
    private static final int RETRIES_AHEAD = 16;

    /**
     * From this part of the partition's guaranteed limit on, a topic parks at most one batch and defers the rest. A
     * long backlog thus never depends on the room that other partitions leave.
     */
    private static final double DEFER_BATCHES_FROM = 0.4;

    /** From this part on, a topic parks only one message, which leaves room for further topics. */
    private static final double DEFER_ALL_FROM = 0.5;

    private static final long NOT_DEFERRED = Long.MAX_VALUE;

    private final PartitionQueue queue;
    private final SerialLoop loop;
    private final Runnable wakeUp;
    private final Supplier<BridgeSettings> settings;
    private final ReadAheadMemory memory;
    private final AttemptHistory attempts;
    private final Set<Long> inflight;
    private final Holds holds;
    private final ReadAhead readAhead;
    private final SharedLimit.Share limit;
    private final Map<String, Parked> parked = new HashMap<>();

    /** Topics that resume as soon as there is memory for their messages. */
    private final Set<Parked> due = new LinkedHashSet<>();

    /** The same for topics whose first message was rejected. They follow the others. */
    private final Set<Parked> dueRetries = new LinkedHashSet<>();

    /** Topics that have only deferred messages left. */
    private final Set<Parked> recallable = new LinkedHashSet<>();

    /**
     * The offsets of parked messages that must not replace an earlier message under {@code keep = latest}. They are
     * replayed or resent, or are parked together with other topics of their Sparkplug edge node.
     */
    private final Set<Long> replacingNone = new HashSet<>();

    private int parkedCount;

    /** The number of messages that are being read again. */
    private int fetching;

    private int generation;

    /** @param inflight a live view of the offsets in flight */
    ParkedTopics(
            PartitionQueue queue,
            SerialLoop loop,
            Runnable wakeUp,
            Supplier<BridgeSettings> settings,
            ReadAheadMemory memory,
            AttemptHistory attempts,
            Set<Long> inflight,
            Holds holds,
            ReadAhead readAhead,
            SharedLimit.Share limit) {
        this.limit = limit;
        this.holds = holds;
        this.readAhead = readAhead;
        this.queue = queue;
        this.loop = loop;
        this.wakeUp = wakeUp;
        this.settings = settings;
        this.memory = memory;
        this.attempts = attempts;
        this.inflight = inflight;
    }

    /** Returns the key under which a message is parked: its topic, or its Sparkplug edge node. */
    static String keyOf(StoredMessage message) {
        return OrderKey.of(message.message().topic());
    }

    /** Returns the number of parked messages that are kept only as offsets. */
    int waiting() {
        return parkedCount;
    }

    int size() {
        return waiting() + fetching;
    }

    boolean contains(String topic) {
        return parked.containsKey(topic);
    }

    /** Whether the topic has a parked message, and none is being retried. */
    boolean isRetryable(String topic) {
        Parked blocked = parked.get(topic);
        return blocked != null && !blocked.waiting.isEmpty() && blocked.inRound.isEmpty();
    }

    boolean isEmpty() {
        return parked.isEmpty();
    }

    /** Sends the topic's messages again, unless it still has a hold. */
    void resume(String topic) {
        Parked blocked = parked.get(topic);
        if (blocked != null) {
            blocked.resume();
        }
    }

    /** Parks a message if its topic waits or has earlier messages parked, and returns whether it did. */
    boolean parkIfBlocked(StoredMessage message) {
        String topic = keyOf(message);
        Parked blocked = parked.get(topic);
        if (blocked != null) {
            recordIfReplacingNone(message);
            memory.release(message.message().weight());
            blocked.add(message.offset(), message.message().weight());
            // An earlier recall can deliver a message that precedes the deferred ones. Send it before recalling those.
            if (!blocked.waiting.isEmpty() && recallable.remove(blocked)) {
                blocked.resume();
            }
            return true;
        }
        boolean waits = holds.isWaiting(topic);
        if (waits) {
            park(message);
        }
        return waits;
    }

    /** Reads a dispatched message again, and sends it ahead of the later ones of its topic. */
    void enqueue(String topic, long offset, int weight) {
        if (OrderKey.isSparkplug(topic)) {
            replacingNone.add(offset);
        }
        Parked queued = parked.computeIfAbsent(OrderKey.of(topic), Parked::new);
        recallable.remove(queued);
        queued.add(offset, weight);
        queued.resume();
    }

    private void recordIfReplacingNone(StoredMessage message) {
        if (message.origin().isOutOfOrder()
                || OrderKey.isSparkplug(message.message().topic())) {
            replacingNone.add(message.offset());
        }
    }

    /**
     * Parks a message whose topic has a hold. The other messages of the topic's current round that are not in flight
     * are parked again too.
     */
    void park(StoredMessage message) {
        recordIfReplacingNone(message);
        int weight = message.message().weight();
        memory.release(weight);
        parked.computeIfAbsent(keyOf(message), Parked::new).park(message.offset(), weight);
    }

    /** Takes back a parked message, so that the caller can settle it. Returns false if it is not parked. */
    boolean unpark(StoredMessage message) {
        Parked blocked = parked.get(keyOf(message));
        if (blocked == null || blocked.waiting.remove(message.offset()) == null) {
            return false;
        }
        parkedCount--;
        memory.add(message.message().weight());
        return true;
    }

    /** Records that a message has been delivered or dropped, so that its topic can continue. */
    void removed(StoredMessage message) {
        if (!replacingNone.isEmpty()) {
            replacingNone.remove(message.offset());
        }
        Parked blocked = parked.isEmpty() ? null : parked.get(keyOf(message));
        if (blocked != null) {
            blocked.removed(message.offset());
        }
    }

    void fetchDue() {
        while (!due.isEmpty() && memory.available() > 0) {
            fetchFirst(due);
        }
        while (!dueRetries.isEmpty() && memory.available() > 0 && fetching + readAhead.resumed.size() < RETRIES_AHEAD) {
            fetchFirst(dueRetries);
        }
    }

    private void fetchFirst(Set<Parked> topics) {
        Parked next = topics.iterator().next();
        topics.remove(next);
        next.fetch();
    }

    boolean needsRecall() {
        return !recallable.isEmpty();
    }

    /**
     * Frees the topics that have only deferred messages left, and has the store dispatch those again. No poll may be
     * open.
     *
     * @param deferOthers must defer the messages of these topics that the caller holds elsewhere
     */
    void recall(Consumer<Set<String>> deferOthers) {
        Set<String> topics = new HashSet<>();
        long from = NOT_DEFERRED;
        for (Parked free : recallable) {
            parked.remove(free.topic);
            topics.add(free.topic);
            from = Math.min(from, free.deferredFrom);
        }
        recallable.clear();
        deferOthers.accept(topics);
        // The messages of these topics that are read already must follow the deferred ones.
        Predicate<StoredMessage> isLater = message -> topics.contains(keyOf(message));
        List<StoredMessage> later = Stream.concat(readAhead.history.stream(), readAhead.live.stream())
                .filter(isLater)
                .toList();
        readAhead.history.removeIf(isLater);
        readAhead.live.removeIf(isLater);
        for (StoredMessage message : later) {
            memory.release(message.message().weight());
            queue.defer(message.offset());
            from = Math.min(from, message.offset());
        }
        queue.recall(from);
    }

    /** Forgets all messages and ignores pending reads. */
    void clear() {
        generation++;
        parked.clear();
        due.clear();
        dueRetries.clear();
        replacingNone.clear();
        recallable.clear();
        parkedCount = 0;
        fetching = 0;
    }

    /**
     * One topic. It resumes in rounds: a single message first, then batches. A rejection parks the rest of the round
     * again.
     */
    private final class Parked {

        private final String topic;
        /** The weight of each parked message, by offset. */
        private final TreeMap<Long, Integer> waiting = new TreeMap<>();
        /** The same for the messages of this round, which are being fetched, ready or in flight. */
        private final Map<Long, Integer> inRound = new HashMap<>();

        private final int createdIn = generation;
        /** All messages of the topic from this offset on are deferred. */
        private long deferredFrom = NOT_DEFERRED;

        private int round;
        private int batch = 1;

        Parked(String topic) {
            this.topic = topic;
        }

        void add(long offset, int weight) {
            if (offset >= deferredFrom) {
                defer(offset);
                return;
            }
            if (waiting.put(offset, weight) == null) {
                parkedCount++;
            }
            keepLast();
            while (hasExcess()) {
                parkedCount--;
                deferredFrom = waiting.pollLastEntry().getKey();
                defer(deferredFrom);
            }
        }

        private boolean hasExcess() {
            double deferFrom = waiting.size() > RESUMED_BATCH ? DEFER_BATCHES_FROM : DEFER_ALL_FROM;
            return waiting.size() > 1 && parkedCount > deferFrom * limit.guaranteed();
        }

        private void defer(long offset) {
            attempts.forget(offset);
            replacingNone.remove(offset);
            queue.defer(offset);
        }

        private void keepLast() {
            boolean latest = settings.get().queue().keep() == Keep.LATEST;
            while (latest && waiting.size() > 1 && !replacingNone.contains(waiting.lastKey())) {
                long offset = waiting.pollFirstEntry().getKey();
                replacingNone.remove(offset);
                parkedCount--;
                attempts.forget(offset);
                queue.settle(offset, Settlement.dropped(DropReason.REPLACED));
            }
        }

        void park(long offset, int weight) {
            recallable.remove(this);
            inRound.remove(offset);
            add(offset, weight);
            endRound();
        }

        private void endRound() {
            round++;
            batch = 1;
            inRound.keySet().removeAll(inflight);
            if (inRound.isEmpty()) {
                return;
            }
            inRound.forEach((offset, weight) -> {
                memory.release(weight);
                add(offset, weight);
            });
            int read = readAhead.resumed.size();
            readAhead.resumed.removeIf(message -> inRound.containsKey(message.offset()));
            fetching -= inRound.size() - (read - readAhead.resumed.size());
            inRound.clear();
        }

        /** A message of this topic has left the queue, so the following ones may be sent in batches. */
        void removed(long offset) {
            if (inRound.remove(offset) != null && !holds.contains(topic, Hold.HUNG_UP)) {
                batch = RESUMED_BATCH;
            }
            resume();
        }

        /** Begins a round, or unparks the topic if no message is left. */
        private void resume() {
            if (createdIn != generation || !inRound.isEmpty()) {
                return;
            }
            keepLast();
            if (waiting.isEmpty() && deferredFrom != NOT_DEFERRED) {
                recallable.add(this);
            } else if (waiting.isEmpty()) {
                parked.remove(topic);
            } else if (!holds.isWaiting(topic)) {
                boolean isRetry = holds.isRetrying(topic, Hold.REJECTED);
                (isRetry ? due : dueRetries).remove(this);
                (isRetry ? dueRetries : due).add(this);
                fetchDue();
            }
        }

        void fetch() {
            if (holds.isWaiting(topic)) {
                return;
            }
            while (inRound.size() < batch && !waiting.isEmpty() && memory.available() > 0) {
                if (!memory.reserve(waiting.firstEntry().getValue())) {
                    due.add(this);
                    return;
                }
                Map.Entry<Long, Integer> first = waiting.pollFirstEntry();
                long offset = first.getKey();
                parkedCount--;
                fetching++;
                memory.add(first.getValue());
                inRound.put(offset, first.getValue());
                int requested = round;
                queue.fetch(offset, messages -> loop.execute(() -> fetched(requested, offset, messages)));
            }
        }

        private void fetched(int requested, long offset, List<StoredMessage> messages) {
            if (createdIn != generation || requested != round) {
                return;
            }
            fetching--;
            if (messages.isEmpty()) {
                // The store has dropped the message in the meantime, and an empty result is its only sign of that.
                memory.release(inRound.getOrDefault(offset, 0));
                attempts.forget(offset);
                removed(offset);
            } else {
                readAhead.resumed.addAll(messages);
            }
            wakeUp.run();
        }
    }
}
