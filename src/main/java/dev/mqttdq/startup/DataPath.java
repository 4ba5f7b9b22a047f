package dev.mqttdq.startup;

/**
 * Marks a bean that storing messages requires. These beans are created before the web server, security and Actuator.
 * Those with a lifecycle then start at once, in the order of their {@link Phases}.
 *
 * <p>The declared type of the bean must implement this interface.
 */
public interface DataPath {

    /** Waits briefly for an asynchronous start, because no flow can be registered while Spring creates other beans. */
    default void awaitStarted() {}
}
