package dev.mqttdq.mqtt;

/**
 * Receives connection events. A {@link SupervisedSession} calls it on the session's loop, a bare connection on its I/O thread.
 *
 * @param <C> the role in which the connection is used
 */
public interface SessionListener<C extends MqttConnection> {

    /** The broker accepted the connection, which is usable until {@link #disconnected}. */
    void connected(C connection, Connack connack);

    /** An attempt failed, or the connection was lost. */
    void disconnected(RemoteException reason);
}
