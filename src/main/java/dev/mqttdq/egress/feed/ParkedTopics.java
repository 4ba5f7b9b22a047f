package dev.mqttdq.egress.feed;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.StorageSettings.Keep;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.egress.flow.ReadAheadMemory;
import dev.mqttdq.egress.flow.TopicIntervals;
import dev.mqttdq.egress.retry.AttemptHistory;
import dev.mqttdq.egress.retry.HangUp;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The topics of a partition that wait for a retry, a subscriber or a former partition, while other topics
 * continue. Only offsets are kept; the messages are read again, in order, when their topic resumes. Belongs to the
 * connector's loop.
 *
 * <p>The topics of a Sparkplug edge node are parked as one. A single partition is not parked as a whole, although it
 * has one order key: a denied topic would stop all others.
 *
 * <p>A long backlog is not kept even as offsets: its tail is {@linkplain PartitionQueue#defer deferred} to the store,
 * and recalled once the parked messages of the topic are settled.
 */
final class ParkedTopics {

    private static final int RESUMED_BATCH = 32;

    /** With this many messages parked, a topic parks at most one batch and defers the rest. */
    private static final int DEFER_BATCHES_FROM = 20_000;

    /** With this many messages parked, a topic parks only one, which leaves room for further topics. */
    private static final int DEFER_ALL_FROM = 25_000;

    private static final long NOT_DEFERRED = Long.MAX_VALUE;

    private final PartitionQueue queue;
    private final SerialLoop loop;
    private final Runnable wakeUp;
    private final Supplier<BridgeSettings> settings;
    private final ReadAheadMemory memory;
    private final AttemptHistory attempts;
    private final Set<Long> inflight;
    private final Predicate<String> heldBack;
    private final TopicIntervals retainedIntervals = new TopicIntervals();
    private final Map<String, Parked> parked = new HashMap<>();
    private final Deque<StoredMessage> ready = new ArrayDeque<>();

    /** Topics that resume as soon as there is memory for their messages. */
    private final Set<Parked> due = new LinkedHashSet<>();

    /**
     * The topics that are parked after a {@link HangUp}, and wait for a retry slot. Each key is the task that resumes
     * one topic.
     */
    private final Map<Runnable, HangUp> awaitingSlot = new LinkedHashMap<>();

    /** Topics that have only deferred messages left. */
    private final Set<Parked> recallable = new LinkedHashSet<>();

    /**
     * The offsets of parked messages that must not replace an earlier message under {@code keep = latest}. They are
     * replayed or resent, or are parked together with other topics of their Sparkplug edge node.
     */
    private final Set<Long> replacingNone = new HashSet<>();

    private int parkedCount;

    /** Messages that are being read again or are {@link #ready}. */
    private int fetched;

    private int generation;

    /**
     * @param inflight a live view of the offsets in flight
     * @param heldBack whether a former partition still has messages of a topic
     */
    ParkedTopics(
            PartitionQueue queue,
            SerialLoop loop,
            Runnable wakeUp,
            Supplier<BridgeSettings> settings,
            ReadAheadMemory memory,
            AttemptHistory attempts,
            Set<Long> inflight,
            Predicate<String> heldBack) {
        this.heldBack = heldBack;
        this.queue = queue;
        this.loop = loop;
        this.wakeUp = wakeUp;
        this.settings = settings;
        this.memory = memory;
        this.attempts = attempts;
        this.inflight = inflight;
    }

    /** The topic as which a message is parked. */
    static String keyOf(StoredMessage message) {
        return OrderKey.of(message.message().topic());
    }

    /** The messages held as offsets. */
    int waiting() {
        return parkedCount;
    }

    int size() {
        return waiting() + fetched;
    }

    boolean contains(String topic) {
        return parked.containsKey(topic);
    }

    Map<Runnable, HangUp> awaitingSlot() {
        return awaitingSlot;
    }

    /** The topic's next message needs a new retry slot. */
    void endSlot(String topic) {
        Parked blocked = parked.get(topic);
        if (blocked != null) {
            blocked.hasSlot = false;
            blocked.endRound();
        }
    }

    boolean hasReady() {
        return !ready.isEmpty();
    }

    boolean isEmpty() {
        return parked.isEmpty();
    }

    /** Ends all back-offs. */
    void endDelays() {
        List.copyOf(parked.values()).forEach(Parked::endDelay);
    }

    void endDelay(String topic) {
        Parked blocked = parked.get(topic);
        if (blocked != null) {
            blocked.endDelay();
        }
    }

    void resumeHeldBack() {
        parked.values().stream().filter(topic -> topic.awaitsFormer).toList().forEach(Parked::resume);
    }

    /** The next message of a resumed topic, or null. */
    @Nullable
    StoredMessage poll() {
        for (StoredMessage resumed; (resumed = ready.poll()) != null; ) {
            fetched--;
            long nanos = untilRetainable(resumed);
            if (nanos <= 0) {
                return resumed;
            }
            park(resumed, Duration.ofNanos(nanos));
        }
        return null;
    }

    /** Parks a message that may not be sent yet, and returns whether it did. */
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
        long nanos = attempts.untilRetry(message.offset(), loop.nanoTime());
        // A suspect skips the retained interval, which its own failed attempt has started. Parking would clear the
        // suspicion, and the message would never be sent alone.
        if (!attempts.isSuspect(message.offset())) {
            nanos = Math.max(nanos, untilRetainable(message));
        }
        boolean waits = nanos > 0 || attempts.hangUps().containsKey(topic) || heldBack.test(topic);
        if (waits) {
            park(message, Duration.ofNanos(Math.max(0, nanos)));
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
        boolean isOld = Append.isReplayed(message.key()) || Append.isResent(message.key());
        if (isOld || OrderKey.isSparkplug(message.message().topic())) {
            replacingNone.add(message.offset());
        }
    }

    void park(StoredMessage message, Duration delay) {
        recordIfReplacingNone(message);
        int weight = message.message().weight();
        memory.release(weight);
        parked.computeIfAbsent(keyOf(message), Parked::new).parkFor(message.offset(), weight, delay);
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

    void startRetainedInterval(StoredMessage sent, long nowNanos) {
        Duration interval = retainedInterval(sent);
        if (!interval.isZero()) {
            retainedIntervals.sent(sent.message().topic(), interval, nowNanos);
        }
    }

    /** Zero unless the message is retained, and the remote's profile spaces the retained messages of a topic. */
    private Duration retainedInterval(StoredMessage stored) {
        BridgeSettings bridge = settings.get();
        Profile profile = bridge.remote().profile();
        return profile != null && bridge.retainsAtRemote(stored.message()) && !Append.isReplayed(stored.key())
                ? profile.retainedTopicInterval()
                : Duration.ZERO;
    }

    private long untilRetainable(StoredMessage stored) {
        return retainedIntervals.remaining(stored.message().topic(), retainedInterval(stored), loop.nanoTime());
    }

    /** A message no longer blocks its topic. */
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
            Parked next = due.iterator().next();
            due.remove(next);
            next.fetch();
        }
    }

    boolean needsRecall() {
        return !recallable.isEmpty();
    }

    /**
     * Frees the topics that have only deferred messages left, and has the store dispatch those again. No poll may be
     * open.
     *
     * @param readAhead loses the messages of these topics, which must follow the deferred ones
     * @param deferOthers defers the messages that another stage holds of the topics
     */
    void recall(ReadAhead readAhead, Consumer<Set<String>> deferOthers) {
        Set<String> topics = new HashSet<>();
        long from = NOT_DEFERRED;
        for (Parked free : recallable) {
            parked.remove(free.topic);
            topics.add(free.topic);
            from = Math.min(from, free.deferredFrom);
        }
        recallable.clear();
        deferOthers.accept(topics);
        List<StoredMessage> later = new ArrayList<>();
        readAhead.remove(message -> topics.contains(keyOf(message)), later::add);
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
        ready.clear();
        // The timer of a wait for a subscriber would otherwise keep its topic in memory.
        parked.values().forEach(Parked::cancelTimer);
        parked.clear();
        due.clear();
        awaitingSlot.clear();
        replacingNone.clear();
        recallable.clear();
        parkedCount = 0;
        fetched = 0;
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
        /** Ends the delay during which the topic is not sent; null if there is no delay. */
        private @Nullable Future<?> timer;
        /** All messages of the topic from this offset on are deferred. */
        private long deferredFrom = NOT_DEFERRED;

        private final Runnable slot = this::useSlot;
        private boolean hasSlot;
        private boolean awaitsFormer;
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
            while ((parkedCount > DEFER_BATCHES_FROM && waiting.size() > RESUMED_BATCH)
                    || (parkedCount > DEFER_ALL_FROM && waiting.size() > 1)) {
                parkedCount--;
                deferredFrom = waiting.pollLastEntry().getKey();
                defer(deferredFrom);
            }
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

        void parkFor(long offset, int weight, Duration delay) {
            recallable.remove(this);
            inRound.remove(offset);
            add(offset, weight);
            endRound();
            if (timer == null) {
                timer = loop.schedule(delay, this::wakeUp);
            }
        }

        private void wakeUp() {
            timer = null;
            resume();
        }

        void endDelay() {
            if (timer != null) {
                cancelTimer();
                wakeUp();
            }
        }

        void cancelTimer() {
            if (timer != null) {
                timer.cancel(false);
            }
        }

        private void endRound() {
            round++;
            batch = 1;
            inRound.keySet().removeAll(inflight);
            if (inRound.isEmpty()) {
                return;
            }
            inRound.forEach((offset, weight) -> {
                fetched--;
                memory.release(weight);
                add(offset, weight);
            });
            ready.removeIf(message -> inRound.containsKey(message.offset()));
            inRound.clear();
        }

        /** A message of this topic has left the queue, so the following ones may be sent in batches. */
        void removed(long offset) {
            if (inRound.remove(offset) != null && !attempts.hangUps().containsKey(topic)) {
                batch = RESUMED_BATCH;
            }
            resume();
        }

        /** Begins a round, or unparks the topic if no message is left. */
        private void resume() {
            if (timer != null || createdIn != generation || !inRound.isEmpty()) {
                return;
            }
            keepLast();
            HangUp hangUp = attempts.hangUps().get(topic);
            awaitsFormer = heldBack.test(topic);
            if (awaitsFormer) {
                return;
            }
            if (waiting.isEmpty() && deferredFrom != NOT_DEFERRED) {
                recallable.add(this);
            } else if (waiting.isEmpty()) {
                parked.remove(topic);
            } else if (hangUp != null && !hasSlot) {
                awaitingSlot.put(slot, hangUp);
            } else {
                due.add(this);
                fetchDue();
            }
        }

        private void useSlot() {
            awaitingSlot.remove(slot);
            hasSlot = true;
            resume();
        }

        void fetch() {
            while (timer == null && inRound.size() < batch && !waiting.isEmpty() && memory.available() > 0) {
                if (!memory.reserve(waiting.firstEntry().getValue())) {
                    due.add(this);
                    return;
                }
                Map.Entry<Long, Integer> first = waiting.pollFirstEntry();
                long offset = first.getKey();
                parkedCount--;
                fetched++;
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
            if (messages.isEmpty()) {
                // The store has dropped it in the meantime, and reports that in no other way.
                fetched--;
                memory.release(inRound.getOrDefault(offset, 0));
                attempts.forget(offset);
                removed(offset);
            } else {
                ready.addAll(messages);
            }
            wakeUp.run();
        }
    }
}
