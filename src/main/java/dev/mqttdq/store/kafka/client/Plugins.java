package dev.mqttdq.store.kafka.client;

import dev.mqttdq.config.PluginDirectory;
import java.net.URLClassLoader;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;

/**
 * The jars of {@code engine.kafka.plugin_dir}. Kafka, JAAS and the plugins' own libraries find classes through the
 * thread's context class loader, so only the Kafka clients see them. The service's libraries take precedence.
 * Thread-safe.
 */
public final class Plugins {
    private final ClassLoader loader;

    Plugins(@Nullable String directory) {
        ClassLoader ofKafka = Admin.class.getClassLoader();
        // The class loader is never closed, because a plugin may register a security provider, which outlives the
        // engine.
        loader = directory == null
                ? ofKafka
                : new URLClassLoader("kafka-plugins", PluginDirectory.jars(directory), ofKafka);
    }

    /** Runs an action that creates a client, whose threads inherit the class loader. */
    <T> T call(Supplier<T> action) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            return action.get();
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    /**
     * Runs an action that uses a consumer. It needs the class loader too, because a consumer authenticates on its
     * caller's thread.
     */
    public void run(Runnable action) {
        call(() -> {
            action.run();
            return action;
        });
    }
}
