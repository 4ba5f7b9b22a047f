package dev.mqttdq.listener.access;

import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The reason for rejecting a connection, with the reason code of MQTT 5.0 section 3.2.2.2 and the return code of MQTT
 * 3.1.1 section 3.2.2.3. If the version has no suitable code, the connection is closed without a CONNACK.
 */
public enum Refusal {
    MALFORMED(0x81, 0),
    PROTOCOL_ERROR(0x82, 0),
    PACKET_TOO_LARGE(0x95, 0),
    /** A client with an unknown version is most likely to understand the oldest response format. */
    UNKNOWN_VERSION(1, 1),
    INVALID_CLIENT_ID(0x85, 2),
    BAD_CREDENTIALS(0x86, 4),
    ANONYMOUS(0x87, 5),
    UNKNOWN_METHOD(0x8c, 5),
    RETAINED_WILL(0x9a, 0),
    /** The wills of other clients already use all the memory that is available for this client's will. */
    NO_MEMORY_FOR_WILL(0x97, 3),
    /** This instance cannot store anything, so the client should try another. */
    DRAINING_OR_IN_STANDBY(0x88, 3),
    SHUTTING_DOWN(0x88, 3),
    /** Too many password checks are pending. */
    BUSY(0x89, 3),
    /** The user is throttled at this address after too many failed attempts. */
    TOO_MANY_FAILURES(0x9f, 3);

    private final int reasonCode;
    private final int returnCode;

    Refusal(int reasonCode, int returnCode) {
        this.reasonCode = reasonCode;
        this.returnCode = returnCode;
    }

    /** Null if the protocol version has no such code. */
    public @Nullable MqttConnectReturnCode code(boolean mqtt5) {
        int code = mqtt5 ? reasonCode : returnCode;
        return code == 0 ? null : MqttConnectReturnCode.valueOf((byte) code);
    }

    /** A human-readable description. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
