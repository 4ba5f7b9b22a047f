package dev.mqttdq.store.partition;

import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.Departure;
import dev.mqttdq.store.GroupBacklog;
import dev.mqttdq.store.GroupQuery;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A queue on a {@code PartitionLog}. It turns each call into a request in the {@link Inbox} of the
 * {@link PartitionWorker}, and decides whether that is worth waking the partition's thread. Thread-safe.
 */
final class LogPartitionQueue implements PartitionQueue {

    private final PartitionContext context;
    private final Inbox inbox = new Inbox();
    private final PartitionWorker worker;
    private final PartitionRunner runner;

    private volatile PartitionSettings settings;

    LogPartitionQueue(PartitionContext context, PartitionSettings settings) {
        this.context = context;
        this.settings = settings;
        worker = new PartitionWorker(context, inbox, settings);
        runner = new PartitionRunner(context, inbox, worker);
    }

    /** Completes after the first attempt to open the log. Fails only if the log has another writer. */
    CompletableFuture<PartitionQueue> start() {
        CompletableFuture<PartitionQueue> opened = worker.opened().thenApply(done -> this);
        runner.schedule();
        return opened;
    }

    @Override
    public void append(List<Append> messages) {
        if (!inbox.offer(() -> messages.forEach(worker.appends()::add))) {
            messages.forEach(message -> message.listener().failed(context.closedException()));
        }
    }

    @Override
    public void admitPending() {
        inbox.offer(worker.appends()::admitAll);
    }

    @Override
    public void poll(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener) {
        Runnable request = () -> worker.reads().poll(maxMessages, maxBytes, listener);
        if (worker.snapshot().buffered() > 0) {
            inbox.offer(request);
        } else {
            // The partition has no message to dispatch, so there is no need to wake its thread.
            inbox.offerLazily(request);
        }
    }

    @Override
    public void pollGroups(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener) {
        inbox.offer(() -> worker.reads().pollGroups(maxMessages, maxBytes, listener));
    }

    @Override
    public void pollNewest(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener) {
        inbox.offer(() -> worker.reads().pollNewest(maxMessages, maxBytes, listener));
    }

    @Override
    public void requestGroup(String group, boolean requested) {
        if (requested) {
            inbox.offer(() -> {
                context.requestedGroups().add(group);
                worker.ifOpen(open -> open.indexes().requested(group));
            });
        } else {
            inbox.offerLazily(() -> context.requestedGroups().remove(group));
        }
    }

    @Override
    public CompletableFuture<List<GroupBacklog>> groups(GroupQuery query) {
        return submit(content -> content.indexes().listGroups(query));
    }

    @Override
    public void dropOutdated(Predicate<StoredMessage> test) {
        inbox.offerLazily(() -> worker.reads().dropOutdated(test));
    }

    @Override
    public void fetch(long offset, Consumer<List<StoredMessage>> listener) {
        inbox.offer(() -> worker.reads().fetch(offset, listener));
    }

    @Override
    public void settle(List<Long> offsets, Settlement settlement) {
        Runnable request = () -> worker.ifOpen(open -> offsets.forEach(offset -> open.settle(offset, settlement)));
        if (settings.groupLevels() > 0 || settings.use().isQueue() && settings.waitsWhenFull()) {
            // This wakes the partition, because the next message of the group, or a publisher, waits for the
            // settlement.
            inbox.offer(request);
        } else {
            inbox.offerLazily(request);
        }
    }

    @Override
    public void release(long offset) {
        inbox.offer(() -> worker.ifOpen(open -> open.release(offset, false)));
    }

    @Override
    public void retry(long offset) {
        inbox.offer(() -> worker.ifOpen(open -> open.release(offset, true)));
    }

    @Override
    public void defer(long offset) {
        inbox.offerLazily(() -> worker.ifOpen(open -> open.defer(offset)));
    }

    @Override
    public void recall(long from) {
        inbox.offer(() -> worker.ifOpen(open -> open.recall(from)));
    }

    @Override
    public void holdFrom(long offset) {
        inbox.offer(() -> worker.reads().holdFrom(offset));
    }

    @Override
    public CompletableFuture<Long> endOffset() {
        return submit(PartitionContent::endOffset);
    }

    @Override
    public CompletableFuture<Long> countOverflow(long maxTotalBytes) {
        return submit(content -> content.countOverflow(maxTotalBytes));
    }

    @Override
    public void withdrawPoll(Runnable withdrawn) {
        inbox.offer(() -> {
            worker.reads().withdrawPoll();
            context.callListener(withdrawn);
        });
    }

    @Override
    public void rewind(Set<Long> inflight) {
        inbox.offer(() -> {
            worker.reads().withdrawAll();
            worker.ifOpen(open -> open.rewind(inflight));
        });
    }

    @Override
    public CompletableFuture<List<StoredMessage>> browse(long from, int maxMessages, long maxBytes) {
        return submit(content -> content.browse(from, Math.min(maxMessages, context.browsedMessages()), maxBytes));
    }

    @Override
    public CompletableFuture<List<StoredMessage>> search(
            TopicFilter filter, long from, int maxMessages, long maxBytes) {
        return submit(content ->
                content.indexes().search(filter, from, Math.min(maxMessages, context.browsedMessages()), maxBytes));
    }

    @Override
    public CompletableFuture<Boolean> isSettled(long offset) {
        return submit(content -> content.settlements().contains(offset));
    }

    @Override
    public CompletableFuture<Set<Long>> dispatchedAmong(List<Long> offsets) {
        return submit(content -> offsets.stream().filter(content::isDispatched).collect(Collectors.toSet()));
    }

    @Override
    public CompletableFuture<Integer> settleQueued(List<Long> offsets, Settlement settlement) {
        CompletableFuture<Integer> count = submit(content -> content.settleQueued(offsets, settlement));
        // The result waits until the outcomes are recorded. A large deletion would otherwise settle messages faster
        // than that, and outcomes would be skipped.
        return settings.reportsDepartures() ? count.thenCombine(flushDepartures(), (settled, done) -> settled) : count;
    }

    @Override
    public void pollDepartures(Consumer<List<Departure>> listener) {
        inbox.offer(() -> worker.reads().pollDepartures(listener));
    }

    @Override
    public void confirmDepartures() {
        inbox.offer(() -> worker.ifOpen(open -> open.settlements().confirmBatch()));
    }

    @Override
    public CompletableFuture<Void> flushDepartures() {
        return submit(content -> {
                    CompletableFuture<Void> flushed = new CompletableFuture<>();
                    content.settlements().afterFlush(() -> flushed.complete(null));
                    return flushed;
                })
                .thenCompose(Function.identity());
    }

    private <T> CompletableFuture<T> submit(Function<PartitionContent, T> operation) {
        CompletableFuture<T> result = new CompletableFuture<>();
        boolean accepted = inbox.offer(() -> context.withHeapPermit(() -> {
            try {
                T value = operation.apply(worker.content());
                context.callListener(() -> result.complete(value));
            } catch (StorageException e) {
                result.completeExceptionally(e);
            }
        }));
        if (!accepted) {
            result.completeExceptionally(context.closedException());
        }
        return result;
    }

    @Override
    public PartitionSnapshot snapshot() {
        PartitionSnapshot last = worker.snapshot();
        return !last.broken() && context.stalls().isStalled() ? last.brokenBy(StallWatch.PROBLEM) : last;
    }

    @Override
    public void reconfigure(PartitionSettings settings) {
        this.settings = settings;
        inbox.offer(() -> worker.reconfigure(settings));
    }

    @Override
    public PartitionSettings settings() {
        return settings;
    }

    @Override
    public void close() {
        runner.close();
    }
}
