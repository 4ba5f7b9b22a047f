package dev.mqttdq.simulation;

import dev.mqttdq.loop.Lease;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One lease for all bridges and queues of a process, as a slot of the Kafka engine. The process learns of a loss only
 * later.
 */
final class SimulatedOwnership implements Ownership {

    /** For packets in transit, and for a connection attempt whose lease was confirmed just before the loss. */
    private static final Duration GRACE = Duration.ofSeconds(2);
    /** Stopping waits for the source and for messages in flight. */
    private static final Duration STOP_TIME = Duration.ofSeconds(30);

    static final class Term implements Lease {
        private final CompletableFuture<Void> confirmed = new CompletableFuture<>();
        private long lostAt = Long.MAX_VALUE;

        @Override
        public CompletableFuture<?> confirm() {
            return isLost() ? CompletableFuture.failedFuture(refusal()) : confirmed.copy();
        }

        @Override
        public @Nullable String problem() {
            return isLost() ? "another instance has taken over" : null;
        }

        boolean isLost() {
            return lostAt != Long.MAX_VALUE;
        }

        StorageException refusal() {
            return new StorageException(StorageException.Kind.IO, "another instance has taken over");
        }
    }

    private final Scheduler scheduler;
    private final Random random;
    private final List<Runnable> watchers = new ArrayList<>();
    private Term term;
    private boolean assigned;
    private long stoppedBy = Long.MAX_VALUE;

    SimulatedOwnership(Scheduler scheduler, Random random) {
        this.scheduler = scheduler;
        this.random = random;
        assign();
    }

    private void assign() {
        Term next = new Term();
        term = next;
        assigned = true;
        stoppedBy = Long.MAX_VALUE;
        scheduler.after(Duration.ofMillis(random.nextInt(1_000)), () -> next.confirmed.complete(null));
        watchers.forEach(Runnable::run);
    }

    void lose(Duration duration) {
        if (!term.isLost()) {
            term.lostAt = scheduler.nanoTime();
            term.confirmed.completeExceptionally(term.refusal());
            scheduler.after(Duration.ofMillis(random.nextInt(10_000)), () -> {
                assigned = false;
                stoppedBy = scheduler.nanoTime() + STOP_TIME.toNanos();
                watchers.forEach(Runnable::run);
                scheduler.after(duration, this::assign);
            });
        }
    }

    Term term() {
        return term;
    }

    boolean mayConnect() {
        return term.confirmed.isDone() && scheduler.nanoTime() - GRACE.toNanos() < term.lostAt;
    }

    boolean mayPublish() {
        return scheduler.nanoTime() < stoppedBy;
    }

    @Override
    public @Nullable Lease lease(LogId unit) {
        return assigned ? term : null;
    }

    @Override
    public boolean isLocal(LogId unit) {
        return assigned;
    }

    @Override
    public boolean isCoordinator() {
        return assigned;
    }

    @Override
    public void watch(Runnable changed) {
        watchers.add(changed);
    }
}
