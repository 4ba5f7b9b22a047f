package dev.mqttdq.mqtt;

import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;

/**
 * Receives connection events. A {@code SupervisedConnection} calls it on the session's loop, a bare connection on its
 * I/O thread.
 *
 * @param <C> the role in which the connection is used
 */
public interface ConnectionListener<C extends MqttConnection> {

    /** The broker accepted the connection, which is usable until {@link #disconnected}. */
    void connected(C connection, Connack connack);

    /** An attempt failed, or the connection was lost. */
    void disconnected(RemoteException reason);
}
