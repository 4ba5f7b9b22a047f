package dev.mqttdq.mqtt;

import dev.mqttdq.config.settings.ServerAddress;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Optional client behaviour.
 *
 * @param minBytesPerSecond the slowest rate at which buffered outgoing data is assumed to drain
 * @param server one of the broker's servers; null leaves the choice to a {@code SupervisedConnection}
 * @param rotation selects which of the server's IP addresses is tried first; advances with each failed attempt
 * @param marker identifies a persistent session that is to be resumed later; null for none
 * @param observer is set by the {@code Network}
 */
public record ConnectionOptions(
        Set<Feature> features,
        int minBytesPerSecond,
        @Nullable ServerAddress server,
        int rotation,
        @Nullable SessionMarker marker,
        ConnectionObserver observer) {

    /** The default rate is one connection's share of a 64 kbit/s link, with the default pool of four connections. */
    public static final ConnectionOptions DEFAULT =
            new ConnectionOptions(Set.of(), 2_000, null, 0, null, ConnectionObserver.NONE);

    /** All are off by default. */
    public enum Feature {
        /** Use MQTT 3.1.1 if the broker does not support MQTT 5. */
        VERSION_FALLBACK,
        /**
         * The attempt is a connection test, which has no second attempt. So it falls back to MQTT 3.1.1 without
         * waiting, and the version that it negotiates is not recorded.
         */
        TEST,
        /**
         * Send Maximum Packet Size in CONNECT. A broker then silently discards larger messages, whereas another mqtt-dq
         * instance dispatches them to other consumers.
         */
        ANNOUNCE_PACKET_LIMIT,
        TOPIC_ALIASES,
        /** Share one connection with the other publishers that use this client ID and feature. */
        SHARE_CLIENT_ID,
        /** The broker should have a stored session, and gets time to load it before its CONNACK. */
        EXPECTS_SESSION,
        /**
         * Send CONNECT only if the socket stays open for a moment. A port mapping, such as Docker's, accepts and closes
         * sockets while its broker is down. A CONNECT on each of them would use up the limit on connects that protects
         * against bans.
         */
        DELAYED_CONNECT,
        /** Discard any existing session although the new one is persistent; MQTT 5 only. */
        CLEAN_START
    }

    public boolean has(Feature feature) {
        return features.contains(feature);
    }

    public ConnectionOptions with(Feature feature, boolean enabled) {
        Set<Feature> changed = Stream.of(Feature.values())
                .filter(each -> each == feature ? enabled : has(each))
                .collect(Collectors.toUnmodifiableSet());
        return new ConnectionOptions(changed, minBytesPerSecond, server, rotation, marker, observer);
    }

    public ConnectionOptions withMinBytesPerSecond(int rate) {
        return new ConnectionOptions(features, rate, server, rotation, marker, observer);
    }

    public ConnectionOptions withMarker(@Nullable SessionMarker other) {
        return new ConnectionOptions(features, minBytesPerSecond, server, rotation, other, observer);
    }

    public ConnectionOptions withRotation(int position) {
        return new ConnectionOptions(features, minBytesPerSecond, server, position, marker, observer);
    }

    public ConnectionOptions withObserver(ConnectionObserver other) {
        return new ConnectionOptions(features, minBytesPerSecond, server, rotation, marker, other);
    }

    ConnectionOptions withServer(ServerAddress other) {
        return new ConnectionOptions(features, minBytesPerSecond, other, rotation, marker, observer);
    }
}
