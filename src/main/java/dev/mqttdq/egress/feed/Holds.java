package dev.mqttdq.egress.feed;

import dev.mqttdq.egress.retry.HangUp;
import dev.mqttdq.egress.retry.RetryBudget;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records which keys of a partition are <i>held</i>, so that their messages are not sent, and for which {@link Hold}
 * reasons. A key is a topic, a Sparkplug edge node, or {@link OrderKey#ALL} for the whole partition. The
 * {@link PartitionFeed} and the status both read it. Holds survive a reconnect, but not a restart. Belongs to the
 * connector's loop.
 */
public final class Holds {

    /**
     * The status shows only one problem. This many are kept, so that another can take its place when its key is
     * released.
     */
    private static final int MAX_REPORTS_PER_REASON = 16;

    /** This many retries of a key wait only for their delays. Further ones are <i>lasting</i>, and need a budget. */
    private static final int FREE_RETRIES = 3;

    /**
     * The state of one key for one reason.
     *
     * <pre>
     *  not held --hold--&gt; WAITING --retry, or the delay ends--&gt; RETRYING --delivered--&gt; not held
     *                        ^-------------- hold again --------------'
     * </pre>
     *
     * A release ends either state. A reason without a {@link Hold#cause} is released when its delay ends.
     */
    private enum State {
        /** No message of the key is sent. */
        WAITING,
        /** Its first message is sent again. The status names the reason until the remote accepts a message. */
        RETRYING
    }

    private static final class Entry {
        final String key;

        /** Increases with each new hold of the partition. */
        final long number;

        State state = State.RETRYING;
        long firstOffset;

        /** How often the key has begun to wait. */
        int waits;

        /** The size of the packet if its retry is lasting; otherwise 0. */
        long lastingBytes;

        /** The budget that has paid for the current retry; null if none has. */
        @Nullable
        RetryBudget paidBy;

        /** The last hang-up of a key that is held for {@link Hold#HUNG_UP}; null for any other reason. */
        @Nullable
        HangUp hangUp;

        /** Whether a key that waits for a subscriber has had one before. */
        boolean hadSubscriber;

        /** When the hold or its last {@link Probe} began. */
        long triedAtNanos;

        /** Ends the delay; null if only a call of {@link #retry} or {@link #release} ends the wait. */
        @Nullable
        Future<?> timer;

        Entry(String key, long number, long nowNanos) {
            triedAtNanos = nowNanos;
            this.key = key;
            this.number = number;
        }

        void cancelTimer() {
            if (timer != null) {
                timer.cancel(false);
            }
        }
    }

    /**
     * A key that waits for a subscriber, and whose first message could be resent to find out whether it has one.
     *
     * @param idleNanos the time since its hold or its last probe began
     */
    public record Probe(boolean hadSubscriber, long idleNanos, Runnable begin) {}

    private final SerialLoop loop;
    private final Predicate<Hold> stopsPartition;
    private final Consumer<String> onResume;

    /** By reason and key. A reason without keys is absent, so that a healthy partition needs no lookups. */
    private final Map<Hold, Map<String, Entry>> entries = new EnumMap<>(Hold.class);

    /** The problems for the status, by reason and key. */
    private final Map<Hold, Map<String, DeliveryProblem>> reports = new EnumMap<>(Hold.class);

    /** The lasting retries whose delays have ended, in that order. */
    private final Set<Entry> awaitingBudget = new LinkedHashSet<>();

    /** The same entries, by the beginning of their holds. */
    private final NavigableSet<Entry> awaitingByAge = new TreeSet<>(Comparator.comparingLong(entry -> entry.number));

    private boolean isNewestsTurn;
    private long holdCount;

    /**
     * @param stopsPartition whether all topics wait for this reason
     * @param onResume receives a key that has stopped waiting for one of its reasons
     */
    Holds(SerialLoop loop, Predicate<Hold> stopsPartition, Consumer<String> onResume) {
        this.loop = loop;
        this.stopsPartition = stopsPartition;
        this.onResume = onResume;
    }

    /** The key of the messages that wait with this one for this reason. */
    public String keyOf(StoredMessage message, Hold why) {
        return stopsPartition.test(why) ? OrderKey.ALL : ParkedTopics.keyOf(message);
    }

    /** Holds the key of a message until {@link #retry} or {@link #release}. */
    public void hold(StoredMessage first, Hold why) {
        hold(first, why, null);
    }

    /** Holds the key of a message for a delay. A key that already waits for this reason keeps its earlier delay. */
    public void hold(StoredMessage first, Hold why, @Nullable Duration delay) {
        Entry entry = entryOf(first, why);
        if (entry.state != State.WAITING) {
            entry.state = State.WAITING;
            entry.firstOffset = first.offset();
            entry.waits++;
            entry.paidBy = null;
            entry.timer = delay == null ? null : loop.schedule(delay, () -> delayEnded(entry, why));
        }
    }

    private Entry entryOf(StoredMessage message, Hold why) {
        return entries.computeIfAbsent(why, any -> new LinkedHashMap<>())
                .computeIfAbsent(keyOf(message, why), key -> new Entry(key, holdCount++, loop.nanoTime()));
    }

    /**
     * Holds the key of a message that has hung up. The record belongs to the key, because the message that follows or
     * replaces a failing one is likely to fail too.
     */
    void hungUp(StoredMessage message, HangUp hangUp) {
        hold(message, Hold.HUNG_UP);
        entryOf(message, Hold.HUNG_UP).hangUp = hangUp;
    }

    /** The last hang-up of the message's key; null if there was none, or the remote has responded since. */
    @Nullable
    HangUp hangUp(StoredMessage message) {
        Entry entry = hasAny(Hold.HUNG_UP) ? find(keyOf(message, Hold.HUNG_UP), Hold.HUNG_UP) : null;
        return entry == null ? null : entry.hangUp;
    }

    void forEachHangUp(BiConsumer<String, HangUp> action) {
        entries.getOrDefault(Hold.HUNG_UP, Map.of())
                .forEach((key, entry) -> action.accept(key, Objects.requireNonNull(entry.hangUp)));
    }

    /** Holds the key of a message that has reached no subscriber, although its topic has had one before. */
    public void lostSubscriber(StoredMessage message, Hold why) {
        hold(message, why);
        entryOf(message, why).hadSubscriber = true;
    }

    /** The keys that are held for this reason and pass the test, in the order of their holds. */
    public Stream<Probe> probes(Hold why, Predicate<String> test) {
        long now = loop.nanoTime();
        return entries.getOrDefault(why, Map.of()).values().stream()
                .filter(entry -> test.test(entry.key))
                .map(entry -> new Probe(entry.hadSubscriber, now - entry.triedAtNanos, () -> {
                    entry.triedAtNanos = now;
                    retry(entry.key, why);
                }));
    }

    private void delayEnded(Entry entry, Hold why) {
        if (entry.lastingBytes == 0) {
            retry(entry.key, why);
        } else {
            awaitingBudget.add(entry);
            awaitingByAge.add(entry);
        }
    }

    /**
     * Records the size of a rejected packet whose key has just been held. If the key has used up its free retries, the
     * next one waits for {@link #retryLasting} after its delay.
     */
    public void rejected(StoredMessage held, long packetBytes) {
        Entry entry = find(keyOf(held, Hold.REJECTED), Hold.REJECTED);
        if (entry != null && entry.waits > FREE_RETRIES) {
            entry.lastingBytes = packetBytes;
        }
    }

    /** Whether the key of this message has been rejected so often that its retries are lasting. */
    public boolean isLasting(StoredMessage message) {
        Entry entry = hasAny(Hold.REJECTED) ? find(keyOf(message, Hold.REJECTED), Hold.REJECTED) : null;
        return entry != null && entry.lastingBytes > 0;
    }

    public boolean hasLastingRetryDue() {
        return !awaitingBudget.isEmpty();
    }

    /**
     * Begins a lasting retry that is due, and charges it to the budget. Every second turn goes to the newest hold, so
     * that a topic with a brief problem does not wait behind many that are denied for good.
     */
    public void retryLasting(RetryBudget budget) {
        isNewestsTurn = !isNewestsTurn;
        Entry next =
                isNewestsTurn ? awaitingByAge.last() : awaitingBudget.iterator().next();
        budget.spend(next.lastingBytes, loop.nanoTime());
        next.paidBy = budget;
        retry(next.key, Hold.REJECTED);
    }

    private void stopWaiting(Entry entry) {
        entry.cancelTimer();
        if (awaitingBudget.remove(entry)) {
            awaitingByAge.remove(entry);
        }
    }

    /** Lets the status report a hold with this text, until the hold ends. */
    public void report(StoredMessage held, Hold why, String event) {
        String key = keyOf(held, why);
        Map<String, DeliveryProblem> problems = reports.computeIfAbsent(why, any -> new LinkedHashMap<>());
        if (why.cause != null && (problems.size() < MAX_REPORTS_PER_REASON || problems.containsKey(key))) {
            String scope =
                    key.equals(OrderKey.ALL) ? "; all later messages wait, because the bridge has one partition" : "";
            problems.put(key, new DeliveryProblem(why.cause, event + scope));
        }
    }

    /** Ends a wait, so that the key's first message is sent again. */
    public void retry(String key, Hold why) {
        Entry entry = find(key, why);
        if (why.cause == null) {
            release(key, why);
        } else if (entry != null && entry.state == State.WAITING) {
            stopWaiting(entry);
            entry.state = State.RETRYING;
            onResume.accept(key);
        }
    }

    public void release(String key, Hold why) {
        Map<String, Entry> keys = entries.get(why);
        Entry entry = keys == null ? null : keys.remove(key);
        if (keys == null || entry == null) {
            return;
        }
        if (keys.isEmpty()) {
            entries.remove(why);
        }
        if (reports.containsKey(why)) {
            reports.get(why).remove(key);
        }
        stopWaiting(entry);
        if (entry.paidBy != null) {
            // Only a retry that leaves its key held is charged. Topics whose messages have expired would otherwise use
            // up the turns of the others.
            entry.paidBy.refund(entry.lastingBytes);
        }
        onResume.accept(key);
    }

    public void releaseAll(Hold why) {
        releaseIf(why, (key, offset) -> true);
    }

    /** @param test receives each key that is held for this reason, and the offset of the message that caused it */
    void releaseIf(Hold why, BiPredicate<String, Long> test) {
        entries.getOrDefault(why, Map.of()).entrySet().stream()
                .filter(held -> test.test(held.getKey(), held.getValue().firstOffset))
                .map(Map.Entry::getKey)
                .toList()
                .forEach(key -> release(key, why));
    }

    /** The message is delivered or dead-lettered, which ends the retries of its key. */
    void retryEnded(StoredMessage message) {
        if (entries.isEmpty()) {
            return;
        }
        for (Hold why : reasons()) {
            String key = keyOf(message, why);
            // A dead letter does not end a HUNG_UP hold, because the next message may close the connection too.
            if (why != Hold.HUNG_UP && isRetrying(key, why)) {
                release(key, why);
            }
        }
    }

    /**
     * Makes the keys wait again whose retry was started by a call and not by a timer, because their messages have
     * returned to the store.
     */
    void rewound() {
        entries.values().stream()
                .flatMap(keys -> keys.values().stream())
                .filter(entry -> entry.timer == null)
                .forEach(entry -> entry.state = State.WAITING);
    }

    void close() {
        entries.values().forEach(keys -> keys.values().forEach(Entry::cancelTimer));
    }

    private @Nullable Entry find(String key, Hold why) {
        return entries.getOrDefault(why, Map.of()).get(key);
    }

    /** Whether any key is held for this reason. */
    public boolean hasAny(Hold why) {
        return entries.containsKey(why);
    }

    public boolean contains(String key, Hold why) {
        return find(key, why) != null;
    }

    /** Whether the key of this message is held for this reason. */
    public boolean contains(StoredMessage message, Hold why) {
        return hasAny(why) && contains(keyOf(message, why), why);
    }

    public boolean isRetrying(String key, Hold why) {
        Entry entry = find(key, why);
        return entry != null && entry.state == State.RETRYING;
    }

    /** Whether the key waits or is being retried, for any reason. */
    boolean contains(String key) {
        return !entries.isEmpty() && entries.values().stream().anyMatch(keys -> keys.containsKey(key));
    }

    boolean isWaiting(String key) {
        return !entries.isEmpty() && !of(key).isEmpty();
    }

    /** The reasons for which the key waits. */
    Set<Hold> of(String key) {
        Set<Hold> reasons = reasons();
        reasons.removeIf(why -> !contains(key, why) || isRetrying(key, why));
        return reasons;
    }

    /** Up to this many keys that wait for the reason. */
    List<String> waiting(Hold why, int limit) {
        return entries.getOrDefault(why, Map.of()).keySet().stream()
                .filter(key -> !isRetrying(key, why))
                .limit(limit)
                .toList();
    }

    /** The number of holds, over all keys and reasons. */
    int size() {
        return entries.isEmpty()
                ? 0
                : entries.values().stream().mapToInt(Map::size).sum();
    }

    /** The reasons for which any key is held. */
    public Set<Hold> reasons() {
        Set<Hold> reasons = EnumSet.noneOf(Hold.class);
        reasons.addAll(entries.keySet());
        return reasons;
    }

    /** A reported problem of a key that is held for this reason; null if there is none. */
    public @Nullable DeliveryProblem problem(Hold why) {
        Map<String, DeliveryProblem> problems = reports.getOrDefault(why, Map.of());
        return problems.isEmpty() ? null : problems.values().iterator().next();
    }
}
