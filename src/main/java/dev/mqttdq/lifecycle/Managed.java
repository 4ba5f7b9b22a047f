package dev.mqttdq.lifecycle;

import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.ingress.session.IngressState.Presence;
import dev.mqttdq.lifecycle.DrainReport.Remains;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionQueues;
import dev.mqttdq.store.StorageException;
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
 * A bridge or message queue that is configured, running or not. What it has counted, and whether it is draining, stays when it
 * is started anew. In lines of the log it is called as {@link #toString} says.
 *
 * <p>Belongs to the thread of its {@link LifecycleManager}, but for {@link #stop}, which needs only to be alone, and all that
 * tells of it.
 *
 * @param <S> its messages on disk, open
 * @param <R> what it is while it runs
 */
public abstract class Managed<S, R extends Running> {

    private static final Logger log = LoggerFactory.getLogger(Managed.class);

    private volatile @Nullable CompletableFuture<S> opening;
    private volatile @Nullable R running;
    private volatile @Nullable String problem;
    private volatile boolean draining;
    /** Null while this instance is not the owner. */
    private volatile @Nullable Lease lease = Lease.PERMANENT;

    private boolean retired;

    public abstract String name();

    /** Where its messages lie. */
    public abstract LogId directory();

    /** Whether it is to run. */
    protected abstract boolean isWanted();

    /** The client id of its session at the local broker; empty where the broker is to forget that. */
    protected abstract Optional<String> clientId();

    /**
     * Begins to open its messages, or opens them.
     *
     * @throws StorageException where that cannot be now; it is tried again then, as where the result fails with one
     */
    protected abstract CompletableFuture<S> open();

    /** Makes it, not started yet; what is open belongs to it then. */
    protected abstract R run(S open);

    /** Closes what {@link #open} has opened and nobody has taken over. */
    protected abstract void close(S open);

    /** Does what is to be done where it is not to run; false where it is too early for that. */
    protected boolean retire() {
        return true;
    }

    /** Messages without an end, as far as is known while it does not run. */
    protected abstract long counted();

    /** It while it runs; null else. */
    protected final @Nullable R running() {
        return running;
    }

    /** Whether its messages are being opened, which takes minutes where they are many. */
    public final boolean isOpening() {
        return opening != null;
    }

    /** Why it is not as it is to be; null where it is, or nobody has tried yet. */
    public final @Nullable String problem() {
        return problem;
    }

    /** Whether {@link #retire} is done. */
    protected final boolean isRetired() {
        return retired;
    }

    /** It is to be something else from now on: the problems of before are over. */
    protected final void renew() {
        problem = null;
        retired = false;
    }

    /** Whether another instance owns it. Unlike an unwanted one, it keeps its messages and its broker session. */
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

    /** It must be stopped. */
    final void assign(@Nullable Lease next) {
        lease = next;
        renew();
    }

    /** Whether its lease was confirmed recently. */
    protected final boolean isOwned() {
        Lease held = lease;
        return held != null && held.problem() == null;
    }

    protected abstract UnitState state();

    /** Pauses or resumes delivery, also across rebuilds. */
    public final void pause(boolean paused) {
        state().pause(paused);
        applyPause();
    }

    /** A shared flag also changes through other instances, and through a write that timed out but was committed. */
    final void applyPause() {
        R present = running;
        if (present != null) {
            present.pause(state().isPaused());
        }
    }

    /** Takes over the counters of its latest owner, while it is stopped. */
    protected void restoreCounters() {
        state().restoreCounters();
    }

    /** Whether it shares a connection or a rate limit with others, so that they must all run on one instance. */
    protected boolean needsPinning() {
        return false;
    }

    /** Lets messages in flight finish before a handover. */
    protected void quiesce() {}

    final boolean isStarted() {
        return running != null || opening != null;
    }

    final boolean mustStop() {
        return !isWanted() && isStarted();
    }

    /** Whether it is as it is to be, or about to. */
    final boolean isSettled() {
        if (runsElsewhere()) {
            return true;
        }
        return isWanted() ? running != null || opening != null : running == null && retired;
    }

    /** Begins to open its messages, or retires it. */
    final CompletableFuture<?> begin() {
        if (isWanted()) {
            CompletableFuture<S> begun = open();
            opening = begun;
            return begun;
        }
        retired = retire();
        if (retired) {
            problem = null;
        }
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Starts it where its messages are open now; false where they are not being opened, or not open yet.
     *
     * @throws StorageException where they could not be opened
     */
    final boolean startIfOpen() {
        CompletableFuture<S> opened = opening;
        if (opened == null || !opened.isDone()) {
            return false;
        }
        opening = null;
        S open = PartitionQueues.await(opened);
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
        renew();
        return true;
    }

    /** It is not as it is to be, for this reason; false where that was known. */
    final boolean failed(String why) {
        boolean news = !why.equals(problem);
        problem = why;
        return news;
    }

    /** Ends it, also while its messages are being opened; they stay on disk. */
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
                // A slot is released as soon as its last log closes, which may be too early for the second call.
                saveCounters();
                boolean owned = isOwned();
                ended.stop();
                if (owned) {
                    state().saveCounters();
                }
                log.debug("{}: stopped", this);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Takes no more messages than the local broker holds for it, also when it is started anew. */
    final void drain() {
        draining = true;
        R present = running;
        if (present != null) {
            present.leave();
        }
    }

    /** Is not drained any more when it is started anew. */
    protected void stay() {
        draining = false;
    }

    /** Whether it is drained or being drained. */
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

    final Remains remains() {
        R present = running;
        if (present == null) {
            String why = problem == null || isOpening() ? "it is starting" : "it cannot start: " + problem;
            return new Remains(name(), directory(), counted(), false, why);
        }
        IngressState session = present.session();
        boolean sessionEnded = session.presence() == Presence.LEFT;
        long remaining = present.remaining();
        String reason = Stream.of(
                        sessionEnded ? null : session.whyNotLeft(), remaining == 0 ? null : present.whyRemaining())
                .filter(Objects::nonNull)
                .collect(Collectors.joining("; "));
        return new Remains(name(), directory(), remaining, sessionEnded, reason.isEmpty() ? null : reason);
    }

    final void saveCounters() {
        if (isOwned()) {
            state().saveCounters();
        }
    }
}
