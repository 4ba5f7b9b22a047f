package dev.mqttdq.mqtt;

import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;

/**
 * Follows the network connections to one broker, however many users each has. Called on their I/O threads; no method may block. Each
 * connection reports {@link #connecting} first and {@link #closed} last.
 */
public interface ConnectionObserver {

    ConnectionObserver NONE = new ConnectionObserver() {};

    default void connecting(MqttConnection connection, ConnectionSettings settings) {}

    /** @param clientId differs from that of the settings if the broker has refused that one */
    default void accepted(MqttConnection connection, String clientId) {}

    /** @param sockets how many the attempt has opened to negotiate the version and the client ID; at least 1 */
    default void attemptFailed(MqttConnection connection, RemoteException reason, int sockets) {}

    default void ignoresPings(MqttConnection connection, boolean ignores) {}

    default Qos0Confirmation qos0Confirmation() {
        return Qos0Confirmation.WORKS;
    }

    default void observed(Qos0Confirmation evidence) {}

    /**
     * An accepted connection has ended. Returns the reason to report to its users.
     *
     * @param idle the time since the last packet in either direction
     */
    default RemoteException lost(MqttConnection connection, RemoteException reason, Duration idle) {
        return reason;
    }

    default void closed(MqttConnection connection) {}
}
