package dev.mqttdq.egress.feed;

import static dev.mqttdq.egress.feed.ParkedTopics.keyOf;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.egress.flow.ReadAheadMemory;
import dev.mqttdq.egress.retry.AttemptHistory;
import dev.mqttdq.egress.retry.HangUp;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Overtaking;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

/**
 * Reads one partition ahead for a connector, and writes settlements back in batches. Messages come out in offset order,
 * except those of {@link ArrivalIntervals} and {@link ParkedTopics}, and those that the store sends
 * {@linkplain PartitionQueue#pollAhead ahead}. The disk is the source of truth: {@link #rewind} discards everything
 * held here.
 *
 * <p>{@link ReadAheadMemory} bounds what is read. A poll and a re-read can overlap, and each may exceed the bound by
 * one message. Belongs to the connector's loop.
 *
 * <p>A message is read ahead, then in flight, and then settled or <em>parked</em> for a retry. A <em>suspect</em> was
 * in flight when the connection closed, and is next sent alone. A close during that attempt is a {@link HangUp}.
 */
public final class PartitionFeed {

    /** Reading stops while this many messages are parked. Deferred messages do not count. */
    private static final int MAX_PARKED = 50_000;

    /** Reading also stops when deferred messages leave this many gaps in the settled offsets, which take memory. */
    private static final int MAX_GAPS = MemoryBudget.OF_PROCESS.settlementGaps();

    /**
     * From this fraction of {@link #MAX_PARKED} or {@link #MAX_GAPS} on, messages with an invalid topic are
     * dead-lettered instead of parked, so that the other topics continue.
     */
    private static final double NEARLY_FULL = 0.98;

    /** Limits the tracked topics. The status names only one, and each retry reports its topic again. */
    private static final int MAX_REJECTIONS = 32;

    /** With larger reads, messages would wait until they outlive the young generation, and cause full collections. */
    private static final int READ_BYTES = 256 << 10;

    /** The most messages that go ahead in one read. Further ones stay on disk, where newer ones can replace them. */
    private static final int AHEAD_BATCH = 16;

    /** The next such read waits until fewer are left, because a new message cannot overtake those that are read. */
    private static final int AHEAD_RESERVE = 4;

    /** Longer than any wait for a subscriber, whose end resumes the topic. */
    private static final Duration UNTIL_RESUMED = Duration.ofDays(365);

    /** @param problem null until a retry is rejected too, because a single rejection may be a brief overload */
    private record Rejection(
            long offset, long sinceNanos, @Nullable DeliveryProblem problem) {}

    private final PartitionQueue queue;
    private final SerialLoop loop;
    private final Runnable wakeUp;
    private final Supplier<BridgeSettings> settings;
    private final ReadAheadMemory memory;
    private final ParkedTopics parked;
    private final ArrivalIntervals thinning = new ArrivalIntervals(this::dropThinned, this::sendThinned);

    // The state that survives a rewind.
    private final AttemptHistory attempts = new AttemptHistory();
    /** The weight of each message whose dead letter is being written, by offset. */
    private final Map<Long, Integer> deadLettering = new HashMap<>();
    /** The topics that the remote has rejected. */
    private final Map<String, Rejection> rejections = new LinkedHashMap<>();

    /** The lowest offset that the current settings cannot send. */
    private long firstUnsendable = Long.MAX_VALUE;
    /** The highest offset that the current settings have delivered. */
    private long lastPublished = -1;
    /** Above {@link #MAX_GAPS} only if the partition had that many already; see {@link #parkUnsendable}. */
    private int gapLimit = MAX_GAPS;

    private boolean ordersAllTopics;
    private List<FormerPartition> predecessors = List.of();
    /**
     * True from a rewind with messages until the next read. The store counts them as dispatched until it has rewound.
     */
    private boolean requeued;
    /** Increases with each rewind, so that the results of earlier reads are ignored. */
    private int generation;

    private long settledCount;

    // The state that a rewind resets.
    private final ReadAhead readAhead = new ReadAhead();
    /** The offsets of the messages that stay dispatched until the next rewind; see {@link #withhold}. */
    private final Set<Long> withheld = new HashSet<>();
    /** The offsets of the messages in flight, in the order of sending. */
    final Set<Long> inflight = new LinkedHashSet<>();
    /** Acknowledged offsets that have not been reported to the store yet. */
    private final List<Long> published = new ArrayList<>();
    /** By offset, whether a message that is being sent could take the {@code arrival_field}. */
    private final Map<Long, Boolean> arrivalFields = new HashMap<>();
    /** The last message that has left the read-ahead since the rewind. */
    private long lastOffset = -1;

    /** The average weight of the messages of the last read. */
    private long recentWeight = 1;

    private boolean polling;
    private boolean pollingAhead;
    private boolean recalling;

    /** @param wakeUp runs on the loop when there is something new to send */
    public PartitionFeed(
            PartitionQueue queue,
            SerialLoop loop,
            Runnable wakeUp,
            HeapShare share,
            Supplier<BridgeSettings> settings) {
        this.queue = queue;
        this.loop = loop;
        this.wakeUp = wakeUp;
        this.settings = settings;
        memory = new ReadAheadMemory(share, () -> settings.get().bufferPoolSize(), loop, wakeUp);
        parked = new ParkedTopics(queue, loop, wakeUp, settings, memory, attempts, inflight, this::isHeldBack);
    }

    public PartitionQueue queue() {
        return queue;
    }

    /** Call it before the first read. */
    PartitionFeed orderedAs(PartitionFeeds.Source source) {
        ordersAllTopics = source.ordersAllTopics();
        predecessors = source.predecessors();
        return this;
    }

    /** Whether all messages share one order key. */
    public boolean ordersAllTopics() {
        return ordersAllTopics;
    }

    void predecessorsChanged() {
        predecessors =
                predecessors.stream().filter(former -> !former.hasEnded()).toList();
        parked.resumeHeldBack();
    }

    /** Whether a former partition may still have older messages of its topics. */
    public boolean hasPredecessors() {
        return !predecessors.isEmpty();
    }

    private boolean isHeldBack(String topic) {
        return !predecessors.isEmpty() && predecessors.stream().anyMatch(former -> former.holds(topic));
    }

    /** Whether every topic is held back, so that reading is useless. */
    private boolean awaitsPredecessors() {
        return !predecessors.isEmpty() && !predecessors.stream().allMatch(FormerPartition::isListed);
    }

    /** Batches keep the order of a whole partition, so a topic that is held back stops it. */
    private boolean isHeadHeldBack() {
        StoredMessage head = predecessors.isEmpty() ? null : readAhead.peek();
        return head != null && settings.get().batch().isEnabled() && isHeldBack(keyOf(head));
    }

    /** The number of messages that are read but not sent. */
    int backlog() {
        return readAhead.size() + withheld.size() + thinning.size() + parked.size();
    }

    /** Whether any message waits for the remote rather than for its topic interval. */
    public boolean isBehind() {
        if (hasNext() || !parked.isEmpty()) {
            return true;
        }
        PartitionSnapshot stored = queue.snapshot();
        return stored.buffered() > 0 || (requeued && stored.dispatched() > 0);
    }

    /** Whether any message could be sent now. After a rewind, it cannot tell which ones will be parked again. */
    public boolean hasUnparked() {
        PartitionSnapshot stored = queue.snapshot();
        return hasNext()
                || (!awaitsPredecessors()
                        && (stored.buffered() > stored.deferred() || (requeued && stored.dispatched() > 0)));
    }

    /** The number of messages that are neither sent nor parked. */
    public long unparked() {
        PartitionSnapshot stored = queue.snapshot();
        return readAhead.size() + stored.messages() - stored.inflight() - stored.deferred();
    }

    /** The number of messages that this feed has settled or has in flight. */
    public long taken() {
        return settledCount + inflight.size();
    }

    public boolean hasInflight() {
        return !inflight.isEmpty();
    }

    /** Whether the partition has reached this part of its size limit. */
    public boolean isFilledTo(double part) {
        PartitionSnapshot stored = queue.snapshot();
        return stored.limitBytes() > 0 && stored.diskShare() >= part * stored.limitBytes();
    }

    /** Whether nothing can be sent: all messages are parked, or so many that reading has stopped. */
    public boolean isExhausted() {
        PartitionSnapshot stored = queue.snapshot();
        long heldBack = heldAsOffsets() + stored.deferred();
        return !hasNext() && !parked.needsRecall() && (isFull() || stored.buffered() + stored.dispatched() <= heldBack);
    }

    private int heldAsOffsets() {
        return thinning.size() + parked.waiting();
    }

    private boolean isFull() {
        PartitionSnapshot stored = queue.snapshot();
        return heldAsOffsets() >= MAX_PARKED || (stored.deferred() > 0 && stored.gaps() >= gapLimit);
    }

    /**
     * Whether parked messages will soon stop the reading of topics that work. Such a topic is known to exist once a
     * message after an unsendable one was delivered. Without one, {@code remote_topic} may be wrong for every topic,
     * and stopping preserves the backlog.
     */
    boolean willStopHealthyTopics() {
        if (lastPublished <= firstUnsendable) {
            return false;
        }
        return heldAsOffsets() >= NEARLY_FULL * MAX_PARKED || queue.snapshot().gaps() >= NEARLY_FULL * MAX_GAPS;
    }

    /**
     * Retries the topics that are parked as invalid now. During a drain, the parking limit would be reached long before
     * their delay ends and they are dead-lettered.
     */
    private void resumeUnsendableTopics() {
        rejections.forEach((topic, rejection) -> {
            if (rejection.problem != null && rejection.problem.cause() == DeliveryProblem.Cause.INVALID_TOPIC) {
                parked.endDelay(topic);
            }
        });
    }

    /**
     * Ends all delays, because new settings may have corrected the cause of a rejection, or shortened
     * {@code topic_interval_ms}.
     */
    public void settingsChanged() {
        rejections.clear();
        firstUnsendable = Long.MAX_VALUE;
        lastPublished = -1;
        attempts.endBackOffs(loop.nanoTime());
        thinning.endAll();
        parked.endDelays();
    }

    public boolean hasNext() {
        return parked.hasReady() || (!readAhead.isEmpty() && !isHeadHeldBack());
    }

    /** Whether a message is ready that goes ahead of the history. */
    public boolean hasNextAhead() {
        return readAhead.aheadSize() > 0;
    }

    /**
     * Ends the topic intervals that have passed. While a backlog is read, the arrival times of its messages do that
     * instead.
     *
     * @param nowMillis by the message clock
     * @return whether a message still waits for the end of its interval
     */
    public boolean endArrivalIntervals(LongSupplier nowMillis) {
        if (thinning.size() > 0 && readAhead.isEmpty()) {
            PartitionSnapshot stored = queue.snapshot();
            if (stored.buffered() <= stored.deferred()) {
                thinning.caughtUp(
                        nowMillis.getAsLong(), settings.get().topicInterval().toMillis());
            }
        }
        return thinning.size() > 0;
    }

    /** Returns whether the message waits for the end of its topic interval. */
    private boolean thin(StoredMessage message) {
        long interval = settings.get().topicInterval().toMillis();
        boolean held = interval > 0 && thinning.hold(message, interval);
        if (held) {
            memory.release(weight(message));
        }
        return held;
    }

    private void dropThinned(ArrivalIntervals.Held held) {
        attempts.forget(held.offset());
        queue.settle(held.offset(), Settlement.dropped(DropReason.TOPIC_INTERVAL));
    }

    private void sendThinned(ArrivalIntervals.Held held) {
        parked.enqueue(held.topic(), held.offset(), held.weight());
    }

    /** Reduces a number of messages to read if the recent ones were large. */
    public int readSize(int wanted) {
        return (int) Math.min(wanted, Math.max(2, READ_BYTES / recentWeight));
    }

    /** Reads ahead if less than a batch is ready and memory allows. */
    public void replenish(int batch) {
        if (willStopHealthyTopics() && isFull()) {
            resumeUnsendableTopics();
        }
        parked.fetchDue();
        if (parked.needsRecall() && !recalling) {
            beginRecall();
        }
        poll(batch, memory.available());
    }

    /** Reads one message beyond the memory bound, unless one is ready. Settle or rewind before the next such call. */
    public void readNext() {
        poll(1, 1);
    }

    private void poll(int batch, long room) {
        if (polling || readAhead.historySize() >= batch || !mayRead(room)) {
            return;
        }
        polling = true;
        int requested = generation;
        queue.poll(batch, room, messages -> loop.execute(() -> polled(requested, messages)));
    }

    /** Reads the messages that go ahead of the history. Call it before {@link #replenish}. */
    public void replenishAhead() {
        long room = memory.available();
        if (pollingAhead || readAhead.aheadSize() >= AHEAD_RESERVE || !mayRead(room)) {
            return;
        }
        pollingAhead = true;
        int requested = generation;
        queue.pollAhead(
                AHEAD_BATCH,
                Math.min(room, READ_BYTES),
                messages -> loop.execute(() -> polledAhead(requested, messages)));
    }

    private boolean mayRead(long room) {
        return !recalling && room > 0 && !isFull() && !awaitsPredecessors();
    }

    /** No poll may be open during a recall, or its result could overtake the recalled messages of a topic. */
    private void beginRecall() {
        recalling = true;
        int requested = generation;
        queue.withdrawPoll(() -> loop.execute(() -> {
            if (requested == generation) {
                polling = false;
                pollingAhead = false;
                recalling = false;
                // The end of its interval must not let a message overtake the deferred ones.
                parked.recall(
                        readAhead,
                        keys -> thinning.giveBack(
                                topic -> keys.contains(OrderKey.of(topic)), held -> queue.defer(held.offset())));
                wakeUp.run();
            }
        }));
    }

    private void polled(int requested, List<StoredMessage> messages) {
        if (requested != generation) {
            return;
        }
        polling = false;
        if (releaseIfTooLarge(messages)) {
            return;
        }
        requeued = false;
        attempts.read(messages);
        readAhead.addHistory(messages);
        long bytes = weight(messages);
        memory.add(bytes);
        if (!messages.isEmpty()) {
            recentWeight = bytes / messages.size();
        }
        wakeUp.run();
    }

    private void polledAhead(int requested, List<StoredMessage> messages) {
        if (requested != generation) {
            return;
        }
        pollingAhead = false;
        // A message of a rare topic is small, and must not return to the store, where later ones could overtake it.
        if (weight(messages) > Overtaking.MAX_RARE_BYTES && releaseIfTooLarge(messages)) {
            return;
        }
        attempts.readEarly(messages);
        boolean liveFirst = settings.get().liveFirst();
        readAhead.addAhead(messages, message -> !liveFirst || message.message().retain());
        memory.add(weight(messages));
        wakeUp.run();
    }

    /** A message that exceeds the requested size comes alone. */
    private boolean releaseIfTooLarge(List<StoredMessage> messages) {
        boolean tooLarge = messages.size() == 1 && !memory.reserve(weight(messages));
        if (tooLarge) {
            queue.release(messages.get(0).offset());
        }
        return tooLarge;
    }

    private static long weight(List<StoredMessage> messages) {
        return messages.stream().mapToLong(PartitionFeed::weight).sum();
    }

    private static int weight(StoredMessage message) {
        return message.message().weight();
    }

    /** The next message that may be sent, or null. The caller must send or settle it. */
    public @Nullable StoredMessage next() {
        return next(false);
    }

    /** @param alternates whether the history gets every second turn beside the messages that go ahead */
    public @Nullable StoredMessage next(boolean alternates) {
        StoredMessage message = parked.poll();
        if (message == null && !isHeadHeldBack()) {
            while ((message = pollReadAhead(alternates)) != null && (thin(message) || parked.parkIfBlocked(message))) {
                attempts.clearSuspect(message.offset());
            }
            if (message != null && !attempts.wasReadEarly(message.offset())) {
                lastOffset = message.offset();
            }
        }
        return message;
    }

    /**
     * While there are suspects, every message is sent alone, so the messages that go ahead must not delay them.
     * Suspects in the history go first. One that other messages have pushed back is no longer suspected.
     */
    private @Nullable StoredMessage pollReadAhead(boolean alternates) {
        StoredMessage message = readAhead.poll(alternates, attempts::leadsToSuspect);
        if (message == null || !attempts.hasSuspects()) {
            return message;
        }
        if (attempts.wasReadEarly(message.offset()) && !attempts.isSuspect(message.offset())) {
            attempts.clearDistantSuspects(readAhead::isAhead);
        }
        return message;
    }

    /** Whether an unsettled message has gone ahead of older ones that are still queued. */
    boolean isAheadOfHistory(StoredMessage message) {
        StoredMessage history = attempts.wasReadEarly(message.offset()) ? readAhead.peek() : null;
        return history != null && history.offset() < message.offset();
    }

    /** The last hang-up on the message's topic; null if there was none, or the remote has responded since. */
    public @Nullable HangUp hangUp(StoredMessage message) {
        return attempts.hangUps().isEmpty() ? null : attempts.hangUps().get(keyOf(message));
    }

    /** Records a hang-up on the message's topic. Call it before the message's delivery completes. */
    public void hungUp(StoredMessage message, HangUp hangUp) {
        attempts.hangUps().put(keyOf(message), hangUp);
        parked.endSlot(keyOf(message));
    }

    /** Whether the message is a suspect whose topic has not hung up. */
    public boolean isUntestedSuspect(StoredMessage message) {
        return attempts.hasSuspects() && attempts.isSuspect(message.offset()) && hangUp(message) == null;
    }

    /** Parks the topic of a message that was not sent, as if it had hung up. */
    public void parkSuspect(StoredMessage message, HangUp untested) {
        hungUp(message, untested);
        park(message, Duration.ZERO);
    }

    /** The remote has responded to the message. Returns the hang-up that this ends, or null. */
    public @Nullable HangUp responded(StoredMessage message) {
        return attempts.hangUps().remove(keyOf(message));
    }

    public Collection<HangUp> hangUps() {
        return attempts.hangUps().values();
    }

    /** The parked topics that wait for the {@code RetrySlots}. Running a key resumes its topic. */
    public Map<Runnable, HangUp> awaitingSlot() {
        return parked.awaitingSlot();
    }

    public AttemptHistory.Failures failures(StoredMessage message) {
        return attempts.of(message.offset());
    }

    /** Counts a close against a message in flight, and returns its count. */
    public int countClose(StoredMessage message) {
        return attempts.countClose(message.offset(), loop.nanoTime());
    }

    public void clearSuspects() {
        attempts.clearSuspects();
    }

    /** Whether this message and all before it have left the queue, for example by deletion or expiry. */
    public boolean hasPassed(long offset) {
        return queue.snapshot().firstOffset() > offset;
    }

    /** Makes suspects of the messages in flight, so that the next connection sends them one at a time. */
    public void suspectInflight() {
        inflight.forEach(attempts::suspect);
    }

    public boolean hasSuspects() {
        return attempts.hasSuspects();
    }

    /** Forgets the suspects, hang-ups and rejections whose messages have left the store in the meantime. */
    public void forgetDropped() {
        boolean exhausted = inflight.isEmpty() && isExhausted();
        if (exhausted) {
            attempts.clearSuspects();
        }
        BiPredicate<String, Long> gone =
                (topic, offset) -> !parked.contains(topic) && (exhausted || lastOffset > offset);
        attempts.hangUps()
                .entrySet()
                .removeIf(entry -> gone.test(entry.getKey(), entry.getValue().offset()));
        rejections
                .entrySet()
                .removeIf(entry -> gone.test(entry.getKey(), entry.getValue().offset)
                        && !inflight.contains(entry.getValue().offset)
                        && !withheld.contains(entry.getValue().offset));
    }

    /** The problem lasts until the remote accepts a message of this topic, or the message leaves the queue. */
    public void reportRejection(StoredMessage message, long sentAtNanos, DeliveryProblem problem) {
        String topic = keyOf(message);
        Rejection earlier = rejections.get(topic);
        long sinceNanos = earlier == null ? loop.nanoTime() : earlier.sinceNanos;
        // With keep = latest or an expiry, each retry of a topic can be the first attempt of a newer message.
        boolean repeated = sentAtNanos - sinceNanos > 0 || failures(message).attempts() > 0;
        if (earlier != null || rejections.size() < MAX_REJECTIONS) {
            rejections.put(topic, new Rejection(message.offset(), sinceNanos, repeated ? problem : null));
        }
    }

    /**
     * Parks the topic of a message that cannot be sent with the current settings. Unlike a first rejection, this is
     * certain, so the problem is shown at once.
     */
    public void parkUnsendable(StoredMessage message, Duration delay, DeliveryProblem problem) {
        String topic = keyOf(message);
        if (firstUnsendable == Long.MAX_VALUE) {
            // After a start or an edit, the gaps may be at their limit already. Allow one more, because only the
            // delivery of a later message can show that other topics work. Reading adds no gap before then.
            gapLimit = Math.max(MAX_GAPS, queue.snapshot().gaps() + 1);
        }
        firstUnsendable = Math.min(firstUnsendable, message.offset());
        // Invalid topics may use half of the entries. The rest is for topics that the remote rejects.
        if (rejections.containsKey(topic) || rejections.size() < MAX_REJECTIONS / 2) {
            rejections.put(topic, new Rejection(message.offset(), loop.nanoTime(), problem));
        }
        park(message, delay);
    }

    void endRejection(StoredMessage message) {
        if (!rejections.isEmpty()) {
            rejections.remove(keyOf(message));
        }
    }

    /** The problem of a topic that the remote keeps rejecting, or else of an invalid one; null if there is none. */
    public @Nullable DeliveryProblem rejection() {
        DeliveryProblem found = null;
        for (Rejection rejection : rejections.values()) {
            found = DeliveryProblem.moreUrgent(found, rejection.problem);
        }
        return found;
    }

    /** The result is counted only at the delivery, because a message can be prepared and sent several times. */
    void recordArrivalField(StoredMessage message, boolean added) {
        arrivalFields.put(message.offset(), added);
    }

    /** Whether the message was sent with the {@code arrival_field}; null if the bridge had no such setting. */
    @Nullable
    Boolean takeArrivalField(StoredMessage message) {
        return arrivalFields.isEmpty() ? null : arrivalFields.remove(message.offset());
    }

    public void sent(StoredMessage message) {
        Assert.state(inflight.add(message.offset()), "a message is in flight twice");
        parked.startRetainedInterval(message, loop.nanoTime());
    }

    /** Settles a message. The store learns of a published one only at the next {@link #recordPublished}. */
    void settle(StoredMessage message, Settlement settlement) {
        memory.release(weight(message));
        if (settlement.equals(Settlement.PUBLISHED)) {
            published.add(message.offset());
            lastPublished = Math.max(lastPublished, message.offset());
        } else {
            queue.settle(message.offset(), settlement);
        }
        forget(message);
    }

    private void forget(StoredMessage message) {
        settledCount++;
        inflight.remove(message.offset());
        attempts.forget(message.offset());
        takeArrivalField(message);
        parked.removed(message);
    }

    /**
     * Settles a message once its dead letter is on disk, so that a crash cannot lose it.
     *
     * @param write writes the dead letter, then runs its argument
     */
    void settleAfter(StoredMessage message, Settlement settlement, Consumer<Runnable> write) {
        deadLettering.put(message.offset(), weight(message));
        forget(message);
        write.accept(() -> loop.execute(() -> {
            deadLettering.remove(message.offset());
            memory.release(weight(message));
            queue.settle(message.offset(), settlement);
            wakeUp.run();
        }));
    }

    public boolean isDeadLettering() {
        return !deadLettering.isEmpty();
    }

    public void recordPublished() {
        if (!published.isEmpty()) {
            queue.settle(List.copyOf(published), Settlement.PUBLISHED);
            published.clear();
        }
    }

    /** Retries a rejected message after a delay, ahead of the later messages of its topic. */
    public void retryLater(StoredMessage message, Duration delay) {
        attempts.rejected(message.offset(), loop.nanoTime() + delay.toNanos());
        park(message, delay);
    }

    /** When this message is next read, it and the later ones of its topic wait until that time. */
    public void postpone(long offset, long notBeforeNanos) {
        attempts.postpone(offset, notBeforeNanos);
    }

    /** Parks the topic of a message that has reached no subscriber, until {@link #resume}. */
    public void awaitSubscriber(StoredMessage message) {
        attempts.rejected(message.offset(), loop.nanoTime());
        park(message, UNTIL_RESUMED);
    }

    /** Ends the delay of the messages with this {@link OrderKey}. */
    public void resume(String orderKey) {
        parked.endDelay(orderKey);
    }

    /** Sets aside a message that has reached no subscriber. Only a {@link #rewind} makes it due again. */
    public void withhold(StoredMessage message) {
        attempts.rejected(message.offset(), loop.nanoTime());
        attempts.clearSuspect(message.offset());
        inflight.remove(message.offset());
        withheld.add(message.offset());
    }

    public boolean hasWithheld() {
        return !withheld.isEmpty();
    }

    /** Takes back a message that waits for a subscriber, to settle it. Returns false if it no longer waits here. */
    public boolean reclaim(StoredMessage message) {
        return withheld.remove(message.offset()) || parked.unpark(message);
    }

    /** Delays a message and the later ones of its topic, without counting an attempt. */
    public void park(StoredMessage message, Duration delay) {
        inflight.remove(message.offset());
        attempts.clearSuspect(message.offset());
        takeArrivalField(message);
        parked.park(message, delay);
    }

    /** The connection closed while the message was in flight. Unless it has hung up, a {@link #rewind} must follow. */
    public void interrupted(StoredMessage message, boolean countsAsAttempt) {
        if (countsAsAttempt) {
            attempts.countAttempt(message.offset());
        }
        if (hangUp(message) != null) {
            park(message, Duration.ZERO);
        }
    }

    /** Starts again from the first unsettled message. */
    public void rewind() {
        requeued |= !inflight.isEmpty() || backlog() > 0;
        recordPublished();
        close();
        attempts.rewound();
        inflight.clear();
        readAhead.clear();
        withheld.clear();
        arrivalFields.clear();
        lastOffset = -1;
        polling = false;
        pollingAhead = false;
        recalling = false;
        deadLettering.values().forEach(memory::add);
        queue.rewind(Set.copyOf(deadLettering.keySet()));
    }

    /** Ignores pending reads and releases memory. */
    public void close() {
        generation++;
        thinning.rewound();
        parked.clear();
        memory.clear();
    }

    /** Whether this feed holds shared memory that another partition is waiting for. */
    public boolean blocksOthers() {
        return memory.blocksOthers();
    }

    /** Whether this feed needs a settlement before it can offer some of its messages. */
    public boolean awaitsSettlement() {
        return heldAsOffsets() > 0 || isOutOfMemory() || blocksOthers();
    }

    /** Whether messages wait on disk only for lack of memory. */
    public boolean isOutOfMemory() {
        return memory.available() <= 0 && queue.snapshot().buffered() > 0;
    }
}
