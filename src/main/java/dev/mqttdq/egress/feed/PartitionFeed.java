package dev.mqttdq.egress.feed;

import static dev.mqttdq.egress.feed.ParkedTopics.keyOf;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.egress.flow.ReadAheadMemory;
import dev.mqttdq.egress.flow.SharedLimit;
import dev.mqttdq.egress.flow.TopicIntervals;
import dev.mqttdq.egress.retry.AttemptHistory;
import dev.mqttdq.egress.retry.HangUp;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

/**
 * Reads one partition ahead for a connector, and reports to the store in batches which messages are <em>settled</em>,
 * which means delivered or dropped. Messages come out in offset order, except those that wait in
 * {@link ArrivalIntervals} or for a {@link Hold}. With {@code live_first}, new messages also go ahead of the older
 * ones, the <em>history</em>. The disk is the source of truth: a {@link #rewind} returns the messages that are held
 * here to the store.
 *
 * <p>{@link ReadAheadMemory} bounds what is read. A poll and a re-read can overlap, and each may exceed the bound by
 * one message. Belongs to the connector's loop.
 *
 * <p>A message is read ahead, then in flight, and then settled or <em>parked</em> for a retry; see
 * {@link ParkedTopics}, which <em>defers</em> the excess to the store. A <em>suspect</em> was in flight when the
 * connection closed, and is next sent alone. A close during that attempt is a {@link HangUp}.
 */
public final class PartitionFeed {

    /**
     * From this fraction of the {@link #parkedLimit} or the {@link #gapLimit} on, messages with an invalid topic are
     * dead-lettered instead of parked, so that the other topics continue.
     */
    private static final double NEARLY_FULL = 0.98;

    /** The invalid topics that are retried at a time, when parked messages are about to stop the reading. */
    private static final int RETRIED_INVALID_TOPICS = 16;

    /**
     * The target size of one read. With larger reads, messages would wait until they outlive the garbage collector's
     * young generation, and cause full collections.
     */
    private static final int READ_BYTES = 256 << 10;

    /** New messages are read in small portions, because a newer one cannot overtake those that are read. */
    private static final int LIVE_BATCH = 4;

    private final PartitionQueue queue;
    private final SerialLoop loop;
    private final Runnable wakeUp;
    private final Supplier<BridgeSettings> settings;
    private final ReadAheadMemory memory;
    private final ParkedTopics parked;
    private final Holds holds;
    private final ArrivalIntervals thinning;

    /** Reading stops while this many messages are parked. Deferred messages do not count. */
    private final SharedLimit.Share parkedLimit;

    /**
     * Reading also stops when deferred messages leave this many gaps in the settled offsets, because each gap takes
     * memory.
     */
    private final SharedLimit.Share gapLimit;

    // The state that survives a rewind.
    private final AttemptHistory attempts = new AttemptHistory();
    /** The weight of each message whose dead letter is being written, by offset. */
    private final Map<Long, Integer> deadLettering = new HashMap<>();

    private final TopicIntervals retainedIntervals = new TopicIntervals();

    /** The lowest offset that the current settings cannot send. */
    private long firstUnsendable = Long.MAX_VALUE;
    /** The highest offset that the current settings have delivered. */
    private long lastPublished = -1;
    /** Reading continues up to this many gaps even above the {@link #gapLimit}; see {@link #parkUnsendable}. */
    private int toleratedGaps;

    private boolean ordersAllTopics;
    private List<FormerPartition> predecessors = List.of();
    /**
     * True from a rewind with messages until the next read. The store counts them as dispatched until it has rewound.
     */
    private boolean requeued;
    /** Increases with each rewind, so that the results of earlier reads are ignored. */
    private int generation;

    // The state that a rewind resets.
    private final ReadAhead readAhead = new ReadAhead(attempts);
    /**
     * The offsets of the messages that were sent before a hold stopped the partition. A rewind makes them due again.
     */
    private final Set<Long> withheld = new HashSet<>();
    /** The new messages that a close has interrupted. They stay in memory at the next rewind, to go first again. */
    private final List<StoredMessage> interruptedLive = new ArrayList<>();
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
    private boolean pollingLive;
    private boolean withdrawingPolls;

    /** The results of polls that the store's thread has handed over, and that the loop has not taken yet. */
    private final AtomicInteger pendingResults = new AtomicInteger();

    /** Whether the history is old, so that new messages go first. Only {@code live_first} sets it. */
    private boolean draining;

    /** @param wakeUp runs on the loop when there is something new to send */
    public PartitionFeed(
            PartitionQueue queue,
            SerialLoop loop,
            Runnable wakeUp,
            HeapShare share,
            HoldLimits limits,
            Supplier<BridgeSettings> settings) {
        this.queue = queue;
        this.loop = loop;
        this.wakeUp = wakeUp;
        this.settings = settings;
        memory = new ReadAheadMemory(share, () -> settings.get().bufferPoolSize(), loop, wakeUp);
        parkedLimit = limits.parked().join();
        gapLimit = limits.gaps().join();
        thinning = new ArrivalIntervals(
                this::dropThinned, this::sendThinned, limits.intervals().join());
        holds = new Holds(loop, this::stopsPartition, this::resume);
        parked = new ParkedTopics(
                queue, loop, wakeUp, settings, memory, attempts, inflight, holds, readAhead, parkedLimit);
    }

    /**
     * Whether a hold for this reason stops all topics of the partition. With batching, every hold does, because batches
     * keep the order of the whole partition.
     */
    private boolean stopsPartition(Hold why) {
        return settings.get().batch().isEnabled() || (ordersAllTopics && why.scope == Hold.Scope.ORDER_KEY);
    }

    private void resume(String key) {
        if (key.equals(OrderKey.ALL)) {
            loop.execute(wakeUp);
        } else {
            parked.resume(key);
        }
    }

    public Holds holds() {
        return holds;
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

    void predecessorsChanged() {
        predecessors =
                predecessors.stream().filter(former -> !former.hasEnded()).toList();
        holds.releaseIf(Hold.FORMER_PARTITION, (key, offset) -> key.equals(OrderKey.ALL) || !isHeldBack(key));
    }

    /** Whether a {@link FormerPartition} may still have older messages of this partition's topics. */
    public boolean hasPredecessors() {
        return !predecessors.isEmpty();
    }

    private boolean isHeldBack(String topic) {
        return !predecessors.isEmpty() && predecessors.stream().anyMatch(former -> former.holds(topic));
    }

    /** Whether every topic waits for a former partition, so that reading is useless. */
    private boolean awaitsPredecessors() {
        return !predecessors.isEmpty() && !predecessors.stream().allMatch(FormerPartition::isListed);
    }

    /** Whether the whole partition has a hold. */
    private boolean isStopped() {
        return !withheld.isEmpty() || holds.isWaiting(OrderKey.ALL);
    }

    /**
     * Whether another message may be sent. After a hold of the whole partition, only one is in flight until a retry
     * succeeds.
     */
    private boolean maySend() {
        return !isStopped() && (inflight.isEmpty() || !holds.contains(OrderKey.ALL));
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
        reportUse(stored);
        boolean hasTooManyGaps = stored.deferred() > 0 && stored.gaps() >= Math.max(gapLimit.limit(), toleratedGaps);
        return hasTooManyGaps || parked.waiting() >= parkedLimit.limit();
    }

    /** Tells the other partitions how much of the shared limits this one uses. */
    private void reportUse(PartitionSnapshot stored) {
        // A rewind returns the parked messages to the store, but their holds stay in memory.
        parkedLimit.use(Math.max(parked.waiting(), holds.size()));
        gapLimit.use(stored.gaps());
    }

    /**
     * Whether parked messages will soon stop the reading of topics that work. Such a topic is known to exist once a
     * message was delivered after one with an invalid topic. Without that, {@code remote_topic} may be wrong for every
     * topic, and stopping preserves the backlog.
     */
    boolean willStopHealthyTopics() {
        if (lastPublished <= firstUnsendable) {
            return false;
        }
        return parked.waiting() >= NEARLY_FULL * parkedLimit.limit()
                || queue.snapshot().gaps() >= NEARLY_FULL * gapLimit.limit();
    }

    /**
     * Retries some topics that are parked as invalid without waiting for their delay. While a backlog is sent, the
     * limit on parked messages would be reached long before the delay ends and they are dead-lettered.
     */
    private void resumeUnsendableTopics() {
        holds.waiting(Hold.INVALID_TOPIC, RETRIED_INVALID_TOPICS)
                .forEach(topic -> holds.retry(topic, Hold.INVALID_TOPIC));
    }

    /**
     * Ends all delays, because new settings may have corrected the cause of a hold, or shortened
     * {@code topic_interval_ms}. A topic that has hung up still waits for its turn in the {@code RetrySlots}.
     */
    public void settingsChanged() {
        firstUnsendable = Long.MAX_VALUE;
        lastPublished = -1;
        thinning.endAll();
        for (Hold why : holds.reasons()) {
            holds.releaseIf(why, (key, offset) -> why != Hold.HUNG_UP);
        }
    }

    public boolean hasNext() {
        return !readAhead.isEmpty() && maySend();
    }

    /** Whether a new message is ready to go ahead of the history. */
    public boolean hasNextLive() {
        return !readAhead.live.isEmpty();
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
            // The store counts a result as dispatched once it has handed it over, so read the snapshot first.
            if (stored.buffered() <= stored.deferred() && pendingResults.get() == 0) {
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
        if (!withheld.isEmpty() && inflight.isEmpty()) {
            rewind();
        }
        if (willStopHealthyTopics() && isFull()) {
            resumeUnsendableTopics();
        }
        parked.fetchDue();
        if (parked.needsRecall()) {
            withdrawPolls();
        }
        poll(batch, memory.available());
    }

    /**
     * Reads one message beyond the memory bound, unless one is ready. The caller must settle a message or rewind before
     * it calls this again.
     */
    public void readNext() {
        poll(1, 1);
    }

    private void poll(int batch, long room) {
        if (polling || readAhead.history.size() >= batch || !mayRead(room)) {
            return;
        }
        polling = true;
        int requested = generation;
        queue.poll(batch, room, messages -> {
            pendingResults.incrementAndGet();
            loop.execute(() -> {
                pendingResults.decrementAndGet();
                polled(requested, messages);
            });
        });
    }

    /**
     * Reads the newest messages while the history is old. Call it before each turn of sending.
     *
     * @param isOld tests the next message of the history
     */
    public void replenishLive(Predicate<StoredMessage> isOld) {
        StoredMessage oldest = readAhead.history.peek();
        draining = oldest == null ? draining && hasUnparked() : isOld.test(oldest);
        long room = memory.available();
        if (pollingLive && !draining) {
            // The backlog has ended. The open poll for the newest messages would reorder the next burst of live
            // traffic.
            withdrawPolls();
        }
        boolean needsMore = draining && readAhead.live.size() < LIVE_BATCH / 2;
        if (needsMore && !pollingLive && mayRead(room)) {
            pollingLive = true;
            int requested = generation;
            queue.pollNewest(
                    LIVE_BATCH,
                    Math.min(room, READ_BYTES),
                    messages -> loop.execute(() -> polledLive(requested, messages)));
        }
    }

    private boolean mayRead(long room) {
        boolean mustWait = withdrawingPolls || isStopped() || awaitsPredecessors();
        return !mustWait && room > 0 && !isFull();
    }

    /**
     * Withdraws the open polls, and then recalls deferred messages. The result of an open poll could overtake the
     * recalled messages of a topic.
     */
    private void withdrawPolls() {
        if (withdrawingPolls) {
            return;
        }
        withdrawingPolls = true;
        int requested = generation;
        queue.withdrawPoll(() -> loop.execute(() -> {
            if (requested == generation) {
                polling = false;
                pollingLive = false;
                withdrawingPolls = false;
                // Messages that wait for their topic interval are deferred too, so that the end of that interval cannot
                // let them overtake the recalled ones.
                parked.recall(keys -> thinning.giveBack(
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
        readAhead.history.addAll(messages);
        long bytes = weight(messages);
        memory.add(bytes);
        if (!messages.isEmpty()) {
            recentWeight = bytes / messages.size();
        }
        wakeUp.run();
    }

    private void polledLive(int requested, List<StoredMessage> messages) {
        if (requested != generation) {
            return;
        }
        pollingLive = false;
        if (releaseIfTooLarge(messages)) {
            return;
        }
        attempts.readEarly(messages);
        // The store returns the newest first. Messages that arrive together keep their order.
        messages.stream()
                .sorted(Comparator.comparingLong(StoredMessage::offset))
                .forEach(readAhead.live::add);
        memory.add(weight(messages));
        wakeUp.run();
    }

    /**
     * Returns a message to the store if there is no memory for it yet. A message that exceeds the requested size is
     * always read alone.
     */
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

    /** @param alternates whether the history gets every second turn beside new messages */
    public @Nullable StoredMessage next(boolean alternates) {
        while (hasNext()) {
            Deque<StoredMessage> line = readAhead.nextLine(alternates);
            StoredMessage message = line.element();
            boolean isResumed = line.equals(readAhead.resumed);
            if (isResumed || parked.isEmpty() || !parked.contains(keyOf(message))) {
                holdIfEarly(message);
            }
            if (isStopped()) {
                return null;
            }
            readAhead.take(line);
            if (isResumed && holds.isWaiting(keyOf(message))) {
                parked.park(message);
            } else if (!isResumed && (thin(message) || parked.parkIfBlocked(message))) {
                attempts.clearSuspect(message.offset());
            } else {
                lastOffset = line.equals(readAhead.history) ? message.offset() : lastOffset;
                readAhead.usedTurn(line, message);
                return message;
            }
        }
        return null;
    }

    /** Holds a message that must wait for a former partition, or for the interval between retained messages. */
    private void holdIfEarly(StoredMessage message) {
        if (hasPredecessors() && isHeldBack(keyOf(message))) {
            holds.hold(message, Hold.FORMER_PARTITION);
        }
        Duration interval = retainedInterval(message);
        // A suspect skips the interval, which its own failed attempt has started. Parking would clear the suspicion,
        // and the message would never be sent alone.
        if (!interval.isZero() && !attempts.isSuspect(message.offset())) {
            long nanos = retainedIntervals.remaining(message.message().topic(), interval, loop.nanoTime());
            if (nanos > 0) {
                holds.hold(message, Hold.RETAINED_INTERVAL, Duration.ofNanos(nanos));
            }
        }
    }

    /** Zero unless the message is retained, and the remote's profile spaces the retained messages of a topic. */
    private Duration retainedInterval(StoredMessage stored) {
        BridgeSettings bridge = settings.get();
        Profile profile = bridge.remote().profile();
        if (profile == null
                || !bridge.retainsAtRemote(stored.message())
                || stored.origin() instanceof Origin.Replayed) {
            return Duration.ZERO;
        }
        return profile.retainedTopicInterval();
    }

    /** Whether an unsettled message has gone ahead of older ones that are still queued. */
    boolean isAheadOfHistory(StoredMessage message) {
        return draining && attempts.wasReadEarly(message.offset());
    }

    /** The last hang-up on the message's topic; null if there was none, or the remote has responded since. */
    public @Nullable HangUp hangUp(StoredMessage message) {
        return holds.hangUp(message);
    }

    /** Records a hang-up on the message's topic. Call it before the message's delivery completes. */
    public void hungUp(StoredMessage message, HangUp hangUp) {
        holds.hungUp(message, hangUp);
    }

    /** Whether the message is a suspect that has not yet failed alone, and neither has another message of its topic. */
    public boolean isUntestedSuspect(StoredMessage message) {
        return attempts.hasSuspects() && attempts.isSuspect(message.offset()) && hangUp(message) == null;
    }

    /** Parks the topic of a message that was not sent, as if it had hung up. */
    public void parkSuspect(StoredMessage message, HangUp untested) {
        hungUp(message, untested);
        takeBack(message);
    }

    /** The remote has responded to the message. Returns the hang-up that this ends, or null. */
    public @Nullable HangUp responded(StoredMessage message) {
        HangUp ended = hangUp(message);
        holds.release(keyOf(message), Hold.HUNG_UP);
        return ended;
    }

    public Collection<HangUp> hangUps() {
        List<HangUp> hangUps = new ArrayList<>();
        holds.forEachHangUp((topic, hangUp) -> hangUps.add(hangUp));
        return hangUps;
    }

    /**
     * Adds the topics that wait only for their turn in the {@code RetrySlots}. Each map key is an action that retries
     * its topic.
     */
    public void addAwaitingSlot(Map<Runnable, HangUp> awaiting) {
        holds.forEachHangUp((topic, hangUp) -> {
            if (parked.isRetryable(topic) && holds.of(topic).equals(Set.of(Hold.HUNG_UP))) {
                awaiting.put(() -> holds.retry(topic, Hold.HUNG_UP), hangUp);
            }
        });
    }

    /** Whether a retry of this held key would send a message. After a rewind, its messages must be read first. */
    public boolean isRetryable(String key) {
        return key.equals(OrderKey.ALL) ? holds.isWaiting(key) : parked.isRetryable(key);
    }

    public AttemptHistory.Failures failures(StoredMessage message) {
        return attempts.of(message.offset());
    }

    /** Counts a close against a message in flight, and returns its count. */
    public int countClose(StoredMessage message) {
        return attempts.countClose(message.offset());
    }

    public void clearSuspects() {
        attempts.clearSuspects();
    }

    /** Whether this message and all before it have left the queue, for example by deletion or expiry. */
    public boolean hasPassed(long offset) {
        return queue.snapshot().firstOffset() > offset;
    }

    /**
     * Asks the store whether a message has left the queue, also from behind older ones.
     *
     * @param answer runs on the loop, with false if the store cannot tell
     */
    public void checkGone(long offset, Consumer<Boolean> answer) {
        if (hasPassed(offset)) {
            loop.execute(() -> answer.accept(true));
            return;
        }
        var unused = queue.isSettled(offset)
                .whenComplete((settled, failure) -> loop.execute(() -> answer.accept(failure == null && settled)));
    }

    /** Makes suspects of the messages in flight, so that the next connection sends them one at a time. */
    public void suspectInflight() {
        inflight.forEach(attempts::suspect);
    }

    public boolean hasSuspects() {
        return attempts.hasSuspects();
    }

    /** Forgets the suspects and holds whose messages have left the store in the meantime. */
    public void forgetDropped() {
        reportUse(queue.snapshot());
        boolean exhausted = inflight.isEmpty() && isExhausted();
        if (exhausted) {
            attempts.clearSuspects();
        }
        BiPredicate<String, Long> gone = (key, offset) -> {
            if (key.equals(OrderKey.ALL)) {
                return hasPassed(offset);
            }
            return !parked.contains(key) && !inflight.contains(offset) && (exhausted || lastOffset > offset);
        };
        for (Hold why : holds.reasons()) {
            holds.releaseIf(why, gone);
        }
    }

    /**
     * Parks the topic of a message that cannot be sent with the current settings. Unlike a first rejection, this is
     * certain, so the problem is shown at once.
     */
    void parkUnsendable(StoredMessage message, Duration delay, String event) {
        if (firstUnsendable == Long.MAX_VALUE) {
            // After a start or an edit, the gaps may be at their limit already. One more is allowed, because only the
            // delivery of a later message can show that other topics work. Reading adds no gap before then.
            toleratedGaps = queue.snapshot().gaps() + 1;
        }
        firstUnsendable = Math.min(firstUnsendable, message.offset());
        hold(message, Hold.INVALID_TOPIC, delay);
        holds.report(message, Hold.INVALID_TOPIC, event);
    }

    /**
     * Records whether the {@code arrival_field} could be added to a message. That is counted only at the delivery,
     * because a message can be prepared and sent several times.
     */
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
        Duration interval = retainedInterval(message);
        if (!interval.isZero()) {
            retainedIntervals.sent(message.message().topic(), interval, loop.nanoTime());
        }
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

    /**
     * Counts a failed attempt, and holds the message.
     *
     * @param delay null to wait for {@link Holds#retry} or {@link Holds#release}
     */
    public void retryLater(StoredMessage message, Hold why, @Nullable Duration delay) {
        attempts.rejected(message.offset());
        hold(message, why, delay);
    }

    /**
     * Takes back a message that {@link #next} has returned, and holds it. The later messages in the scope of the hold
     * wait with it.
     */
    public void hold(StoredMessage message, Hold why, @Nullable Duration delay) {
        holds.hold(message, why, delay);
        if (stopsPartition(why)) {
            // The message is not parked, because parked topics resume one by one, which would lose the order across
            // them.
            leaveFlight(message);
            withheld.add(message.offset());
        } else {
            takeBack(message);
        }
    }

    private void takeBack(StoredMessage message) {
        leaveFlight(message);
        parked.park(message);
    }

    private void leaveFlight(StoredMessage message) {
        inflight.remove(message.offset());
        attempts.clearSuspect(message.offset());
        takeArrivalField(message);
    }

    /** Takes a held message, so that the caller can settle it. Returns false if it no longer waits here. */
    public boolean reclaim(StoredMessage message) {
        return withheld.remove(message.offset()) || parked.unpark(message);
    }

    /** The connection closed while the message was in flight. Unless it has hung up, a {@link #rewind} must follow. */
    public void interrupted(StoredMessage message, boolean countsAsAttempt) {
        if (countsAsAttempt) {
            attempts.countAttempt(message.offset());
        }
        if (hangUp(message) != null) {
            hold(message, Hold.HUNG_UP, null);
        } else if (attempts.wasReadEarly(message.offset())) {
            interruptedLive.add(message);
        }
    }

    /** Starts again from the first unsettled message. The holds stay. */
    public void rewind() {
        requeued |= !inflight.isEmpty() || backlog() > 0;
        recordPublished();
        discardReads();
        holds.rewound();
        inflight.clear();
        readAhead.clear();
        withheld.clear();
        arrivalFields.clear();
        lastOffset = -1;
        polling = false;
        pollingLive = false;
        withdrawingPolls = false;

        Set<Long> kept = new HashSet<>(deadLettering.keySet());
        deadLettering.values().forEach(memory::add);
        interruptedLive.forEach(message -> kept.add(message.offset()));
        memory.add(weight(interruptedLive));
        readAhead.live.addAll(interruptedLive);
        interruptedLive.clear();
        attempts.rewound(kept);
        queue.rewind(kept);
    }

    public void close() {
        holds.close();
        discardReads();
        thinning.close();
        parkedLimit.close();
        gapLimit.close();
    }

    /** Ignores pending reads and releases memory. */
    private void discardReads() {
        generation++;
        thinning.rewound();
        parked.clear();
        memory.clear();
    }

    /** Whether this feed holds shared memory that another partition is waiting for. */
    public boolean blocksOthers() {
        return memory.blocksOthers();
    }

    /** Whether some of this feed's messages cannot be offered until messages in flight are settled. */
    public boolean awaitsSettlement() {
        return heldAsOffsets() > 0 || isOutOfMemory() || blocksOthers();
    }

    /** Whether messages wait on disk only for lack of memory. */
    public boolean isOutOfMemory() {
        return memory.available() <= 0 && queue.snapshot().buffered() > 0;
    }
}
