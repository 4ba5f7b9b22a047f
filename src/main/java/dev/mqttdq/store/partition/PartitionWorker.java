package dev.mqttdq.store.partition;

import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import dev.mqttdq.store.engine.PartitionLog;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The single writer of a partition. In each round it serves readers, appends the waiting messages as one batch,
 * enforces the limits, writes a checkpoint of the settled (delivered or dropped) messages, and reclaims space. Readers
 * are served while a write is in flight. Each step retries with its own back-off, so that a full disk can still be
 * drained.
 *
 * <p>{@link PartitionState} lists its states. Owned by the partition's thread. Any thread may call {@link #snapshot}
 * and {@link #opened}.
 */
final class PartitionWorker {

    private static final long IDLE = Duration.ofHours(1).toNanos();

    private final PartitionContext context;
    private final Inbox inbox;
    private final CompletableFuture<Void> opened = new CompletableFuture<>();
    private final PendingAppends appends;
    private final PendingReads reads;
    private final RetriedStep opening;
    private final RetriedStep storing;
    private final RetriedStep limiting;
    private final RetriedStep reading;
    private final RetriedStep checkpointing;
    private final RetriedStep compacting;

    /** If several steps are failing, the snapshot reports the first. */
    private final List<RetriedStep> steps;

    private PartitionState state = PartitionState.OPENING;
    private PartitionSettings settings;
    private @Nullable LogWriter store;
    private boolean checkpointDue;
    private long checkpointAt;
    private volatile PartitionSnapshot snapshot = PartitionSnapshot.empty(null, false);

    PartitionWorker(PartitionContext context, Inbox inbox, PartitionSettings settings) {
        this.context = context;
        this.inbox = inbox;
        this.settings = settings;
        appends = new PendingAppends(context, this::updateSnapshot);
        reads = new PendingReads(context);
        opening = new RetriedStep(context);
        storing = new RetriedStep(context);
        limiting = new RetriedStep(context);
        reading = new RetriedStep(context);
        checkpointing = new RetriedStep(context);
        compacting = new RetriedStep(context);
        steps = List.of(opening, storing, limiting, reading, checkpointing, compacting);
    }

    /** Completes after the first attempt to open the log. Fails only if the log has another writer. */
    CompletableFuture<Void> opened() {
        return opened;
    }

    /** Returns the state as of the last completed step. */
    PartitionSnapshot snapshot() {
        return snapshot;
    }

    PendingAppends appends() {
        return appends;
    }

    PendingReads reads() {
        return reads;
    }

    /**
     * Runs the request if the log is open. Otherwise it is ignored: nothing has been dispatched, so nothing can be
     * settled or released.
     */
    void ifOpen(Consumer<PartitionContent> request) {
        if (store != null) {
            request.accept(store.content());
        }
    }

    /** @throws StorageException if the store is not open */
    PartitionContent content() {
        if (store == null) {
            throw new StorageException(Kind.IO, String.valueOf(snapshot.problem()));
        }
        return store.content();
    }

    void reconfigure(PartitionSettings next) {
        settings = next;
        if (store != null) {
            store.reconfigure(next);
        }
    }

    /** See {@link PartitionLog#suspend}. */
    void suspend(boolean idle) {
        if (store != null) {
            store.log().suspend(idle);
        }
    }

    /** Runs one round. */
    void work() {
        if (store == null && !opened.isCompletedExceptionally()) {
            opening.attempt(this::open);
            updateSnapshot();
            opened.complete(null);
        }
        LogWriter open = store;
        if (open != null) {
            serveReads(open.content());
            if (canAppend()) {
                storing.start(() -> appends.writeBatch(open));
            }
            limiting.attempt(() -> context.withHeapPermit(() -> {
                open.content().indexes().build();
                open.enforceLimits();
            }));
            serveReads(open.content());
            checkpointIfDue(open);
            reclaimIfDue(open);
        }
        updateSnapshot();
    }

    private boolean canAppend() {
        return !appends.isEmpty() && !isFull();
    }

    /**
     * Whether appends must wait at a size limit. They need no timer for a retry, because any settlement starts a new
     * round.
     */
    private boolean isFull() {
        return store != null && !appends.hasAdmitted() && (store.roomBytes() == 0 || store.roomMessages() == 0);
    }

    private void open() {
        try {
            Supplier<PartitionLog> opener = () -> context.logs().open(context.log(), settings, inbox::complete);
            PartitionLog log = context.logs().isRemote() ? opener.get() : context.callWithHeapPermit(opener);
            store = context.callWithHeapPermit(() -> LogWriter.open(context, log, settings));
            // A partition that is closing opens its log only to store the remaining appends.
            if (state != PartitionState.CLOSING) {
                state = state.transitionTo(PartitionState.OPEN);
            }
        } catch (StorageException e) {
            if (e.kind() == Kind.NEWER) {
                throw new StorageException(Kind.NEWER, "cannot open " + context.log() + ": " + e.getMessage(), e);
            }
            if (e.kind() != Kind.LOCKED || !opened.completeExceptionally(e)) {
                throw e;
            }
            // The caller has received the failure instead of a queue, so it cannot close the partition.
            inbox.close(this::beginClosing);
        }
    }

    private void serveReads(PartitionContent content) {
        reading.attempt(() -> context.withHeapPermit(() -> {
            reads.serve(content);
            content.updateOldestArrival();
        }));
    }

    private void checkpointIfDue(LogWriter open) {
        scheduleCheckpoint(open.checkpointDelayNanos());
        if (nanosUntilCheckpoint() <= 0) {
            checkpointing.start(() -> open.checkpoint().thenRun(() -> {
                checkpointDue = false;
                // Schedule the next checkpoint now. The log may have left its fsync to that one, and an idle partition
                // has no further round that would schedule it.
                if (open.log().hasGrown() && !open.log().isCheckpointUrgent()) {
                    scheduleCheckpoint(open.checkpointDelayNanos());
                }
            }));
        }
    }

    private void scheduleCheckpoint(long delayNanos) {
        if (delayNanos < nanosUntilCheckpoint()) {
            checkpointAt = context.nanoTime().getAsLong() + delayNanos;
            checkpointDue = true;
        }
    }

    private long nanosUntilCheckpoint() {
        return checkpointDue ? checkpointAt - context.nanoTime().getAsLong() : IDLE;
    }

    private void reclaimIfDue(LogWriter open) {
        if (open.log().isReclaimDue()) {
            compacting.attempt(() -> context.withHeapPermit(() -> open.log().reclaim(open.content()::read)));
        } else {
            // Settlements can make a failed compaction unnecessary. It is then never retried, so its failure is cleared
            // here.
            compacting.reset();
        }
    }

    private void updateSnapshot() {
        String problem = null;
        for (RetriedStep step : steps) {
            if (problem == null && step.failure() != null) {
                problem = step.failure().getMessage();
            }
        }
        if (problem == null && isFull()) {
            problem = PartitionSettings.FULL;
        }
        snapshot = store == null ? PartitionSnapshot.empty(problem, true) : store.snapshot(problem);
    }

    /** The time until the next round has work, unless a request arrives. */
    long waitNanos() {
        if (store == null) {
            return opening.waitNanos(0);
        }
        long wait = Math.min(IDLE, isFull() ? IDLE : storing.waitNanos(appends.isEmpty() ? IDLE : 0));
        wait = Math.min(wait, limiting.waitNanos(store.limitsWaitNanos()));
        wait = Math.min(
                wait, reading.waitNanos(reads.hasPoll() ? store.content().nextDueNanos() : IDLE));
        wait = Math.min(wait, checkpointing.waitNanos(nanosUntilCheckpoint()));
        return Math.min(wait, compacting.waitNanos(store.log().isReclaimDue() ? 0 : IDLE));
    }

    /** The final writes get one attempt, without waiting for a back-off. */
    void beginClosing() {
        state = state.transitionTo(PartitionState.CLOSING);
        storing.reset();
        checkpointing.reset();
    }

    /**
     * Writes the remaining appends and settlements of a closing partition, up to the first failure. Closes the log once
     * no write is in flight, and only then returns true.
     */
    boolean finishClosing() {
        if (state != PartitionState.CLOSING) {
            return false;
        }
        LogWriter open = store;
        if (open != null) {
            while (canAppend() && storing.failure() == null && !storing.isInFlight()) {
                storing.start(() -> appends.writeBatch(open));
            }

            open.content().settlements().close();
            if (open.needsCheckpoint() && checkpointing.failure() == null) {
                checkpointing.start(open::checkpoint);
            }
            if (storing.isInFlight() || checkpointing.isInFlight()) {
                return false;
            }
            open.content().indexes().close();
            new RetriedStep(context).attempt(open::close);
        }
        appends.failAll();
        state = state.transitionTo(PartitionState.CLOSED);
        return true;
    }
}
