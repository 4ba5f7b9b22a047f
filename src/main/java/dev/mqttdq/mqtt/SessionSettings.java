package dev.mqttdq.mqtt;

import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.config.ProtocolVersion;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How to connect.
 *
 * @param broker one with an address
 * @param sessionExpiry how long the broker keeps the session after the connection ended; zero: it keeps none, and forgets what it
 *     held for this client id (before MQTT 5: clean session)
 * @param receiveMaximum most unacknowledged messages towards us; 0: none come in on this connection
 * @param maxPacketSize of a message that comes in; a longer one is passed over
 * @param will null for none
 */
public record SessionSettings(
        BrokerSettings broker,
        ProtocolVersion version,
        String clientId,
        Duration keepalive,
        Duration sessionExpiry,
        int receiveMaximum,
        long maxPacketSize,
        @Nullable Will will) {

    public SessionSettings {
        if (broker.address() == null) {
            throw new IllegalStateException("a broker without an address is not connected to");
        }
    }

    /** Of a client that only publishes, and for which the broker keeps nothing. */
    public static SessionSettings ofPublisher(
            BrokerSettings broker, ProtocolVersion version, String clientId, Duration keepalive) {
        return new SessionSettings(broker, version, clientId, keepalive, Duration.ZERO, 0, 0, null);
    }

    /** Of one that messages come in for, as is configured for that broker. */
    public static SessionSettings ofReceiver(BrokerSettings broker, String clientId, Duration sessionExpiry) {
        return new SessionSettings(
                broker,
                broker.protoVer(),
                clientId,
                broker.keepalive(),
                sessionExpiry,
                broker.receiveMaximum(),
                broker.packetLimit(),
                null);
    }

    boolean receiving() {
        return receiveMaximum > 0;
    }
}
