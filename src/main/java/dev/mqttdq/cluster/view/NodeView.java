package dev.mqttdq.cluster.view;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.response.QueueProblem;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state that one node reported.
 *
 * @param node its name
 * @param instance the ID of its process, which changes with each start and distinguishes two nodes with the same name
 * @param uptimeSeconds the uptime of its process
 * @param bridges every configured bridge
 * @param replica its state in a StatefulSet; null elsewhere and from older releases
 * @param engineProblems the problems of its storage engine
 * @param problems its other warnings that degrade its status; filled only in the view that is sent to peers
 * @param queueProblems the problems of the queues that it owns; filled only in the view that is sent to peers
 */
public record NodeView(
        @JsonSetter(nulls = Nulls.FAIL) String node,
        @JsonSetter(nulls = Nulls.FAIL) String instance,
        long uptimeSeconds,
        @JsonSetter(nulls = Nulls.FAIL) List<BridgeSnapshot> bridges,

        @JsonSetter(nulls = Nulls.SET) @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
        ReplicaState replica,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> engineProblems,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> problems,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<QueueProblem> queueProblems) {

    public NodeView {
        bridges = List.copyOf(bridges);
    }

    NodeView with(List<BridgeSnapshot> more) {
        List<BridgeSnapshot> all =
                Stream.concat(bridges.stream(), more.stream()).toList();
        return new NodeView(node, instance, uptimeSeconds, all, replica, engineProblems, problems, queueProblems);
    }

    public NodeView withProblems(List<String> own, List<QueueProblem> ofQueues) {
        return new NodeView(node, instance, uptimeSeconds, bridges, replica, engineProblems, own, ofQueues);
    }
}
