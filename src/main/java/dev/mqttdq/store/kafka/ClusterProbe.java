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
final class ClusterProbe implements YieldPolicy.Cluster {
    private static final int NODE_TIMEOUT_MS = 2_000;
    /** Allows for a first attempt at an unreachable node. */
    private static final int TIMEOUT_MS = 5_000;

    private final Supplier<Admin> admin;
    private final String group;

    ClusterProbe(Supplier<Admin> admin, String group) {
        this.admin = admin;
        this.group = group;
    }

    @Override
    public List<String> unreachableNodes() {
        Map<Integer, CompletableFuture<Boolean>> silent = new HashMap<>();
        nodes().forEach(node -> silent.put(node.id(), isSilent(node)));
        silent.values().removeIf(result -> !await(result));
        // Listed again, because Kafka may have noticed a node's death meanwhile.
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

    /** A refusal is an answer too. */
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
