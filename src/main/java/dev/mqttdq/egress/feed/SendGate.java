package dev.mqttdq.egress.feed;

/**
 * Delays publishing on a new connection until the bridges that subscribe at the remote are ready, so that no reply to a
 * published request is missed. Thread-safe.
 */
@FunctionalInterface
public interface SendGate {

    /** Whether every bridge that subscribes at the remote is ready. */
    boolean isOpen();

    /** The remote has just accepted a connection, so subscribers need not wait for their back-off. */
    default void remoteIsReachable() {}
}
