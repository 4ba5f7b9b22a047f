package dev.mqttdq.mqtt;

import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;

/**
 * Observes the network connections to one broker, including those that several publishers and subscribers share. The
 * methods are called on the connections' I/O threads, and must not block. Each connection reports {@link #connecting}
 * first and {@link #closed} last.
 */
public interface ConnectionObserver {

    ConnectionObserver NONE = new ConnectionObserver() {};

    /**
     * After this many connections in a row without a confirmation, QoS 0 messages are published with QoS 1. One is not
     * enough, because its link may have been dead. The second connection pings before it sends any message, so no
     * message can be the cause.
     */
    int UNCONFIRMED_FOR_QOS_1 = 2;

    default void connecting(MqttConnection connection, ConnectionSettings settings) {}

    /**
     * Returns how long the next socket of this attempt has to wait, so that the limit on connects per minute holds.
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

    /**
     * Returns how many connections in a row have ended without any response that confirms their QoS 0 messages. A
     * response to a later packet, such as a ping, proves that the broker has read them.
     */
    default int unconfirmedConnections() {
        return 0;
    }

    /** Raises {@link #unconfirmedConnections} to this number, or resets it if the number is 0. */
    default void countUnconfirmed(int connections) {}

    /** Lowers a new connection's limits to those that the broker has enforced before. */
    default Connack limit(MqttConnection connection, Connack announced) {
        return announced;
    }

    /**
     * The broker has closed the connection with "receive maximum exceeded". The arguments count the unacknowledged
     * messages at that moment, and those of them with QoS 2.
     */
    default void inflightExceeded(MqttConnection connection, int messages, int qos2) {}

    /** An accepted connection has ended. */
    default void lost(MqttConnection connection, Disconnect facts) {}

    /** Whether no message may be sent for the moment. */
    default boolean holdsPublishing() {
        return false;
    }

    /**
     * Whether a failover has made another of the broker's servers the current one, so that this connection must move.
     */
    default boolean isLeaving(ConnectionSettings settings) {
        return false;
    }

    default void closed(MqttConnection connection) {}
}
