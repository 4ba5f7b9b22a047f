package dev.mqttdq.config;

import java.util.List;

/** A bean with warnings that arise while the service runs. The status shows them with those of the configuration. */
public interface RuntimeWarnings {

    /** The current warnings. This method must be thread-safe and must not block. */
    List<String> warnings();

    /** Whether one of the warnings changes the overall status from {@code ok} to {@code degraded}. */
    default boolean degradesStatus() {
        return false;
    }

    /** The parts of an accepted configuration that have no effect, each with its cause. Non-blocking. */
    default List<String> unappliedSettings() {
        return List.of();
    }
}
