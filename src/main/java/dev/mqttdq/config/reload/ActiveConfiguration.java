package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;

/** The configuration as bridges and queues see it, whatever its sources. Thread-safe and non-blocking. */
public interface ActiveConfiguration {

    Configuration current();

    /** Whether all sources have been read. Until then, nothing may be removed for being absent from the configuration. */
    boolean isComplete();

    /** Runs a task on any thread once the configuration is complete and the listeners have applied it. */
    void whenComplete(Runnable task);

    /** Notifies the listener of every later change. */
    void addListener(ConfigurationListener listener);
}
