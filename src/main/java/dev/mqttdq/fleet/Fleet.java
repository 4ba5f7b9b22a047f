package dev.mqttdq.fleet;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The sites that this instance monitors. Thread-safe and non-blocking. */
public interface Fleet {

    /** The current state of all sites; empty unless {@code fleet.source} is set. */
    Optional<FleetView> view();

    /**
     * Removes a site, and clears its retained messages at the broker, which would otherwise add it again.
     *
     * @return false if the site is not listed; fails if the broker is unreachable or refuses
     */
    CompletableFuture<Boolean> remove(String site);
}
