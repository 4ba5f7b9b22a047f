package dev.mqttdq.loop;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One period in which this instance owns a bridge or queue. A lease that is lost never becomes valid again. Thread-safe
 * and non-blocking.
 */
public interface Lease {
    /** The lease of something that no other instance can take over. */
    Lease PERMANENT = new Lease() {
        @Override
        public CompletableFuture<?> confirm() {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public @Nullable String problem() {
            return null;
        }
    };

    /** Completes on proof that no other instance had taken over at the time of the call; fails if the lease is lost. */
    CompletableFuture<?> confirm();

    /** Why another instance may have taken over by now; null if the lease was confirmed recently. */
    @Nullable
    String problem();
}
