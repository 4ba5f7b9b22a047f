package dev.mqttdq.loop;

import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * How a thread that may block waits for work on another. The simulation tests supply an implementation that runs that
 * work instead of blocking.
 */
@FunctionalInterface
public interface Waiter {

    Waiter BLOCKING = (future, limit) -> {
        CountDownLatch done = new CountDownLatch(1);
        future.whenComplete((result, failure) -> done.countDown());
        return done.await(limit.toNanos(), TimeUnit.NANOSECONDS);
    };

    /** Returns whether the future completed, normally or not, within the limit. */
    boolean await(CompletableFuture<?> future, Duration limit) throws InterruptedException;

    /** Waits until all futures have completed, normally or not, or for the limit. An interrupt ends only the wait. */
    default void awaitAll(Collection<? extends CompletableFuture<?>> futures, Duration limit) {
        try {
            await(CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new)), limit);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Waits without a limit until the future has completed, normally or not. */
    default void awaitCompletion(CompletableFuture<?> future) {
        future.handle((result, failure) -> true).join();
    }
}
