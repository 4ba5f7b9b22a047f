package dev.mqttdq.mqtt;

/**
 * Client behaviour that is not part of CONNECT.
 *
 * @param versionFallback whether to use MQTT 3.1.1 if the broker does not support MQTT 5
 * @param minBytesPerSecond the slowest rate at which buffered outgoing data is assumed to drain
 */
public record ConnectionOptions(boolean versionFallback, int minBytesPerSecond) {

    /** The rate is one connection's share of a 64 kbit/s link with the default pool of four. */
    public static final ConnectionOptions DEFAULT = new ConnectionOptions(false, 2_000);

    public ConnectionOptions withVersionFallback(boolean fallback) {
        return new ConnectionOptions(fallback, minBytesPerSecond);
    }

    public ConnectionOptions withMinBytesPerSecond(int rate) {
        return new ConnectionOptions(versionFallback, rate);
    }
}
