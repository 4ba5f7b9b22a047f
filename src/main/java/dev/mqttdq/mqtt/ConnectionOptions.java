package dev.mqttdq.mqtt;

/**
 * Optional client behaviour.
 *
 * @param versionFallback whether to use MQTT 3.1.1 if the broker does not support MQTT 5
 * @param minBytesPerSecond the slowest rate at which buffered outgoing data is assumed to drain
 * @param announcesPacketLimit whether to send Maximum Packet Size. Brokers silently discard larger messages, so only connections
 *     to another instance do, which dispatches them to other consumers instead.
 */
public record ConnectionOptions(boolean versionFallback, int minBytesPerSecond, boolean announcesPacketLimit) {

    /** The rate is one connection's share of a 64 kbit/s link with the default pool of four. */
    public static final ConnectionOptions DEFAULT = new ConnectionOptions(false, 2_000, false);

    public ConnectionOptions withVersionFallback(boolean fallback) {
        return new ConnectionOptions(fallback, minBytesPerSecond, announcesPacketLimit);
    }

    public ConnectionOptions withMinBytesPerSecond(int rate) {
        return new ConnectionOptions(versionFallback, rate, announcesPacketLimit);
    }

    public ConnectionOptions announcingPacketLimit() {
        return new ConnectionOptions(versionFallback, minBytesPerSecond, true);
    }
}
