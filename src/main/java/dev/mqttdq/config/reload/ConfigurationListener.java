package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Problem;
import java.util.List;

/** Applies a new configuration. */
@FunctionalInterface
public interface ConfigurationListener {

    /**
     * Called on the thread of {@link ConfigurationService} once a new configuration is active. The reload completes after the call
     * returns. Not called if nothing changed.
     */
    void configurationChanged(Configuration before, Configuration after, ConfigurationDiff diff);

    /** The parts of the change that failed and are being retried. Called after {@link #configurationChanged}. */
    default List<Problem> notInEffect(ConfigurationDiff diff) {
        return List.of();
    }
}
