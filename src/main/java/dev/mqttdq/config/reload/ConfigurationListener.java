package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Problem;
import java.util.List;

/**
 * Takes part in a reload: it can reject a candidate, reserve resources for it, and report what it could not apply. A
 * bean that only observes changes listens for {@link ConfigurationChangedEvent} instead.
 */
@FunctionalInterface
public interface ConfigurationListener {

    /**
     * Acquires the resources that a valid candidate needs, such as a new port, without disturbing the active ones.
     * Called on the thread of {@link ConfigurationService}, and may block briefly.
     *
     * @return the problems, each of which rejects the candidate
     */
    default List<Problem> reserve(Configuration active, Configuration candidate) {
        return List.of();
    }

    /** Whether a removed or disabled bridge has left a queue of this name, which {@code renamed_from} can take over. */
    default boolean hasOrphan(String name) {
        return false;
    }

    /** Describes the stored messages that the reserved candidate would drop. Called before {@link #release}. */
    default List<String> losses() {
        return List.of();
    }

    /**
     * Frees the resources of {@link #reserve} that {@link #configurationChanged} has not taken over. Follows every
     * reservation on the same thread, whether the candidate was applied, rejected or only previewed.
     */
    default void release() {}

    /**
     * Called on the thread of {@link ConfigurationService} once a new configuration is active. The reload completes
     * after the call returns. Not called if nothing changed.
     */
    void configurationChanged(Configuration before, Configuration after, ConfigurationDiff diff);

    /** The parts of the change that failed and are being retried. Called after {@link #configurationChanged}. */
    default List<Problem> notInEffect(ConfigurationDiff diff) {
        return List.of();
    }
}
