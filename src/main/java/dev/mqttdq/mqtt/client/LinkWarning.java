package dev.mqttdq.mqtt.client;

/**
 * A conclusion about a broker, or the path to it, that the status shows while it holds.
 *
 * @param kind a stable identifier
 * @param losesIncoming whether messages from this broker may be lost
 */
public record LinkWarning(String kind, String message, String advice, boolean losesIncoming) {
    public static final String FREQUENT_DISCONNECTS = "frequent_disconnects";
    public static final String BANNED = "banned";

    LinkWarning(String kind, String message, String advice) {
        this(kind, message, advice, false);
    }
}
