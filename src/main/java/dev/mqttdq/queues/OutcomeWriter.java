package dev.mqttdq.queues;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.validation.OutcomeRules;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.dispatch.Dispatcher;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * Stores an <i>outcome</i>, a record of how the message was settled, for each message that leaves a queue. The outcome
 * is stored before the store makes the settlement durable. It writes to the {@code outcome_queue} if that runs here,
 * and otherwise to an {@link OutcomeBuffer}. If the storage fails, it skips and counts outcomes, so that consumers can
 * still free the disk. Confined to the queue's loop, except where noted.
 */
final class OutcomeWriter {

    private static final Logger log = LoggerFactory.getLogger(OutcomeWriter.class);

    /**
     * How often the state of the target store is checked during a write. A write to a full disk waits instead of
     * failing, so only that state shows the fault.
     */
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    private final ManagedQueue managed;
    private final PartitionQueue store;
    private final QueueContext context;
    private final SerialLoop loop;
    private final OutcomeEncoder encoder;
    private final OutcomeBuffer buffer;
    private final RepeatedWarning skipped;
    private boolean reportedUnset;

    /** Starts writing. Any thread may call it. */
    OutcomeWriter(
            ManagedQueue managed, PartitionQueue store, QueueContext context, SerialLoop loop, Dispatcher dispatcher) {
        this.managed = managed;
        this.store = store;
        this.context = context;
        this.loop = loop;
        encoder = new OutcomeEncoder(managed.name(), dispatcher, context.clock());
        buffer = new OutcomeBuffer(managed, context.stores(), loop, this::forward);
        skipped = new RepeatedWarning(context.nanoTime());
        if (context.stores().hasOutcomeBuffer(managed.definition().id())) {
            buffer.open();
        }
        poll();
    }

    /**
     * Appends one batch, or fails if the store cannot write now. Outcomes have no key, so that none replaces another in
     * a last-value queue. Thread-safe.
     */
    static CompletableFuture<Void> append(PartitionQueue target, List<ApplicationMessage> outcomes) {
        PartitionSnapshot state = target.snapshot();
        if (state.broken()) {
            return failure(state.waitsAtLimit() ? "it is full" : String.valueOf(state.problem()));
        }
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        List<Append> appends = new ArrayList<>();
        for (ApplicationMessage outcome : outcomes) {
            CompletableFuture<Void> write = new CompletableFuture<>();
            writes.add(write);
            appends.add(new Append(outcome, null, AppendListener.of(write)));
        }
        target.append(appends);
        target.admitPending();
        return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new));
    }

    private static CompletableFuture<Void> failure(String cause) {
        return CompletableFuture.failedFuture(new StorageException(StorageException.Kind.IO, cause));
    }

    private void poll() {
        store.pollDepartures(batch ->
                loop.execute(() -> write(batch.stream().map(encoder::encode).toList())));
    }

    private void write(List<ApplicationMessage> outcomes) {
        MessageQueue local = buffer.size() == 0 && mistake().isEmpty() ? localTarget() : null;
        CompletableFuture<Void> written;
        if (local == null) {
            written = writeToBuffer(outcomes);
        } else {
            written = failIfBroken(local.putOutcomes(outcomes), local::stored)
                    .exceptionallyComposeAsync(unavailable -> writeToBuffer(outcomes), loop::execute);
        }
        written.whenCompleteAsync(
                (done, failure) -> {
                    if (failure != null) {
                        managed.counters.skippedOutcomes().add(outcomes.size());
                        logSkipped(
                                outcomes.size(),
                                NestedExceptionUtils.getMostSpecificCause(failure)
                                        .getMessage());
                    }
                    store.confirmDepartures();
                    poll();
                },
                loop::execute);
    }

    private CompletableFuture<Void> writeToBuffer(List<ApplicationMessage> outcomes) {
        return buffer.open()
                .thenComposeAsync(target -> failIfBroken(append(target, outcomes), target::snapshot), loop::execute);
    }

    private CompletableFuture<Void> failIfBroken(CompletableFuture<Void> write, Supplier<PartitionSnapshot> target) {
        PartitionSnapshot state = target.get();
        if (state.broken() && !state.waitsAtLimit()) {
            write.completeExceptionally(
                    new StorageException(StorageException.Kind.IO, String.valueOf(state.problem())));
        } else if (!write.isDone()) {
            loop.schedule(CHECK_INTERVAL, () -> failIfBroken(write, target));
        }
        return write;
    }

    private CompletableFuture<Void> forward(List<ApplicationMessage> outcomes) {
        String name = targetName();
        if (name == null) {
            if (!reportedUnset) {
                reportedUnset = true;
                log.warn(
                        "Queue {}: {} outcomes stay on disk until outcome_queue is set again",
                        managed.name(),
                        buffer.size());
            }
            return failure("outcome_queue is not set");
        }
        Optional<String> mistake = mistake();
        if (mistake.isPresent()) {
            return failure("outcome_queue " + mistake.get());
        }
        MessageQueue local = localTarget();
        if (local != null) {
            return local.putOutcomes(outcomes);
        }
        if (context.instances().ownerOf(name) != Instances.Owner.ANOTHER) {
            return failure("it does not exist, or is not running");
        }
        return context.instances()
                .putAll(name, outcomes)
                .thenCompose(stored -> stored
                        ? CompletableFuture.completedFuture(null)
                        : failure("its owner does not respond, or cannot store them"));
    }

    /** The current name of the {@code outcome_queue}, also if that queue has been renamed; null if none is set. */
    private @Nullable String targetName() {
        String name = managed.definition().settings().outcomeQueue();
        if (name == null) {
            return null;
        }
        return context.settingsOf(name).map(MessageQueueSettings::name).orElse(name);
    }

    private @Nullable MessageQueue localTarget() {
        String name = targetName();
        if (name != null && context.instances().ownerOf(name) == Instances.Owner.THIS) {
            return context.subscriptions().running(name);
        }
        return null;
    }

    /**
     * Why the {@code outcome_queue} setting is invalid now; empty if it is valid. It is checked again here, because a
     * reload or a rename can combine queues in a way that no earlier validation has seen.
     */
    private Optional<String> mistake() {
        return Optional.ofNullable(OutcomeRules.conflicts(managed.definition().settings(), context::settingsOf)
                .get(OutcomeRules.KEY));
    }

    private void logSkipped(long count, @Nullable String cause) {
        skipped.warn(
                log,
                "Queue {}: skipped the outcomes of {} messages ({}); check the storage",
                managed.name(),
                count,
                cause);
    }

    /** The outcomes that have yet to reach their queue. Thread-safe. */
    long buffered() {
        return targetName() == null ? 0 : buffer.size();
    }

    /** Null unless buffered outcomes keep failing to reach their queue. Thread-safe. */
    @Nullable
    String problem() {
        String cause = buffer.problem();
        if (cause == null || targetName() == null) {
            return null;
        }
        return "outcomes wait on disk for queue " + targetName() + ": " + cause + "; create or check that queue";
    }

    /**
     * Writes the last outcomes, and closes the store and the buffer. This blocks, so it must not be called on the
     * queue's loop.
     */
    void closeWithStore() {
        Waiter waiter = context.network().platform().waiter();
        waiter.awaitAll(List.of(store.flushDepartures()), MessageQueue.ACK_GRACE);
        long before = managed.counters.skippedOutcomes().sum();
        store.close();
        long unwritten = managed.counters.skippedOutcomes().sum() - before;
        if (unwritten > 0) {
            logSkipped(unwritten, "the queue stopped before they were stored");
        }
        buffer.close(waiter);
    }
}
