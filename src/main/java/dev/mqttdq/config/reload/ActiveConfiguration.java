package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.NameChange;
import org.jspecify.annotations.Nullable;

/**
 * The view that bridges and queues have of {@link MqttDqProperties}. The simulation tests have their own
 * implementation. Thread-safe and non-blocking.
 */
public interface ActiveConfiguration {

    Configuration current();

    /** The change of the node name; null if there is none. The operator may answer it at any time. */
    default @Nullable NameChange nameChange() {
        return null;
    }

    /** Whether the node name has changed at this start, so that all stored messages are from the former name. */
    default boolean isNodeNameNew() {
        return false;
    }

    /**
     * Whether all sources have been read and accepted. Until then, nothing may be removed for being disabled in the
     * configuration or absent from it.
     */
    boolean isComplete();

    /** Runs a task on any thread once the configuration is complete and the listeners have applied it. */
    void whenComplete(Runnable task);

    /** Notifies the listener of every later change. */
    void addListener(ConfigurationListener listener);
}
