package dev.mqttdq.config;

import dev.mqttdq.config.settings.BridgeSettings;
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

    /**
     * @param responseTopic the Response Topic of a request that the bridge {@code request} forwards, as the requester
     *     wrote it
     */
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
     * Whether this bridge already returns the reply if the Response Topic is not rewritten. That is so if it keeps the
     * topic, or strips a prefix which the requester has added itself. Such a requester waits on the topic without the
     * prefix, and would miss a reply that still has it.
     */
    private static boolean worksUnchanged(BridgeSettings back, String responseTopic) {
        if (!forwards(back, responseTopic)) {
            return false;
        }
        return back.remoteTopic(responseTopic).equals(responseTopic)
                || !back.stripped(responseTopic).equals(responseTopic);
    }

    /** Finds a bridge that forwards messages of the topic {@code from} under the topic {@code to}. */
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

    /**
     * Whether {@code back} connects the same two brokers as {@code request}, in the other direction. A bridge that
     * sends or unpacks batches does not count, because the broker between its two ends sees no single messages.
     */
    private static boolean isOpposite(BridgeSettings back, BridgeSettings request) {
        if (back.batch().isEnabled() || back.unbatch()) {
            return false;
        }
        return back.source().hasSameAccount(request.remote()) && back.remote().hasSameAccount(request.source());
    }
}
