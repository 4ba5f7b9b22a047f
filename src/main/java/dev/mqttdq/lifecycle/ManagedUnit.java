package dev.mqttdq.lifecycle;

import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.ingress.session.IngressState.Presence;
import dev.mqttdq.lifecycle.DrainReport.Progress;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoreFutures;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A configured bridge or message queue, running or not. Its counters and drain state survive rebuilds. Log lines name
 * it by {@link #toString}.
 *
 * <p>A <i>wanted</i> unit, which is one that should run, goes from stopped through opening to running. An unwanted one
 * is stopped and then retired, which cleans up after it. A unit without a lease stays stopped, because another instance
 * runs it.
 *
 * <p>Confined to the thread of its {@link LifecycleManager}. Any thread may read its state, and {@link #stop} only
 * needs exclusive access.
 *
 * @param <S> its open storage
 * @param <R> the object that represents the unit while it runs
 */
public abstract class ManagedUnit<S, R extends RunningUnit> {

    private static final Logger log = LoggerFactory.getLogger(ManagedUnit.class);

    private volatile @Nullable CompletableFuture<S> opening;
    private volatile @Nullable R running;
    private volatile @Nullable String problem;
    private volatile boolean draining;
    /** The right to run the unit; null while this instance is not the owner. */
    private volatile @Nullable Lease lease = Lease.PERMANENT;

    private boolean retired;

    /** Whether its counters are those of a run at this instance, and so newer than the stored ones. */
    private boolean ranHereLast;

    public abstract String name();

    public abstract LogId directory();

    /** Whether the unit should run. */
    protected abstract boolean isWanted();

    /** The client ID of its broker session; empty if that session is to be ended. */
    protected abstract Optional<String> clientId();

    /** Begins to open its storage. A {@link StorageException}, thrown or as the result, causes a retry. */
    protected abstract CompletableFuture<S> open();

    /** Creates the running form of the unit, without starting it. It takes ownership of the storage. */
    protected abstract R run(S open);

    /** Closes storage that {@link #run} has not taken over. */
    protected abstract void close(S open);

    /** Cleans up after a unit that should not run; returns false if that has to wait. */
    protected boolean retire() {
        return true;
    }

    /** The last known backlog, which is reported while the unit is not running. */
    protected abstract long counted();

    /** The running form; null unless the unit is running. */
    protected final @Nullable R running() {
        return running;
    }

    /** Whether its storage is opening, which takes minutes for a large backlog. */
    public final boolean isOpening() {
        return opening != null;
    }

    /** Why the unit has not reached its desired state; null if it has, or before the first attempt. */
    public final @Nullable String problem() {
        return problem;
    }

    /** Why the unit is not running, for a status or an error response; null if no reason is known. */
    protected @Nullable String whyNotRunning() {
        return problem;
    }

    /** Whether {@link #retire} is done. */
    protected final boolean isRetired() {
        return retired;
    }

    /**
     * Clears the problem and the retired flag. Call it when the unit's state or desired state has changed, so that they
     * no longer apply.
     */
    protected final void renew() {
        problem = null;
        retired = false;
    }

    /**
     * Whether this instance has no lease for the unit, so that it is left to another instance. Unlike an unwanted unit,
     * it keeps its messages and its broker session.
     */
    public final boolean runsElsewhere() {
        return lease == null;
    }

    /** The lease under which it runs. */
    public final Lease lease() {
        return Objects.requireNonNull(lease);
    }

    final boolean holds(@Nullable Lease current) {
        return Objects.equals(lease, current);
    }

    /** Replaces the lease. The unit must be stopped first. */
    final void assign(@Nullable Lease next) {
        lease = next;
        renew();
    }

    /** Whether its lease was confirmed recently. */
    protected final boolean isOwned() {
        Lease held = lease;
        return held != null && held.problem() == null;
    }

    protected abstract StoredPause storedPause();

    protected abstract StoredCounters storedCounters();

    /** Pauses delivery, or resumes it if the argument is null; see {@link StoredPause#set}. */
    public final void pause(@Nullable Pause pause) {
        try {
            storedPause().set(pause);
        } finally {
            applyPause();
        }
    }

    /**
     * Applies the stored pause flag. With shared storage, other instances can change it, and so can a write that timed
     * out but was committed.
     */
    final void applyPause() {
        R present = running;
        if (present != null) {
            present.pause(storedPause().get() != null);
        }
    }

    /** Loads the counters that the unit's latest owner has saved. The unit must be stopped. */
    protected void restoreCounters() {
        ranHereLast = false;
        storedCounters().restore();
    }

    final boolean ranHereLast() {
        return ranHereLast;
    }

    /**
     * Remembers the unit's statistics before it loses its lease, so that they can be reported until
     * {@link #restoreCounters}.
     */
    protected void keepFigures() {}

    /**
     * Whether the unit shares a connection or a rate limit with other units, so that they must all run on one instance.
     */
    protected boolean needsPinning() {
        return false;
    }

    /** Lets messages in flight finish before a handover. */
    protected void quiesce() {}

    protected final boolean isStarted() {
        return running != null || opening != null;
    }

    final boolean mustStop() {
        return !isWanted() && isStarted();
    }

    /** Whether it is in its desired state, or opening. */
    final boolean isReconciled() {
        if (runsElsewhere()) {
            return true;
        }
        return isWanted() ? running != null || opening != null : running == null && retired;
    }

    /** Begins to open the storage of a wanted unit, or retires an unwanted one. */
    final CompletableFuture<?> begin() {
        if (isWanted()) {
            // A unit whose pause cannot be read does not start, so that it sends nothing by mistake.
            storedPause().load();
            CompletableFuture<S> storage = open();
            opening = storage;
            return storage;
        }
        retired = retire();
        if (retired) {
            problem = null;
        }
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Starts it if its storage has finished opening, and returns whether it did.
     *
     * @throws StorageException if opening failed
     */
    final boolean startIfOpen() {
        CompletableFuture<S> opened = opening;
        if (opened == null || !opened.isDone()) {
            return false;
        }
        opening = null;
        S open = StoreFutures.await(opened);
        R started;
        try {
            started = run(open);
        } catch (RuntimeException e) {
            close(open);
            throw e;
        }
        if (draining) {
            started.leave();
        }
        started.start();
        running = started;
        ranHereLast = true;
        renew();
        return true;
    }

    /** Records a problem, and returns whether it is new. */
    final boolean failed(String why) {
        boolean isNew = !why.equals(problem);
        problem = why;
        return isNew;
    }

    /** Stops it, waiting for storage that is still opening. Its messages stay on disk. */
    final void stop(Waiter waiter) {
        CompletableFuture<S> opened = opening;
        opening = null;
        if (opened != null) {
            waiter.awaitCompletion(opened);
            try {
                close(opened.join());
            } catch (CompletionException e) {
                log.debug("{}: could not be opened and need not be closed", this, e);
            }
        }
        R ended = running;
        running = null;
        if (ended != null) {
            try {
                // Save the counters before the stop as well as after it. With Kafka, the lease is released as soon as
                // the last log closes, so the second save may come too late.
                saveCounters();
                boolean owned = isOwned();
                ended.stop();
                if (owned) {
                    storedCounters().save();
                }
                log.debug("{}: stopped", this);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Unsubscribes the unit, so that it stores only the messages that its broker session already holds. The drain
     * continues if the unit is rebuilt.
     */
    final void drain() {
        draining = true;
        R present = running;
        if (present != null) {
            present.leave();
        }
    }

    /** Cancels the drain, so that the unit subscribes again at its next start. */
    protected void stay() {
        draining = false;
    }

    /** Whether it is draining or drained. */
    final boolean isDraining() {
        return draining;
    }

    final boolean hasTriedToSubscribe() {
        R present = running;
        if (present == null) {
            return problem != null;
        }
        IngressState session = present.session();
        return draining || session.subscribed() || session.problem() != null;
    }

    final Progress remains() {
        R present = running;
        if (present == null) {
            String why = problem == null || isOpening() ? "it is starting" : "it cannot start: " + problem;
            return new Progress(name(), directory(), counted(), false, why);
        }
        IngressState session = present.session();
        boolean sessionEnded = session.presence() == Presence.LEFT;
        long remaining = present.remaining();
        String reason = Stream.of(
                        sessionEnded ? null : session.whyNotLeft(), remaining == 0 ? null : present.whyRemaining())
                .filter(Objects::nonNull)
                .collect(Collectors.joining("; "));
        return new Progress(name(), directory(), remaining, sessionEnded, reason.isEmpty() ? null : reason);
    }

    final void saveCounters() {
        if (isOwned()) {
            storedCounters().save();
        }
    }
}
