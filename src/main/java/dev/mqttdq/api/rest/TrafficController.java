package dev.mqttdq.api.rest;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.api.ApiErrors;
import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.security.SecurityConfiguration;
import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.PeerRequests;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.response.ApiError;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.TailResponse;
import dev.mqttdq.response.TopResponse;
import dev.mqttdq.response.TopicCounts;
import dev.mqttdq.store.catalog.MessageClock;
import dev.mqttdq.traffic.Tail;
import dev.mqttdq.traffic.TrafficMonitor;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.JsonNode;

/**
 * The traffic of a bridge: its busiest topics, and its messages as they are delivered. With the Kafka engine,
 * {@link BridgeRouting} sends the request to the instance that owns the bridge. In a cluster with the disk engine, each
 * instance delivers a share of the messages, so their results are combined.
 */
@RestController
@RequestMapping(PluginApi.BASE + "/bridges/{bridge}")
class TrafficController {

    private static final String INSTANCE = "instance";
    private static final String CURSOR_SEPARATOR = ".";

    private final TrafficMonitor monitor;
    private final PeerRequests peers;
    private final LocalNode node;
    private final ConfigurationStates configurations;
    private final MessageClock clock;

    TrafficController(
            TrafficMonitor monitor,
            PeerRequests peers,
            LocalNode node,
            ConfigurationStates configurations,
            MessageClock clock) {
        this.monitor = monitor;
        this.peers = peers;
        this.node = node;
        this.configurations = configurations;
        this.clock = clock;
    }

    @GetMapping("/top")
    ResponseEntity<TopResponse> top(
            @PathVariable String bridge,
            @RequestParam(defaultValue = "bytes") String by,
            @RequestParam(defaultValue = "20") int limit,
            @RequestParam(defaultValue = "false") boolean local,
            HttpServletRequest request) {
        ToLongFunction<TopicCounts.Topic> weight = switch (by) {
            case "bytes" -> TopicCounts.Topic::bytes;
            case "messages" -> TopicCounts.Topic::messages;
            default -> throw badRequest("by must be bytes or messages");
        };
        if (limit < 1 || limit > TrafficMonitor.MAX_TOPICS) {
            throw badRequest("limit must be an integer from 1 to " + TrafficMonitor.MAX_TOPICS);
        }
        TopicCounts counts = monitor.top(bridge);
        PeerRequests.Responses others =
                askPeers(local, bridge, "/top?local=true&limit=" + TrafficMonitor.MAX_TOPICS, request);
        for (JsonNode other : others.bodies()) {
            counts = counts.plus(Responses.read(other, TopicCounts.class));
        }
        return PluginApi.json(new TopResponse(
                counts.heaviest(weight, limit),
                Math.max(0, Duration.between(counts.since(), Instant.now()).toSeconds()),
                configurations.current().configuration().traffic().countTopics(),
                node.instance(),
                others.failed()));
    }

    @GetMapping("/tail")
    ResponseEntity<TailResponse> tail(
            @PathVariable String bridge,
            @RequestParam(defaultValue = "#") String topic,
            @RequestParam(defaultValue = "") String cursor,
            @RequestParam(defaultValue = "true") boolean payloads,
            @RequestParam(defaultValue = "false") boolean viewer,
            @RequestParam(defaultValue = "false") boolean local,
            HttpServletRequest request) {
        TopicFilter.problemOf(topic).ifPresent(problem -> {
            throw badRequest("topic " + problem);
        });
        List<String> previous =
                cursor.isEmpty() ? List.of() : List.of(cursor.split(Pattern.quote(CURSOR_SEPARATOR), -1));
        if (!previous.stream().allMatch(one -> one.matches("[0-9a-f]{8}-[0-9]{1,18}"))) {
            throw badRequest("cursor must be the cursor of a previous response");
        }
        boolean redacted = !payloads || MessageJson.isRedactedFor(request);
        boolean readOnly = viewer || SecurityConfiguration.isViewer(request);
        Tail.Page page = monitor.tail(bridge, new TopicFilter(topic), previous, readOnly);
        MessageJson json = new MessageJson(clock, Tail.PAYLOAD_BYTES, redacted);
        List<MessageView> messages = new ArrayList<>();
        page.entries().forEach(entry -> messages.add(json.tailed(entry.message(), entry.size())));
        long missed = page.missed();
        boolean gap = !previous.isEmpty() && !page.resumed();
        List<String> cursors = new ArrayList<>(List.of(page.cursor()));

        // Without a cluster secret, peers see the operator instead of the caller, so its rights are passed explicitly.
        String query = "/tail?local=true&payloads=%b&viewer=%b&cursor=%s&topic=%s"
                .formatted(!redacted, readOnly, cursor, PluginApi.encode(topic));
        PeerRequests.Responses others = askPeers(local, bridge, query, request);
        for (JsonNode body : others.bodies()) {
            TailResponse other = Responses.read(body, TailResponse.class);
            messages.addAll(other.messages());
            missed += other.missed();
            gap |= other.gap();
            cursors.add(other.cursor());
        }
        return PluginApi.json(new TailResponse(
                messages, missed, gap, String.join(CURSOR_SEPARATOR, cursors), node.instance(), others.failed()));
    }

    /**
     * Sends the query to all other instances, and keeps one response from each. It asks nobody if the request is for
     * this instance only, or with the Kafka engine.
     */
    private PeerRequests.Responses askPeers(boolean local, String bridge, String query, HttpServletRequest request) {
        if (local || configurations.current().configuration().engine().isKafka()) {
            return PeerRequests.Responses.NONE;
        }
        PeerRequests.Responses all =
                peers.askAll(Forwarding.get(PluginApi.BASE + "/bridges/" + bridge + query, request));
        Set<String> seen = new HashSet<>(Set.of(node.instance()));
        return new PeerRequests.Responses(
                all.bodies().stream()
                        .filter(body -> seen.add(body.path(INSTANCE).asString("")))
                        .toList(),
                all.failed());
    }

    @ExceptionHandler
    ResponseEntity<ApiError> busy(TrafficMonitor.BusyException busy) {
        return ApiErrors.answer(HttpStatus.SERVICE_UNAVAILABLE, busy.getMessage());
    }
}
