package dev.mqttdq.config;

import java.util.List;

/** A bean with warnings that arise while the service runs. The status shows them with those of the configuration. */
public interface RuntimeWarnings {

    /** Thread-safe and non-blocking. */
    List<String> warnings();

    /** Whether one of the warnings prevents the status ok. */
    default boolean degradesStatus() {
        return false;
    }

    /** The parts of an accepted configuration that have no effect, each with its cause. Non-blocking. */
    default List<String> unappliedSettings() {
        return List.of();
    }
}
