package dev.mqttdq.api.rest;

import dev.mqttdq.api.Paging;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.PeerException;
import dev.mqttdq.cluster.view.QueueNode;
import dev.mqttdq.listener.MqttListener;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.Instances.Owner;
import dev.mqttdq.queues.placement.Instances.Request;
import dev.mqttdq.queues.placement.Instances.Response;
import dev.mqttdq.queues.placement.Relays;
import dev.mqttdq.response.FailedNode;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.queue.QueuePage;
import jakarta.servlet.http.HttpServletRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Forwards requests about a message queue to its owner, and merges the queue lists of all instances. */
@RestController
public class QueueRouting extends OwnerRouting {

    private static final JsonMapper JSON = JsonMapper.shared();

    private final Instances instances;
    private final MessageQueues queues;
    private final MqttListener listener;
    private final LocalNode node;
    private final Relays relays;

    QueueRouting(Instances instances, MessageQueues queues, MqttListener listener, LocalNode node, Relays relays) {
        super("queue");
        this.instances = instances;
        this.queues = queues;
        this.listener = listener;
        this.node = node;
        this.relays = relays;
    }

    @Override
    public void addInterceptors(InterceptorRegistry registry) {
        registry.addInterceptor(this)
                .addPathPatterns(
                        PluginApi.ROOT + "/queue",
                        PluginApi.ROOT + "/queue/**",
                        PluginApi.ROOT + "/message_queues/queues/*")
                // An export does not fit into one forwarded response, so it reads from the owner page by page.
                .excludePathPatterns(PluginApi.ROOT + "/queue/*/messages/export")
                // The view of a message group is not forwarded, because it is assembled from several instances.
                .excludePathPatterns(PluginApi.ROOT + "/queue/*/group");
    }

    @Override
    CompletableFuture<Response> send(String queue, Request request) {
        return instances.send(queue, request);
    }

    @Override
    @Nullable
    String subject(HttpServletRequest request) {
        String name = pathVariable(request, "name");
        return name == null ? request.getParameter("name") : name;
    }

    /** This instance's queue state. Only peers may read it. */
    @GetMapping(QueueNode.PATH)
    ResponseEntity<QueueNode> node(HttpServletRequest request) {
        return PluginApi.json(new QueueNode(
                node.instance(),
                !queues.queues().isEmpty(),
                listener.endpoint(request.getServerName().replaceAll("[\\[\\]]", "")),
                instances.routedQueues(),
                relays.problems()));
    }

    /**
     * Whether the queue exists at its owner. Throws if the owner is unreachable or responds with another error than
     * 404.
     */
    boolean exists(String queue, HttpServletRequest request) {
        if (instances.ownerOf(queue) == Owner.THIS) {
            return queues.find(queue).isPresent();
        }
        try {
            describe(queue, request);
            return true;
        } catch (ResponseStatusException e) {
            if (e.getStatusCode().isSameCodeAs(HttpStatus.NOT_FOUND)) {
                return false;
            }
            throw e;
        }
    }

    /**
     * Sends a GET to the queue's owner, and returns the JSON of the response.
     *
     * @param path the path, relative to {@code /api/v5}
     */
    public JsonNode read(String queue, String path, HttpServletRequest request) {
        return get(queue, PluginApi.ROOT + path, request);
    }

    @Override
    public boolean isHere(String queue, HttpServletRequest request) {
        Owner owner = instances.ownerOf(queue);
        if (owner != Owner.THIS && Forwarding.isForwarded(request)) {
            throw moving();
        }
        return owner == Owner.THIS;
    }

    /** The owner's description of a queue that was just created here; empty if it has no other owner. */
    Optional<JsonNode> describeElsewhere(String queue, HttpServletRequest request) {
        return instances.ownerOf(queue) == Owner.ANOTHER ? Optional.of(describe(queue, request)) : Optional.empty();
    }

    private JsonNode describe(String queue, HttpServletRequest request) {
        return read(queue, "/queue?name=" + PluginApi.encode(queue), request);
    }

    boolean hasOwner(String queue) {
        return instances.shareStorage() && instances.ownerOf(queue) != Owner.UNKNOWN;
    }

    /**
     * Sends the request to all peers, and returns their responses by address. A request that a peer has forwarded is
     * not sent on, so the result is empty.
     */
    Map<String, CompletableFuture<Response>> ofOthers(HttpServletRequest request, byte[] body) {
        return Forwarding.isForwarded(request) ? Map.of() : instances.sendToPeers(Forwarding.request(request, body));
    }

    /**
     * One page of the queues of all instances. Peers that do not respond are listed as failed.
     *
     * @param own the queues of this instance
     * @param others the same page of each peer, by address
     */
    static QueuePage list(
            Paging page,
            List<QueueView> own,
            Function<QueueView, Map<String, Object>> json,
            Map<String, CompletableFuture<Response>> others) {
        List<JsonNode> queues = own.stream()
                .filter(queue -> queue.definition().name().compareTo(page.after()) > 0)
                .limit(page.limit() + 1L)
                .map(queue -> JSON.<JsonNode>valueToTree(json.apply(queue)))
                .collect(Collectors.toCollection(ArrayList::new));
        boolean more = false;
        List<FailedNode> failed = new ArrayList<>();
        for (Map.Entry<String, CompletableFuture<Response>> other : others.entrySet()) {
            try {
                Response peerResponse = other.getValue().join();
                JsonNode part = JSON.readTree(peerResponse.body());
                if (peerResponse.status() == 200) {
                    QueuePage ofPeer = Responses.read(part, QueuePage.class);
                    queues.addAll(ofPeer.data());
                    more |= ofPeer.meta().hasnext();
                } else {
                    failed.add(new FailedNode(
                            other.getKey(),
                            "returned an error: " + part.path("message").asString("")));
                }
            } catch (CompletionException e) {
                failed.add(new FailedNode(other.getKey(), PeerException.deepest(e)));
            }
        }
        // While a queue moves to another instance, several instances list it. Prefer the entry with a node, which only
        // the owner sets. If there is no owner, prefer the entry with the most messages enqueued, because only the last
        // owner knows the backlog.
        BinaryOperator<JsonNode> bestInformed =
                BinaryOperator.maxBy(Comparator.<JsonNode, Boolean>comparing(queue -> queue.has("node"))
                        .thenComparingLong(queue -> queue.at("/stats/enqueued").asLong(0)));
        Map<String, JsonNode> byName = new TreeMap<>();
        queues.forEach(queue -> byName.merge(name(queue), queue, bestInformed));
        Paging.Page<JsonNode> selected = page.select(List.copyOf(byName.values()), QueueRouting::name, more);
        return new QueuePage(selected.items(), selected.meta(failed));
    }

    private static String name(JsonNode queue) {
        return queue.path("name").asString();
    }
}
