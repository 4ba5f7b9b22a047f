package dev.mqttdq.bridge.status;

import dev.mqttdq.egress.flow.Bottleneck;
import dev.mqttdq.egress.flow.DrainPace;
import dev.mqttdq.egress.flow.FlowStats;
import java.time.Instant;
import java.util.Comparator;
import java.util.Map;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * What a {@link BridgeSnapshot} reports about the link to the remote.
 *
 * @param rttMs Smoothed round-trip time of a publish, including queueing, on the slowest connection; 0 if not measured
 * @param window Messages that may be in flight, over all connections
 * @param bytesSent MQTT bytes handed to its connections, whether or not they were transferred
 * @param bottleneck What limits the rate at which the backlog drains
 * @param pace Messages per second at which {@code max_publish_rate = auto} sends a backlog; 0 if it holds nothing back
 * @param paceInput Recent messages per second from the source, which use a part of the pace; 0 without a pace
 * @param paceFactor By how much the pace is multiplied, because the link is seldom up; 0 without a pace
 * @param protoVer Lowest MQTT version in use on the connections to the remote: v3, v4 or v5; null while disconnected
 * @param nextAttemptAt Time of the next attempt to connect to the remote or the source; null if none is waiting
 * @param linkBytes By remote, the bytes that all connections to it have sent and received in this UTC month, with TLS
 *     and without IP and TCP headers. Bridges that share a remote report the same count
 * @param linkBytesLastMonth The same for the previous month
 */
@JsonNaming(SnakeCaseStrategy.class)
public record LinkReport(
        long rttMs,
        long window,
        long bytesSent,
        Bottleneck bottleneck,
        long pace,
        long paceInput,
        int paceFactor,
        @Nullable String protoVer,
        @Nullable Instant nextAttemptAt,
        Map<String, Long> linkBytes,
        Map<String, Long> linkBytesLastMonth) {

    public static final LinkReport NONE =
            new LinkReport(0, 0, 0, Bottleneck.NONE, 0, 0, 0, null, null, Map.of(), Map.of());

    public static LinkReport of(FlowStats flow, long bytesSent) {
        DrainPace pace = flow.pace();
        return new LinkReport(
                (long) Math.ceil(flow.rttNanos() / 1e6),
                flow.window(),
                bytesSent,
                flow.bottleneck(),
                pace == null ? 0 : Math.round(pace.perSecond()),
                pace == null ? 0 : Math.round(pace.inputPerSecond()),
                pace == null ? 0 : pace.factor(),
                null,
                null,
                Map.of(),
                Map.of());
    }

    /**
     * The time to deliver a backlog at the automatic rate limit, of which new messages use a part. It requires
     * {@code pace} to be above 0.
     */
    double secondsToDrain(long backlog) {
        return (double) backlog / (pace - paceInput);
    }

    LinkReport plus(LinkReport other) {
        return new LinkReport(
                Math.max(rttMs, other.rttMs),
                window + other.window,
                bytesSent + other.bytesSent,
                bottleneck.or(other.bottleneck),
                pace + other.pace,
                paceInput + other.paceInput,
                Math.max(paceFactor, other.paceFactor),
                BridgeSnapshot.either(
                        protoVer, other.protoVer, BinaryOperator.minBy(Comparator.<String>naturalOrder())),
                BridgeSnapshot.either(nextAttemptAt, other.nextAttemptAt, BinaryOperator.minBy(Instant::compareTo)),
                MessageCounts.sum(linkBytes, other.linkBytes),
                MessageCounts.sum(linkBytesLastMonth, other.linkBytesLastMonth));
    }
}
