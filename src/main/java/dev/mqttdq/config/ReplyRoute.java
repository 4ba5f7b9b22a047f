package dev.mqttdq.config;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The way back of the reply to an MQTT 5 request, computed from the configuration alone.
 *
 * <p>A bridge rewrites a Response Topic as it rewrites topics, but only if a bridge in the opposite direction turns the
 * result back into the original. The reply then arrives where the requester expects it. Any other Response Topic stays
 * unchanged.
 *
 * @param responseTopic the Response Topic that the request has at the remote
 * @param bridge the bridge that forwards the reply; null if none does
 * @param replyTopic the topic on which that bridge delivers the reply; null if none does
 */
public record ReplyRoute(
        String responseTopic,
        @Nullable String bridge,
        @Nullable String replyTopic) {

    /** @param responseTopic that of a request which this bridge forwards, as the requester wrote it */
    public static ReplyRoute of(Configuration configuration, BridgeSettings request, String responseTopic) {
        List<BridgeSettings> opposite = configuration.bridges().values().stream()
                .filter(other -> other.enable() && isOpposite(other, request))
                .toList();
        if (mayRewrite(request, responseTopic, opposite)) {
            String rewritten = request.remoteTopic(responseTopic);
            Optional<BridgeSettings> back = restoring(opposite, rewritten, responseTopic);
            if (back.isPresent()) {
                return new ReplyRoute(rewritten, back.get().name(), responseTopic);
            }
        }
        return restoring(opposite, responseTopic, responseTopic)
                .or(() -> opposite.stream()
                        .filter(back -> forwards(back, responseTopic))
                        .findFirst())
                .map(back -> new ReplyRoute(responseTopic, back.name(), back.remoteTopic(responseTopic)))
                .orElseGet(() -> new ReplyRoute(responseTopic, null, null));
    }

    private static boolean mayRewrite(BridgeSettings request, String responseTopic, List<BridgeSettings> opposite) {
        // The receiver of a batch gives its messages further prefixes, which this configuration does not show.
        if (request.batch().isEnabled()) {
            return false;
        }
        if (Route.problemOf(request.remoteTopic(), request.stripped(responseTopic)) != null) {
            return false;
        }
        return opposite.stream().noneMatch(back -> worksUnchanged(back, responseTopic));
    }

    /**
     * Whether the reply returns on the same topic, or the requester has written the remote's prefix itself. Such a
     * requester waits on the topic without the prefix, and would miss a reply that still has it.
     */
    private static boolean worksUnchanged(BridgeSettings back, String responseTopic) {
        if (!forwards(back, responseTopic)) {
            return false;
        }
        return back.remoteTopic(responseTopic).equals(responseTopic)
                || !back.stripped(responseTopic).equals(responseTopic);
    }

    /** A bridge that forwards messages of the first topic to the second. */
    private static Optional<BridgeSettings> restoring(List<BridgeSettings> bridges, String from, String to) {
        return bridges.stream()
                .filter(back -> forwards(back, from) && back.remoteTopic(from).equals(to))
                .findFirst();
    }

    private static boolean forwards(BridgeSettings bridge, String topic) {
        return bridge.filterTopic().matches(topic)
                && !bridge.excluded().matches(topic)
                && bridge.remoteTopicProblem(topic) == null;
    }

    /** A batched link delivers no single message to the broker at its other end. */
    private static boolean isOpposite(BridgeSettings back, BridgeSettings request) {
        if (back.batch().isEnabled() || back.unbatch()) {
            return false;
        }
        return isSame(back.source(), request.remote()) && isSame(back.remote(), request.source());
    }

    /** A broker can give each account its own topics, so the address alone proves nothing. */
    private static boolean isSame(BrokerSettings one, BrokerSettings other) {
        return one.server().equals(other.server()) && one.username().equals(other.username());
    }
}
