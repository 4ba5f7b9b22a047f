package dev.mqttdq.fleet;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The sites that this instance monitors. Thread-safe and non-blocking. */
public interface Fleet {

    /** Empty unless {@code fleet.source} is set. */
    Optional<FleetView> view();

    /**
     * Removes a site, and clears its retained messages, which would bring it back.
     *
     * @return false if it is not listed; fails if the broker is unreachable or refuses
     */
    CompletableFuture<Boolean> remove(String site);
}
