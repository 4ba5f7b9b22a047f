package dev.mqttdq.egress.flow;

/**
 * The state of flow control, for one connection or several.
 *
 * @param rttNanos the highest smoothed round-trip time
 * @param window the messages that may be in flight
 */
public record FlowStats(long rttNanos, long window, Bottleneck bottleneck) {

    public static final FlowStats NONE = new FlowStats(0, 0, Bottleneck.NONE);

    public FlowStats plus(FlowStats other) {
        return new FlowStats(
                Math.max(rttNanos, other.rttNanos), window + other.window, bottleneck.or(other.bottleneck));
    }
}
