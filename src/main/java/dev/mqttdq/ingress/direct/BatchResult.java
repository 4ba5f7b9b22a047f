package dev.mqttdq.ingress.direct;

import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Collects the result of one {@link PublishTarget#store}. Thread-safe. */
public final class BatchResult {

    private final CompletableFuture<BitSet> future = new CompletableFuture<>();
    private final BitSet rejected = new BitSet(0);
    private final AtomicInteger remaining;

    public BatchResult(int messages) {
        remaining = new AtomicInteger(messages);
    }

    public CompletableFuture<BitSet> future() {
        return future;
    }

    /** Call it once for each message. */
    public void complete(int index, boolean accepted) {
        if (!accepted) {
            synchronized (rejected) {
                rejected.set(index);
            }
        }
        if (remaining.decrementAndGet() == 0) {
            future.complete(rejected);
        }
    }

    public void fail(RuntimeException cause) {
        future.completeExceptionally(cause);
    }
}
