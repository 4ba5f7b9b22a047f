package dev.mqttdq.cluster.view;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.response.FailedNode;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The views of all nodes that responded in time to one query.
 *
 * @param responded the nodes that responded, sorted by name
 * @param failed the nodes that did not, sorted by name
 * @param timeout the timeout for responses
 */
public record ClusterView(List<NodeView> responded, List<FailedNode> failed, Duration timeout) {

    public ClusterView {
        responded =
                responded.stream().sorted(Comparator.comparing(NodeView::node)).toList();
        failed = failed.stream().sorted(Comparator.comparing(FailedNode::node)).toList();
    }

    /**
     * Adds the removed replicas that still hold data to the failed nodes, because the totals do not include their
     * messages.
     */
    ClusterView withRemovedReplicas() {
        Stream<FailedNode> removed = responded.stream()
                .flatMap(node -> Stream.ofNullable(node.replica()))
                .flatMap(replica -> replica.undrained().stream());
        return new ClusterView(
                responded, Stream.concat(failed.stream(), removed).toList(), timeout);
    }

    /**
     * Adds the bridges that no node has reported to the node named {@code self}, so that a bridge does not disappear
     * from the view when its owner fails.
     *
     * @param allExcept returns the configured bridges other than those with the given names
     */
    public ClusterView withUnreported(String self, Function<Set<String>, List<BridgeSnapshot>> allExcept) {
        List<BridgeSnapshot> missing =
                allExcept.apply(bridges().stream().map(BridgeSnapshot::name).collect(Collectors.toSet()));
        return new ClusterView(
                responded.stream()
                        .map(node -> node.node().equals(self) ? node.with(missing) : node)
                        .toList(),
                failed,
                timeout);
    }

    /** Whether every node responded. */
    public boolean complete() {
        return failed.isEmpty();
    }

    /** The longest uptime of all nodes; 0 if none responded. */
    public long uptimeSeconds() {
        return responded.stream().mapToLong(NodeView::uptimeSeconds).max().orElse(0);
    }

    /** All bridges, each aggregated over the nodes, sorted by name. */
    public List<BridgeSnapshot> bridges() {
        return responded.stream()
                .flatMap(node -> node.bridges().stream())
                .collect(Collectors.toMap(
                        BridgeSnapshot::name, Function.identity(), BridgeSnapshot::merge, TreeMap::new))
                .values()
                .stream()
                .map(bridge -> complete() || bridge.owner() != null
                        ? bridge
                        : bridge.plus(BridgeSnapshot.missing(bridge.name())))
                .toList();
    }

    /** One bridge, aggregated over the nodes; empty if no node has it. */
    public Optional<BridgeSnapshot> bridge(String name) {
        return bridges().stream().filter(bridge -> bridge.name().equals(name)).findFirst();
    }

    /** The problems of all nodes' storage engines, each prefixed with the name of its node. */
    public List<String> engineProblems() {
        return responded.stream()
                .flatMap(node -> node.engineProblems().stream().map(problem -> node.node() + ": " + problem))
                .toList();
    }

    /** The problems that other nodes report, each prefixed with the name of its node. */
    public List<String> problemsOfPeers(String ownInstance) {
        return responded.stream()
                .filter(node -> !node.instance().equals(ownInstance))
                .flatMap(node -> node.problems().stream().map(problem -> node.node() + ": " + problem))
                .toList();
    }
}
