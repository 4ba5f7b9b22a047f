package dev.mqttdq.api.rest;

import dev.mqttdq.api.Paging;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.QueueNode;
import dev.mqttdq.config.settings.MessageQueueSettings;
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
import jakarta.servlet.http.HttpServletResponse;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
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

    private static final Logger log = LoggerFactory.getLogger(QueueRouting.class);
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
                // The view of a group has parts from several instances.
                .excludePathPatterns(PluginApi.ROOT + "/queue/*/group");
    }

    @Override
    CompletableFuture<Response> send(String queue, Request request) {
        return instances.send(queue, request);
    }

    @Override
    public void afterCompletion(
            HttpServletRequest request, HttpServletResponse response, Object handler, @Nullable Exception failure) {
        String queue = subject(request);
        if (queue != null
                && response.getStatus() < HttpStatus.BAD_REQUEST.value()
                && !Forwarding.isForwarded(request)) {
            ownerSucceeded(queue, request);
        }
    }

    /** Repeats a deletion at the former owners, which would otherwise still deliver those messages. */
    @Override
    void ownerSucceeded(String queue, HttpServletRequest request) {
        if (appliesToFormerOwners(request)) {
            for (CompletableFuture<Response> former :
                    instances.sendToFormerOwners(queue, Forwarding.request(request, new byte[0]))) {
                try {
                    former.join();
                } catch (CompletionException e) {
                    log.warn(
                            "Queue {}: cannot apply the deletion at a former owner, which may still deliver its messages: {}",
                            queue,
                            reason(e));
                }
            }
        }
    }

    /** IDs and snapshots are offsets in the owner's store. At a former owner they would select different messages. */
    private static boolean appliesToFormerOwners(HttpServletRequest request) {
        boolean byOffsets = Stream.of("id", "snapshot", "cursor").anyMatch(name -> request.getParameter(name) != null);
        return request.getMethod().equals("DELETE")
                && !(request.getServletPath().endsWith("/messages") && byOffsets);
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
        List<MessageQueueSettings> here = queues.queues().stream()
                .map(queue -> queue.definition().settings())
                .toList();
        // A subscription to a former name refers to the same queue.
        List<String> names = here.stream()
                .flatMap(queue -> Stream.of(queue.name(), queue.renamedFrom()))
                .filter(Objects::nonNull)
                .toList();
        return PluginApi.json(new QueueNode(
                node.instance(),
                !names.isEmpty(),
                names.stream()
                        .filter(name -> instances.ownerOf(name) != Owner.THIS)
                        .toList(),
                listener.endpoint(request.getServerName().replaceAll("[\\[\\]]", "")),
                instances.routedQueues(),
                instances.shareStorage()
                        ? List.of()
                        : here.stream().map(QueueNode::outline).toList(),
                relays.problems()));
    }

    /** Whether the queue exists at its owner. Fails if the owner cannot say. */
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

    /** @param path below {@code /api/v5} */
    public JsonNode read(String queue, String path, HttpServletRequest request) {
        return get(queue, PluginApi.ROOT + path, request);
    }

    /**
     * The queues that this instance owns. With shared storage, also those without an owner, because peers learn of a
     * lost lease later.
     */
    List<QueueView> own() {
        if (instances.shareStorage()) {
            return queues.queues();
        }
        return queues.queues().stream()
                .filter(queue -> instances.ownerOf(queue.definition().name()) == Owner.THIS)
                .toList();
    }

    @Override
    public boolean isHere(String queue, HttpServletRequest request) {
        Owner owner = instances.ownerOf(queue);
        if (owner != Owner.THIS && Forwarding.isForwarded(request)) {
            if (instances.shareStorage()) {
                throw moving();
            }
            if (appliesToFormerOwners(request) && queues.find(queue).isPresent()) {
                return true;
            }
            throw new ResponseStatusException(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    owner == Owner.UNKNOWN
                            ? "The queue owner cannot find its own address in mqtt-dq.cluster.peers; check the list and its node-name"
                            : "mqtt-dq.cluster.peers differs between instances; use the same list everywhere");
        }
        return owner == Owner.THIS;
    }

    /** The owner's description of a queue that was just created here; empty if it has no other owner. */
    Optional<JsonNode> describeElsewhere(String queue, HttpServletRequest request) {
        return instances.shareStorage() && instances.ownerOf(queue) == Owner.ANOTHER
                ? Optional.of(describe(queue, request))
                : Optional.empty();
    }

    private JsonNode describe(String queue, HttpServletRequest request) {
        return read(queue, "/queue?name=" + URLEncoder.encode(queue, StandardCharsets.UTF_8), request);
    }

    boolean hasOwner(String queue) {
        return instances.ownerOf(queue) != Owner.UNKNOWN;
    }

    /** The responses of all peers by address; empty for a request that a peer forwarded. */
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
                failed.add(new FailedNode(other.getKey(), reason(e)));
            }
        }
        // During a takeover several instances list a queue. Only its owner names a node, and without one, only its
        // last owner knows the backlog.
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
