package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Problem;
import java.util.List;

/** Puts a new configuration into effect. */
@FunctionalInterface
public interface ConfigurationListener {

    /**
     * A new configuration is in force. Called on the one thread of {@link ConfigurationService}, never twice at a time; the
     * reload that caused it ends when the call returns. Not called where nothing differs.
     */
    void configurationChanged(Configuration before, Configuration after, ConfigurationDiff diff);

    /** What of the change could not be done yet, and is tried again; asked after {@link #configurationChanged}. */
    default List<Problem> notInEffect(ConfigurationDiff diff) {
        return List.of();
    }
}
