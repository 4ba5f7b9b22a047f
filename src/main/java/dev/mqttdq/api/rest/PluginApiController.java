package dev.mqttdq.api.rest;

import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.metrics.Series;
import dev.mqttdq.api.metrics.SeriesCollector;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.bridge.status.RuntimeState;
import dev.mqttdq.bridge.status.StatusRules;
import dev.mqttdq.cluster.view.ClusterView;
import dev.mqttdq.cluster.view.ClusterViews;
import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.NodeCodec;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.response.ClusterStatus;
import dev.mqttdq.response.QueueProblem;
import dev.mqttdq.response.StatusResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The endpoints for dashboards and scripts that were written for the EMQX plugin, with exactly its fields. Each
 * response aggregates all nodes, which query each other at {@link NodeCodec#PATH}.
 */
@RestController
@RequestMapping(PluginApi.BASE)
class PluginApiController {

    private static final List<String> BRIDGE_FIELDS = List.of(
            "name",
            "config_state",
            "runtime_state",
            "status",
            "status_reason",
            "enqueue",
            "dequeue",
            "publish",
            "drop",
            "retried_by_reason",
            "buffered",
            "backlog",
            "inflight");
    private static final List<String> BUFFER_FIELDS = List.of("index", "status", "buffered");
    private static final List<String> CONNECTOR_FIELDS = List.of("index", "status", "backlog", "inflight");

    @JsonNaming(SnakeCaseStrategy.class)
    record Stats(ClusterStatus cluster, long uptimeSeconds, Summary summary, List<ObjectNode> bridges) {}

    record BridgeStats(ClusterStatus cluster, ObjectNode bridge) {}

    @JsonNaming(SnakeCaseStrategy.class)
    record Summary(
            int bridgeCount,
            long runningBridgeCount,
            long buffered,
            long backlog,
            long inflight,
            long enqueue,
            long dequeue,
            long publish,
            long drop) {}

    private final ClusterViews views;
    private final ConfigurationStates configurations;
    private final LocalNode node;
    private final MessageQueues queues;

    PluginApiController(ClusterViews views, ConfigurationStates configurations, LocalNode node, MessageQueues queues) {
        this.views = views;
        this.configurations = configurations;
        this.node = node;
        this.queues = queues;
    }

    @GetMapping("/stats")
    ResponseEntity<Stats> stats() {
        ClusterView view = views.current();
        List<BridgeSnapshot> bridges = view.bridges();
        return PluginApi.json(new Stats(
                PluginApi.cluster(view),
                view.uptimeSeconds(),
                summary(bridges),
                bridges.stream().map(PluginApiController::stats).toList()));
    }

    @GetMapping("/stats/{bridge}")
    ResponseEntity<BridgeStats> bridgeStats(@PathVariable String bridge) {
        ClusterView view = views.current();
        BridgeSnapshot found = view.bridge(bridge).orElseThrow(() -> new UnknownBridgeException(bridge));
        return PluginApi.json(new BridgeStats(PluginApi.cluster(view), stats(found)));
    }

    private static Summary summary(List<BridgeSnapshot> bridges) {
        BridgeSnapshot all = bridges.stream().reduce(BridgeSnapshot.missing(""), BridgeSnapshot::plus);
        return new Summary(
                bridges.size(),
                bridges.stream()
                        .filter(bridge -> bridge.runtimeState() == RuntimeState.RUNNING)
                        .count(),
                all.buffered(),
                all.backlog(),
                all.inflight(),
                all.counts().enqueue(),
                all.counts().dequeue(),
                all.counts().publish(),
                all.counts().drop());
    }

    private static ObjectNode stats(BridgeSnapshot bridge) {
        return some(BRIDGE_FIELDS, bridge)
                .put("status_reason", StatusRules.pluginReason(bridge))
                .putPOJO("buffers", rows(bridge.name(), BUFFER_FIELDS, bridge.buffers()))
                .putPOJO("connectors", rows(bridge.name(), CONNECTOR_FIELDS, bridge.connectors()));
    }

    private static List<ObjectNode> rows(String bridge, List<String> fields, List<?> rows) {
        return rows.stream()
                .map(row -> PluginApi.object().put("bridge", bridge).setAll(some(fields, row)))
                .toList();
    }

    private static ObjectNode some(List<String> fields, Object snapshot) {
        return JsonMapper.shared().<ObjectNode>valueToTree(snapshot).retain(fields);
    }

    /**
     * The overall status: {@code ok} if every node responded, every bridge is ok or disabled, and every node can serve
     * the clients of its listener; otherwise {@code degraded}.
     */
    @GetMapping("/status")
    ResponseEntity<StatusResponse> status() {
        ClusterView view = views.current();
        ConfigurationState configuration = configurations.current();
        List<BridgeStatus> bridges =
                view.bridges().stream().map(BridgeSnapshot::status).toList();
        List<String> ofPeers = view.problemsOfPeers(node.instance());
        boolean ok = view.complete()
                && configurations.problems().isEmpty()
                && ofPeers.isEmpty()
                && view.engineProblems().isEmpty()
                && List.of(BridgeStatus.OK, BridgeStatus.DISABLED).containsAll(bridges);
        boolean rejected = configuration.isRejected();
        return PluginApi.json(new StatusResponse(
                PluginApi.PLUGIN,
                PluginApi.cluster(view),
                ok ? "ok" : "degraded",
                bridges.size(),
                rejected ? "rejected" : null,
                rejected ? PluginApi.problems(configuration.lastReload()) : List.of(),
                Stream.concat(configuration.warnings().stream(), ofPeers.stream())
                        .toList(),
                QueueProblem.mostSerious(Stream.concat(
                        ownQueueProblems().stream(),
                        view.responded().stream().flatMap(peer -> peer.queueProblems().stream())))));
    }

    private List<QueueProblem> ownQueueProblems() {
        return QueueProblem.mostSerious(queues.queues().stream()
                .flatMap(queue -> queue.stats().asProblemOf(queue.definition().name()).stream()));
    }

    @GetMapping("/metrics")
    ResponseEntity<byte[]> metrics() {
        Series.Now now = new Series.Now(views.current(), configurations.current(), List.of());
        return ResponseEntity.ok()
                .header(HttpHeaders.CONTENT_TYPE, "text/plain; version=0.0.4")
                .body(SeriesCollector.text(Series.lines(now, Series.OF_PLUGIN)).getBytes(StandardCharsets.UTF_8));
    }

    /** The bridges of this node only. */
    @GetMapping("/node")
    ResponseEntity<byte[]> node() {
        return PluginApi.json(NodeCodec.write(node.view().withProblems(configurations.problems(), ownQueueProblems())));
    }
}
