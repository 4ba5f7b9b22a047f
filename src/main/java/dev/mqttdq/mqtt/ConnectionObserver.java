package dev.mqttdq.mqtt;

import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;

/**
 * Follows the network connections to one broker, however many users each has. Called on their I/O threads; no method
 * may block. Each connection reports {@link #connecting} first and {@link #closed} last.
 */
public interface ConnectionObserver {

    ConnectionObserver NONE = new ConnectionObserver() {};

    /** The first may have been on a dead link. The second pings ahead of any message, so none was the cause. */
    int UNCONFIRMED_FOR_QOS_1 = 2;

    default void connecting(MqttConnection connection, ConnectionSettings settings) {}

    /**
     * How long the next socket of this attempt has to wait for the hard limit on connects.
     *
     * @param reopening whether the attempt has just ended an earlier socket, to negotiate the version or the client ID
     */
    default Duration untilAllowed(MqttConnection connection, boolean reopening) {
        return Duration.ZERO;
    }

    /** @param clientId differs from that of the settings if the broker has refused that one */
    default void accepted(MqttConnection connection, String clientId) {}

    /** @param sockets how many the attempt has opened to negotiate the version and the client ID; at least 1 */
    default void attemptFailed(MqttConnection connection, RemoteException reason, int sockets) {}

    default void ignoresPings(MqttConnection connection, boolean ignores) {}

    /** How many connections in a row have waited in vain for the confirmation of QoS 0 messages. */
    default int unconfirmedConnections() {
        return 0;
    }

    /** Raises that number, or resets it with 0. */
    default void countUnconfirmed(int connections) {}

    /** Lowers a new connection's limits to those that the broker has enforced before. */
    default Connack limit(MqttConnection connection, Connack announced) {
        return announced;
    }

    /** The broker has closed the connection with "receive maximum exceeded", with so many messages in flight. */
    default void inflightExceeded(MqttConnection connection, int messages, int qos2) {}

    /** An accepted connection has ended. */
    default void lost(MqttConnection connection, Disconnect facts) {}

    /** Whether no message may be sent for the moment. */
    default boolean holdsPublishing() {
        return false;
    }

    /** Whether another of the broker's servers has become current. */
    default boolean isLeaving(ConnectionSettings settings) {
        return false;
    }

    default void closed(MqttConnection connection) {}
}
