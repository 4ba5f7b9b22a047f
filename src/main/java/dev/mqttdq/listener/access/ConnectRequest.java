package dev.mqttdq.listener.access;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.PublishProperties;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttConnectPayload;
import io.netty.handler.codec.mqtt.MqttConnectVariableHeader;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.IntegerProperty;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The content of a client's CONNECT (MQTT 5.0 section 3.1). Do not retain it, because it holds the password. */
public final class ConnectRequest {

    private static final int DEFAULT_RECEIVE_MAXIMUM = 65_535;

    private final MqttConnectVariableHeader header;
    private final MqttConnectPayload payload;

    public ConnectRequest(MqttConnectMessage connect) {
        header = connect.variableHeader();
        payload = connect.payload();
    }

    public boolean mqtt5() {
        return header.version() == MqttVersion.MQTT_5.protocolLevel();
    }

    /** Empty if the client asks for an assigned ID. */
    public String clientId() {
        return payload.clientIdentifier();
    }

    /**
     * Null for an anonymous client. A password without a user name counts as that of an unknown user, and always fails.
     */
    public @Nullable String username() {
        if (header.hasUserName()) {
            return payload.userName();
        }
        return header.hasPassword() ? "" : null;
    }

    public String password() {
        return header.hasPassword() ? new String(payload.passwordInBytes(), StandardCharsets.UTF_8) : "";
    }

    /** Returns the client's limit in bytes. */
    public long maximumPacketSize() {
        return Integer.toUnsignedLong(number(MqttProperties.MAXIMUM_PACKET_SIZE, -1));
    }

    /** Whether the client accepts reason strings, which it states with Request Problem Information. */
    public boolean wantsReasons() {
        return number(MqttProperties.REQUEST_PROBLEM_INFORMATION, 1) != 0;
    }

    private int number(int property, int otherwise) {
        return header.properties().getProperty(property) instanceof IntegerProperty number ? number.value() : otherwise;
    }

    public boolean wantsSession() {
        return !header.isCleanSession();
    }

    /**
     * The session expiry interval. Before MQTT 5 a client cannot set it, and a persistent session requests the maximum.
     */
    public Duration sessionExpiry(Duration most) {
        long asked = 0;
        if (mqtt5()) {
            asked = Integer.toUnsignedLong(number(MqttProperties.SESSION_EXPIRY_INTERVAL, 0));
        } else if (wantsSession()) {
            asked = Long.MAX_VALUE;
        }
        return Duration.ofSeconds(Math.min(asked, most.toSeconds()));
    }

    /** The will message, published if the connection closes without DISCONNECT; null if there is none. */
    public @Nullable InboundPublish will() {
        if (!header.isWillFlag()) {
            return null;
        }
        return new InboundPublish(
                0,
                payload.willTopic(),
                payload.willMessageInBytes(),
                Qos.of(header.willQos()),
                header.isWillRetain(),
                false,
                PublishProperties.decode(payload.willProperties()),
                List.of(),
                null);
    }

    /** The Will Delay Interval, during which the client may reconnect. */
    public Duration willDelay() {
        if (payload.willProperties().getProperty(MqttProperties.WILL_DELAY_INTERVAL) instanceof IntegerProperty delay) {
            return Duration.ofSeconds(Integer.toUnsignedLong(delay.value()));
        }
        return Duration.ZERO;
    }

    /**
     * Validates the request before authentication, and returns the reason to refuse it.
     *
     * @param retains whether the listener accepts retained messages
     */
    public Optional<Refusal> problem(Limits limits, boolean retains) {
        if (maximumPacketSize() == 0 || number(MqttProperties.RECEIVE_MAXIMUM, 1) == 0) {
            return Optional.of(Refusal.PROTOCOL_ERROR);
        }
        // PacketCheck has validated the will of later protocol versions, so only an MQTT 3.1 client can fail here.
        if (header.isWillFlag() && !isWillValid()) {
            return Optional.of(Refusal.MALFORMED);
        }
        // Enhanced authentication (section 4.12) is not supported.
        if (header.properties().getProperty(MqttProperties.AUTHENTICATION_METHOD) != null) {
            return Optional.of(Refusal.UNKNOWN_METHOD);
        }
        // [MQTT-3.2.2-13]: a server that does not support retained messages must refuse a retained will.
        boolean retainedWill = header.isWillFlag() && header.isWillRetain();
        if (retainedWill && !retains && mqtt5()) {
            return Optional.of(Refusal.RETAINED_WILL);
        }
        // [MQTT-3.1.3-8] of MQTT 3.1.1: a persistent session requires a client ID
        boolean anonymousSession = clientId().isEmpty() && !header.isCleanSession() && !mqtt5();
        if (anonymousSession
                || clientId().length() > limits.clientIdLength()
                || clientId().chars().anyMatch(Character::isISOControl)) {
            return Optional.of(Refusal.INVALID_CLIENT_ID);
        }
        return Optional.empty();
    }

    private boolean isWillValid() {
        return header.willQos() <= 2
                && payload.willTopic() != null
                && payload.willTopic().matches("[^#+\\x00]+");
    }

    /** The client's Receive Maximum, or the default of MQTT 5 if it sent none (3.1.2.11.3). */
    public int window() {
        return mqtt5() ? number(MqttProperties.RECEIVE_MAXIMUM, DEFAULT_RECEIVE_MAXIMUM) : DEFAULT_RECEIVE_MAXIMUM;
    }

    /** The requested keep-alive in seconds; 0 disables it. */
    public int keepAlive() {
        return header.keepAliveTimeSeconds();
    }

    /** The keep-alive that the server enforces, in seconds; 0 disables it. */
    public int keepAlive(Limits limits) {
        int longest = (int) limits.keepAlive().toSeconds();
        // Before MQTT 5, a server cannot override the keep-alive.
        return mqtt5() && (keepAlive() == 0 || keepAlive() > longest) ? longest : keepAlive();
    }
}
