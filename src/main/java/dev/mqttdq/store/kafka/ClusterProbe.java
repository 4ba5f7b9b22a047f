package dev.mqttdq.store.kafka;

import static dev.mqttdq.store.kafka.client.KafkaErrors.await;

import dev.mqttdq.store.kafka.client.KafkaErrors;
import dev.mqttdq.store.kafka.ownership.YieldPolicy;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.DescribeFeaturesOptions;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.TimeoutException;

/** Checks Kafka's nodes and the consumer group, with requests that need no further ACL. Blocks. Thread-safe. */
record ClusterProbe(Supplier<Admin> admin, String group) implements YieldPolicy.Cluster {
    private static final int NODE_TIMEOUT_MS = 2_000;
    /** This timeout is long enough for a request that first goes to an unreachable node, and then to another. */
    private static final int TIMEOUT_MS = 5_000;

    @Override
    public List<String> unreachableNodes() {
        Map<Integer, CompletableFuture<Boolean>> silent = new HashMap<>();
        nodes().forEach(node -> silent.put(node.id(), isSilent(node)));
        silent.values().removeIf(result -> !await(result));
        // List the nodes again, and leave out those that Kafka has meanwhile recognized as dead.
        return silent.isEmpty()
                ? List.of()
                : nodes().stream()
                        .filter(node -> silent.containsKey(node.id()))
                        .map(node -> node.id() + " at " + node.host() + ":" + node.port())
                        .toList();
    }

    private Collection<Node> nodes() {
        return await(admin.get()
                .describeCluster(new DescribeClusterOptions().timeoutMs(TIMEOUT_MS))
                .nodes());
    }

    /**
     * Whether a request to this node times out. Any other error counts as an answer, because it shows that the node is
     * reachable.
     */
    private CompletableFuture<Boolean> isSilent(Node node) {
        return admin.get()
                .describeFeatures(
                        new DescribeFeaturesOptions().nodeId(node.id()).timeoutMs(NODE_TIMEOUT_MS))
                .featureMetadata()
                .toCompletionStage()
                .handle((features, failure) -> failure instanceof TimeoutException)
                .toCompletableFuture();
    }

    @Override
    public int groupSize() {
        return groupSize(TIMEOUT_MS);
    }

    int groupSize(int timeoutMs) {
        try {
            return await(admin.get()
                            .describeConsumerGroups(
                                    List.of(group), new DescribeConsumerGroupsOptions().timeoutMs(timeoutMs))
                            .all())
                    .values()
                    .stream()
                    .mapToInt(found -> found.members().size())
                    .sum();
        } catch (GroupIdNotFoundException e) {
            return 0;
        } catch (KafkaException e) {
            throw KafkaErrors.of("cannot read consumer group " + group, e);
        }
    }
}
