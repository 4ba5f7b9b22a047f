package dev.mqttdq.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.Departure;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.GroupBacklog;
import dev.mqttdq.store.GroupQuery;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory partition that implements the contract of {@link PartitionQueue} on its callers' threads. It records how
 * each message was settled, and can stall writes and reads. Offsets start at 0. Thread-safe.
 */
public final class MemoryQueue implements PartitionQueue {

    private final AtomicReference<@Nullable StorageException> nextFailure = new AtomicReference<>();

    private final List<ApplicationMessage> messages = new ArrayList<>();
    private final List<@Nullable String> keys = new ArrayList<>();
    private final TreeSet<Long> due = new TreeSet<>();
    /** Retried messages, which alternate with those that were never dispatched. */
    private final Set<Long> retried = new LinkedHashSet<>();

    private final TreeSet<Long> deferred = new TreeSet<>();
    private final TreeSet<Long> dispatched = new TreeSet<>();
    private final Map<Long, Settlement> settled = new TreeMap<>();
    private long firstOffset;
    private final List<Integer> asked = new ArrayList<>();
    private final List<Runnable> notStored = new ArrayList<>();
    private final List<Runnable> heldAnswers = new ArrayList<>();
    private boolean stalled;
    private long heldFrom = Long.MAX_VALUE;
    private boolean holding;
    private boolean ignoresRewind;
    private int fetches;
    private long neverHandedOut;
    private boolean retriedNext;
    private @Nullable Poll open;

    private record Poll(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener) {}

    /** Stops confirming appends. */
    public synchronized MemoryQueue stall() {
        stalled = true;
        return this;
    }

    /** Confirms the stalled appends and all later ones. */
    public void resume() {
        List<Runnable> waiting;
        synchronized (this) {
            stalled = false;
            waiting = List.copyOf(notStored);
            notStored.clear();
        }
        waiting.forEach(Runnable::run);
    }

    /** Withholds the results of polls and fetches from now on. */
    public synchronized void hold() {
        holding = true;
    }

    /** Delivers the withheld results, and later ones immediately. */
    public synchronized void letGo() {
        holding = false;
        List<Runnable> answers = List.copyOf(heldAnswers);
        heldAnswers.clear();
        answers.forEach(Runnable::run);
    }

    /** As a store whose thread has not reached the request yet. */
    public synchronized void ignoreRewind() {
        ignoresRewind = true;
    }

    /** The number of withheld results. */
    public synchronized int heldAnswers() {
        return heldAnswers.size();
    }

    /** All appended messages, confirmed or not, in order. */
    public synchronized List<ApplicationMessage> messages() {
        return List.copyOf(messages);
    }

    /** The payloads of {@link #messages} as UTF-8. */
    public List<String> texts() {
        return messages().stream()
                .map(message -> new String(message.payload(), UTF_8))
                .toList();
    }

    /** The keys of all appended messages, in order. */
    public synchronized List<@Nullable String> keys() {
        return new ArrayList<>(keys);
    }

    /** Waits until this many messages were appended. */
    public List<ApplicationMessage> awaitSize(int count) {
        await(count + " messages").until(() -> messages().size() >= count);
        return messages();
    }

    /** The topic of a message. */
    public synchronized String topic(long offset) {
        return messages.get((int) offset).topic();
    }

    /** Offsets of messages that are due. */
    public synchronized Set<Long> due() {
        TreeSet<Long> all = new TreeSet<>(due);
        all.addAll(retried);
        return all;
    }

    /** Offsets of messages that are dispatched and not settled. */
    public synchronized Set<Long> dispatched() {
        return new TreeSet<>(dispatched);
    }

    /** The payload bytes of the messages that are dispatched and not settled. */
    public synchronized long bytesHandedOut() {
        return dispatched.stream().mapToLong(this::bytes).sum();
    }

    /** The settlements, by offset. */
    public synchronized Map<Long, Settlement> settled() {
        return new TreeMap<>(settled);
    }

    /** The number of messages that each poll requested. */
    public synchronized List<Integer> asked() {
        return List.copyOf(asked);
    }

    /** The number of messages that were fetched again. */
    public synchronized int fetches() {
        return fetches;
    }

    /** Drops a message that is due, as the real partition does on overflow. */
    public synchronized void overflow(long offset) {
        if (!due.remove(offset)) {
            throw new IllegalStateException(offset + " is not due");
        }
        settled.put(offset, Settlement.dropped(DropReason.OVERFLOW));
    }

    /** Appends a message to a topic. */
    public void append(String topic, byte[] payload) {
        append(new ApplicationMessage(topic, payload, Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE));
    }

    public void failNextAppend(StorageException.Kind kind) {
        nextFailure.set(new StorageException(kind, "failed on purpose"));
    }

    /** Appends a message. */
    public void append(ApplicationMessage message) {
        append(message, new AppendListener() {
            @Override
            public void stored() {}

            @Override
            public void failed(StorageException reason) {
                throw new AssertionError(reason);
            }
        });
    }

    @Override
    public void append(List<Append> appends) {
        appends.forEach(append -> append(append.message(), append.key(), append.listener()));
    }

    @Override
    public void append(ApplicationMessage message, @Nullable String key, AppendListener listener) {
        StorageException failure = nextFailure.getAndSet(null);
        if (failure != null) {
            listener.failed(failure);
            return;
        }
        long offset;
        synchronized (this) {
            offset = messages.size();
            messages.add(message);
            keys.add(key);
            if (stalled) {
                notStored.add(() -> stored(offset, listener));
                return;
            }
        }
        stored(offset, listener);
    }

    private void stored(long offset, AppendListener listener) {
        listener.stored();
        synchronized (this) {
            due.add(offset);
            answer();
        }
    }

    @Override
    public synchronized void poll(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener) {
        asked.add(maxMessages);
        open = new Poll(maxMessages, maxBytes, listener);
        answer();
    }

    private void answer() {
        Poll poll = open;
        if (poll == null || !isAnyDue()) {
            return;
        }
        open = null;
        List<StoredMessage> batch = new ArrayList<>();
        long bytes = 0;
        while (isAnyDue() && batch.size() < poll.maxMessages) {
            boolean retry = isRetryNext();
            long offset = retry ? retried.iterator().next() : due.first();
            bytes += bytes(offset);
            if (!batch.isEmpty() && bytes > poll.maxBytes) {
                break;
            }
            if (retry || offset >= neverHandedOut) {
                retriedNext = !retry;
            }
            (retry ? retried : due).remove(offset);
            neverHandedOut = Math.max(neverHandedOut, offset + 1);
            dispatched.add(offset);
            batch.add(stored(offset));
        }
        tell(() -> poll.listener.accept(batch));
    }

    private boolean isAnyDue() {
        return (!due.isEmpty() && due.first() < heldFrom) || !retried.isEmpty();
    }

    private boolean isRetryNext() {
        boolean released = !due.isEmpty() && due.first() < neverHandedOut;
        return !released && !retried.isEmpty() && (retriedNext || due.isEmpty());
    }

    private StoredMessage stored(long offset) {
        return new StoredMessage(offset, messages.get((int) offset), keys.get((int) offset));
    }

    private long bytes(long offset) {
        return messages.get((int) offset).payload().length;
    }

    @Override
    public synchronized void fetch(long offset, Consumer<List<StoredMessage>> listener) {
        fetches++;
        List<StoredMessage> batch = dispatched.contains(offset) ? List.of(stored(offset)) : List.of();
        tell(() -> listener.accept(batch));
    }

    @Override
    public synchronized CompletableFuture<List<StoredMessage>> browse(long from, int maxMessages, long maxBytes) {
        return CompletableFuture.completedFuture(LongStream.range(from, messages.size())
                .filter(offset -> !settled.containsKey(offset))
                .limit(maxMessages)
                .mapToObj(this::stored)
                .toList());
    }

    @Override
    public synchronized CompletableFuture<Integer> settleQueued(List<Long> offsets, Settlement settlement) {
        int before = settled.size();
        offsets.stream()
                .filter(offset -> due.remove(offset) || retried.remove(offset))
                .forEach(offset -> settled.put(offset, settlement));
        return CompletableFuture.completedFuture(settled.size() - before);
    }

    @Override
    public void pollGroups(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener) {
        // No message has a group, so none becomes due.
    }

    @Override
    public void pollNewest(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener) {
        // No message goes ahead.
    }

    @Override
    public void requestGroup(String group, boolean requested) {}

    @Override
    public CompletableFuture<List<GroupBacklog>> groups(GroupQuery query) {
        throw new UnsupportedOperationException("without groups");
    }

    private void tell(Runnable answer) {
        if (holding) {
            heldAnswers.add(answer);
        } else {
            answer.run();
        }
    }

    @Override
    public void settle(List<Long> offsets, Settlement settlement) {
        offsets.forEach(offset -> settle(offset, settlement));
    }

    @Override
    public synchronized void settle(long offset, Settlement settlement) {
        if (dispatched.remove(offset)) {
            settled.put(offset, settlement);
        } else if (!settled.containsKey(offset)) {
            throw new AssertionError(offset + " is settled and not handed out");
        }
    }

    @Override
    public synchronized void release(long offset) {
        takeBack(offset);
        due.add(offset);
        answer();
    }

    @Override
    public synchronized void retry(long offset) {
        takeBack(offset);
        retried.add(offset);
        answer();
    }

    @Override
    public synchronized void defer(long offset) {
        takeBack(offset);
        deferred.add(offset);
    }

    @Override
    public synchronized void recall(long from) {
        due.addAll(deferred.tailSet(from));
        deferred.tailSet(from).clear();
        answer();
    }

    @Override
    public synchronized void holdFrom(long offset) {
        heldFrom = offset;
        answer();
    }

    /** It has no files. */
    @Override
    public CompletableFuture<Long> countOverflow(long maxTotalBytes) {
        return CompletableFuture.completedFuture(0L);
    }

    @Override
    public synchronized CompletableFuture<Long> endOffset() {
        return CompletableFuture.completedFuture((long) messages.size());
    }

    @Override
    public synchronized void withdrawPoll(Runnable withdrawn) {
        open = null;
        tell(withdrawn);
    }

    private void takeBack(long offset) {
        if (!dispatched.remove(offset)) {
            throw new AssertionError(offset + " is given back and not handed out");
        }
    }

    @Override
    public synchronized void rewind(Set<Long> kept) {
        if (ignoresRewind) {
            return;
        }
        open = null;
        recall(0);
        due.addAll(dispatched);
        due.removeAll(kept);
        dispatched.retainAll(kept);
    }

    @Override
    public synchronized PartitionSnapshot snapshot() {
        long buffered = (long) due().size() + deferred.size();
        long inflight = dispatched.size();
        while (settled.containsKey(firstOffset)) {
            firstOffset++;
        }
        return new PartitionSnapshot(
                buffered,
                inflight,
                buffered + inflight,
                inflight,
                deferred.size(),
                0,
                0,
                0,
                Long.MAX_VALUE,
                0,
                firstOffset,
                0,
                0,
                null,
                false);
    }

    @Override
    public void dropOutdated(Predicate<StoredMessage> test) {
        throw new UnsupportedOperationException("without replacement");
    }

    @Override
    public void admitPending() {
        throw new UnsupportedOperationException("without limits");
    }

    @Override
    public PartitionSettings settings() {
        return PartitionSettings.UNLIMITED;
    }

    @Override
    public synchronized CompletableFuture<Boolean> isSettled(long offset) {
        return CompletableFuture.completedFuture(settled.containsKey(offset));
    }

    @Override
    public CompletableFuture<Set<Long>> dispatchedAmong(List<Long> offsets) {
        return CompletableFuture.completedFuture(
                offsets.stream().filter(dispatched()::contains).collect(Collectors.toSet()));
    }

    @Override
    public void reconfigure(PartitionSettings settings) {
        throw new UnsupportedOperationException("without limits");
    }

    @Override
    public void close() {}

    @Override
    public void pollDepartures(Consumer<List<Departure>> listener) {
        throw new UnsupportedOperationException("without outcomes");
    }

    @Override
    public void confirmDepartures() {
        throw new UnsupportedOperationException("without outcomes");
    }

    @Override
    public CompletableFuture<Void> flushDepartures() {
        throw new UnsupportedOperationException("without outcomes");
    }
}
