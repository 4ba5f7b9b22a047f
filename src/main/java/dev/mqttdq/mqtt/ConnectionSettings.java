package dev.mqttdq.mqtt;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.BrokerSettings.SourceProtocol;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.mqtt.packet.Will;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one connection to a broker.
 *
 * @param broker the broker's settings, which must have an address
 * @param sessionExpiry how long the broker keeps the session after a disconnect; zero to keep none, and to discard an
 *     earlier session of this client ID (before MQTT 5: clean session)
 * @param receiveMaximum maximum number of unacknowledged incoming messages; 0 if the connection receives none
 * @param maxPacketSize of an incoming message; a larger one is skipped
 * @param will null for none
 */
public record ConnectionSettings(
        BrokerSettings broker,
        ProtocolVersion version,
        String clientId,
        Duration keepalive,
        Duration sessionExpiry,
        int receiveMaximum,
        long maxPacketSize,
        @Nullable Will will,
        ConnectionOptions options) {

    public ConnectionSettings {
        if (broker.address() == null) {
            throw new IllegalStateException("a broker without an address is not connected to");
        }
        // Only MQTT 5 has an authentication method, so there is no fallback to an older version.
        if (broker.access().authMethod() != null) {
            version = ProtocolVersion.V5;
            options = options.with(ConnectionOptions.Feature.VERSION_FALLBACK, false);
        }
    }

    /** Creates the settings of a client that only publishes, with a clean session. */
    public static ConnectionSettings ofPublisher(
            BrokerSettings broker, ProtocolVersion version, String clientId, Duration keepalive) {
        return new ConnectionSettings(
                broker, version, clientId, keepalive, Duration.ZERO, 0, 0, null, ConnectionOptions.DEFAULT);
    }

    /** Creates the settings of a subscribing client from those of the broker. */
    public static ConnectionSettings ofReceiver(BrokerSettings broker, String clientId, Duration sessionExpiry) {
        return new ConnectionSettings(
                        broker,
                        broker.protoVer(),
                        clientId,
                        broker.keepalive(),
                        sessionExpiry,
                        broker.receiveMaximum(),
                        broker.packetLimit(),
                        null,
                        ConnectionOptions.DEFAULT)
                .negotiatingVersion();
    }

    public boolean receiving() {
        return receiveMaximum > 0;
    }

    /**
     * Whether a publisher or subscriber with the other broker settings can use a connection with these settings. A
     * subscriber keeps its connection when only the settings for publishing change.
     */
    public boolean serves(BrokerSettings other) {
        return receiving() ? broker.subscribesLike(other) : broker.equals(other);
    }

    /** Allows the fallback to MQTT 3.1.1 if the broker's {@code proto_ver} is {@code auto}. */
    public ConnectionSettings negotiatingVersion() {
        return with(options.with(
                ConnectionOptions.Feature.VERSION_FALLBACK,
                version == ProtocolVersion.V5 && broker.protocol() == SourceProtocol.AUTO));
    }

    public ConnectionSettings with(ConnectionOptions other) {
        return new ConnectionSettings(
                broker, version, clientId, keepalive, sessionExpiry, receiveMaximum, maxPacketSize, will, other);
    }

    /** The server of this attempt: the primary, unless one was chosen. */
    public ServerAddress server() {
        return Objects.requireNonNullElse(options.server(), broker.broker());
    }

    public ConnectionSettings at(ServerAddress server) {
        return with(options.withServer(server));
    }

    /** The settings of an extra connection that has no will, and does not discard a persistent session. */
    public ConnectionSettings passive() {
        return withWill(null)
                .with(options.withMarker(null)
                        .with(ConnectionOptions.Feature.CLEAN_START, false)
                        .withObserver(ConnectionObserver.NONE));
    }

    /** Returns the client ID for a second, short-lived connection that is open at the same time as this one. */
    public String probeClientId() {
        // MQTT 3.1 allows 23 bytes.
        return version == ProtocolVersion.V3 ? "probe-" + ClientIdHash.of(clientId) : clientId + "-probe";
    }

    /** The server's addresses in the order for this attempt: each attempt at that server starts with the next one. */
    public <T> List<T> rotated(List<T> addresses) {
        List<T> rotated = new ArrayList<>(addresses);
        Collections.rotate(rotated, -options.rotation());
        return rotated;
    }

    public ConnectionSettings withBroker(BrokerSettings other) {
        return new ConnectionSettings(
                other, version, clientId, keepalive, sessionExpiry, receiveMaximum, maxPacketSize, will, options);
    }

    public ConnectionSettings withClientId(String other) {
        return new ConnectionSettings(
                broker, version, other, keepalive, sessionExpiry, receiveMaximum, maxPacketSize, will, options);
    }

    public ConnectionSettings withWill(@Nullable Will other) {
        return new ConnectionSettings(
                broker, version, clientId, keepalive, sessionExpiry, receiveMaximum, maxPacketSize, other, options);
    }

    public ConnectionSettings withSessionExpiry(Duration expiry) {
        return new ConnectionSettings(
                broker, version, clientId, keepalive, expiry, receiveMaximum, maxPacketSize, will, options);
    }
}
