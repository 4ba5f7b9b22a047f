package dev.mqttdq.startup;

/**
 * Marks a bean that is needed to receive and store messages. These beans are created before the web server, security
 * and Actuator. Those with a lifecycle then start at once, in the order of their {@link Phases}.
 *
 * <p>The declared type of the bean must implement this interface.
 */
public interface DataPath {

    /**
     * Waits briefly until this bean's asynchronous start has finished. Spring creates the remaining beans only
     * afterwards, because no integration flow can be registered while it does so.
     */
    default void awaitStarted() {}
}
