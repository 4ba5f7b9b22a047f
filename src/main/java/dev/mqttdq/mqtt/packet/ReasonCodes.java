package dev.mqttdq.mqtt.packet;

import java.util.Map;
import java.util.Set;

/**
 * Classifies and describes the reason codes of MQTT 5.0 (section 2.4) and the return codes of MQTT 3.1.1 (section
 * 3.2.2.3).
 */
public final class ReasonCodes {

    public static final int NO_MATCHING_SUBSCRIBERS = 0x10;
    public static final int FIRST_ERROR = 0x80;
    public static final int IMPLEMENTATION_SPECIFIC_ERROR = 0x83;
    static final int BANNED = 0x8a;
    public static final int SESSION_TAKEN_OVER = 0x8e;
    public static final int PACKET_ID_IN_USE = 0x91;
    public static final int PACKET_ID_NOT_FOUND = 0x92;
    public static final int RECEIVE_MAXIMUM_EXCEEDED = 0x93;
    public static final int PACKET_TOO_LARGE = 0x95;
    static final int RETAIN_NOT_SUPPORTED = 0x9a;
    static final int QOS_NOT_SUPPORTED = 0x9b;
    static final int USE_ANOTHER_SERVER = 0x9c;
    static final int SERVER_MOVED = 0x9d;

    private static final Map<Integer, String> V5 = Map.ofEntries(
            Map.entry(0x80, "unspecified error"),
            Map.entry(0x81, "malformed packet"),
            Map.entry(0x82, "protocol error"),
            Map.entry(0x83, "implementation specific error"),
            Map.entry(0x84, "unsupported protocol version"),
            Map.entry(0x85, "client identifier not valid"),
            Map.entry(0x86, "bad user name or password"),
            Map.entry(0x87, "not authorized"),
            Map.entry(0x88, "server unavailable"),
            Map.entry(0x89, "server busy"),
            Map.entry(0x8a, "banned"),
            Map.entry(0x8b, "server shutting down"),
            Map.entry(0x8c, "bad authentication method"),
            Map.entry(0x8d, "keep alive timeout"),
            Map.entry(0x8e, "session taken over by another client with the same client identifier"),
            Map.entry(0x8f, "topic filter invalid"),
            Map.entry(0x90, "topic name invalid"),
            Map.entry(0x91, "packet identifier in use"),
            Map.entry(0x92, "packet identifier not found"),
            Map.entry(0x93, "receive maximum exceeded"),
            Map.entry(0x94, "topic alias invalid"),
            Map.entry(0x95, "packet too large"),
            Map.entry(0x96, "message rate too high"),
            Map.entry(0x97, "quota exceeded"),
            Map.entry(0x98, "administrative action"),
            Map.entry(0x99, "payload format invalid"),
            Map.entry(0x9a, "retain not supported"),
            Map.entry(0x9b, "QoS not supported"),
            Map.entry(0x9c, "use another server"),
            Map.entry(0x9d, "server moved"),
            Map.entry(0x9e, "shared subscriptions not supported"),
            Map.entry(0x9f, "connection rate exceeded"),
            Map.entry(0xa0, "maximum connect time"),
            Map.entry(0xa1, "subscription identifiers not supported"),
            Map.entry(0xa2, "wildcard subscriptions not supported"));

    private static final Map<Integer, String> V3 = Map.of(
            1, "unacceptable protocol version",
            2, "identifier rejected",
            3, "server unavailable",
            4, "bad user name or password",
            5, "not authorized");

    /** The DISCONNECT codes whose cause is independent of any message. */
    private static final Set<Integer> OF_THE_BROKER =
            Set.of(0x88, 0x89, 0x8b, 0x8d, 0x8e, 0x93, 0x96, 0x97, 0x98, 0x9c, 0x9d, 0x9f, 0xa0);

    private static final Set<Integer> DEFECTS =
            Set.of(0x90, PACKET_TOO_LARGE, 0x99, RETAIN_NOT_SUPPORTED, QOS_NOT_SUPPORTED);

    private ReasonCodes() {}

    /** Whether a DISCONNECT with this code names a defect of a message: its topic, size, format, retain flag or QoS. */
    public static boolean namesDefect(int code) {
        return DEFECTS.contains(code);
    }

    /** Whether a DISCONNECT with this code names a message rate, a quota or a connection rate. */
    public static boolean namesRateLimit(int code) {
        return code == 0x96 || code == 0x97 || code == 0x9f;
    }

    /** Whether a message that was sent may have caused a DISCONNECT with this code. */
    static boolean mayMeanAMessage(int code) {
        return !OF_THE_BROKER.contains(code);
    }

    /** Describes a code, as in {@code 135 (not authorized)}. */
    public static String describe(int code) {
        return code + " (" + V5.getOrDefault(code, "unknown reason code") + ")";
    }

    /** Describes the return code of a CONNACK before MQTT 5, as in {@code 5 (not authorized)}. */
    public static String describeLegacy(int code) {
        return code + " (" + V3.getOrDefault(code, "unknown return code") + ")";
    }

    /** Whether a CONNACK code of any MQTT version refuses the protocol version. */
    public static boolean isUnsupportedVersion(int code) {
        return code == 1 || code == 0x84;
    }

    /** Whether a CONNACK of any version refuses the credentials. mosquitto calls a wrong password "not authorized". */
    static boolean refusesCredentials(int code) {
        return code == 4 || code == 5 || code == 0x86 || code == 0x87;
    }

    /** Whether a CONNACK of any version refuses the client ID. */
    public static boolean isInvalidClientId(int code) {
        return code == 2 || code == 0x85;
    }
}
