package dev.mqttdq.egress.flow;

import org.jspecify.annotations.Nullable;

/**
 * The state of flow control, for one connection or several.
 *
 * @param rttNanos the highest smoothed round-trip time
 * @param window the messages that may be in flight
 * @param pace the bridge's {@link DrainPace} while that holds messages back; otherwise null
 */
public record FlowStats(
        long rttNanos,
        long window,
        Bottleneck bottleneck,
        @Nullable DrainPace pace) {

    public static final FlowStats NONE = new FlowStats(0, 0, Bottleneck.NONE, null);

    public FlowStats plus(FlowStats other) {
        return new FlowStats(
                Math.max(rttNanos, other.rttNanos),
                window + other.window,
                bottleneck.or(other.bottleneck),
                pace == null ? other.pace : pace);
    }
}
