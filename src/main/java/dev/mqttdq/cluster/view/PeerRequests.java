package dev.mqttdq.cluster.view;

import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.queues.placement.Instances.Request;
import dev.mqttdq.queues.placement.Instances.Response;
import dev.mqttdq.response.FailedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Sends one request to every instance of a disk cluster, in which each instance runs every bridge for its own share of
 * the messages. Thread-safe.
 */
public final class PeerRequests {

    private final Supplier<ClusterSettings> settings;

    private final PeerClient client;

    /**
     * The results of one request to all instances.
     *
     * @param bodies the bodies of the successful responses, which can include this instance's own
     */
    public record Responses(List<JsonNode> bodies, List<FailedNode> failed) {

        public static final Responses NONE = new Responses(List.of(), List.of());
    }

    public PeerRequests(Supplier<ClusterSettings> settings, PeerClient client) {
        this.settings = settings;

        this.client = client;
    }

    /** Blocks until all have responded or timed out. Sends nothing outside a cluster. */
    public Responses askAll(Request request) {
        ClusterSettings cluster = settings.get();
        if (!cluster.enabled()) {
            return Responses.NONE;
        }
        Duration timeout = cluster.timeout();
        if (cluster.peers().isEmpty()) {
            return new Responses(List.of(), List.of(PeerViews.UNLISTED));
        }
        Map<ServerAddress, CompletableFuture<JsonNode>> pending = new LinkedHashMap<>();
        cluster.peers()
                .forEach(peer -> pending.computeIfAbsent(
                        peer, address -> client.pass(address, request, timeout).thenApply(PeerRequests::body)));
        List<JsonNode> bodies = new ArrayList<>();
        List<FailedNode> failed = new ArrayList<>();
        pending.forEach((peer, response) -> {
            try {
                bodies.add(response.join());
            } catch (CompletionException e) {
                failed.add(new FailedNode(peer.toString(), PeerException.reason(e, timeout)));
            }
        });
        return new Responses(bodies, failed);
    }

    private static JsonNode body(Response response) {
        JsonNode body = JsonMapper.shared().readTree(response.body());
        if (response.status() != 200) {
            throw new PeerException("returned HTTP " + response.status() + ": "
                    + body.path("message").asString(""));
        }
        return body;
    }
}
