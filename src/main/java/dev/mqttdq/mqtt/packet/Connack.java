package dev.mqttdq.mqtt.packet;

import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.Qos;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The limits that a broker announced when it accepted a connection (MQTT 5.0 section 3.2); valid for that connection
 * only.
 *
 * @param receiveMaximum maximum number of unacknowledged QoS 1 and 2 messages
 * @param maximumOpenQos2 the number of open QoS 2 exchanges at which no further QoS 1 or 2 message may be sent; no
 *     broker announces it
 * @param maximumPacketSize largest packet it accepts, in bytes
 * @param maximumQos highest QoS it accepts
 * @param retainAvailable whether it accepts retained messages
 * @param features the negotiated version and optional features
 */
public record Connack(
        boolean sessionPresent,
        int receiveMaximum,
        int maximumOpenQos2,
        long maximumPacketSize,
        Qos maximumQos,
        boolean retainAvailable,
        Features features) {

    /**
     * Optional features; none is announced before MQTT 5.
     *
     * @param sessionExpiry the broker's replacement for the requested session expiry; null if it accepted the request
     */
    public record Features(
            ProtocolVersion version,
            boolean subscriptionIdentifiers,
            boolean sharedSubscriptions,
            @Nullable Duration sessionExpiry) {
        /** The defaults of MQTT 5. */
        public static final Features ALL = new Features(ProtocolVersion.V5, true, true, null);
    }

    /**
     * The limit on open QoS 2 exchanges before MQTT 5, in which a broker cannot announce one. Mosquitto allows 20; it
     * acknowledges further messages and drops them.
     */
    private static final int MAX_OPEN_QOS2_BEFORE_V5 = 20;

    /** The limits of MQTT itself, which apply where a broker announces none. */
    public static final Connack UNLIMITED =
            new Connack(false, 65_535, 268_435_455L + 5, Qos.EXACTLY_ONCE, true, Features.ALL);

    /** Creates the limits of a CONNACK packet. */
    public Connack(
            boolean sessionPresent,
            int receiveMaximum,
            long maximumPacketSize,
            Qos maximumQos,
            boolean retainAvailable,
            Features features) {
        this(
                sessionPresent,
                receiveMaximum,
                features.version() == ProtocolVersion.V5 ? Integer.MAX_VALUE : MAX_OPEN_QOS2_BEFORE_V5,
                maximumPacketSize,
                maximumQos,
                retainAvailable,
                features);
    }

    /** Applies the limits of a cloud provider that does not announce them. */
    public Connack within(Profile.Limits limits) {
        return new Connack(
                sessionPresent,
                Math.min(receiveMaximum, limits.inflight()),
                Math.min(maximumOpenQos2, limits.inflightQos2()),
                maximumPacketSize,
                maximumQos.atMost(limits.qos()),
                retainAvailable && limits.retained(),
                features);
    }

    /** Lowers the limits on the messages in flight. */
    public Connack withInflightAtMost(int messages, int qos2) {
        return new Connack(
                sessionPresent,
                Math.min(receiveMaximum, messages),
                Math.min(maximumOpenQos2, qos2),
                maximumPacketSize,
                maximumQos,
                retainAvailable,
                features);
    }

    public Connack withoutSession() {
        return withSession(false);
    }

    public Connack withSession(boolean present) {
        return new Connack(
                present, receiveMaximum, maximumOpenQos2, maximumPacketSize, maximumQos, retainAvailable, features);
    }

    public Connack withoutQos2() {
        return new Connack(
                sessionPresent,
                receiveMaximum,
                maximumOpenQos2,
                maximumPacketSize,
                maximumQos.atMost(Qos.AT_LEAST_ONCE),
                retainAvailable,
                features);
    }
}
