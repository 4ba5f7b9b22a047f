package dev.mqttdq.cluster.kubernetes;

import dev.mqttdq.cluster.view.NodeView;
import dev.mqttdq.cluster.view.ReplicaState;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.response.FailedNode;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pod 0, which every scale-down keeps. It admits new replicas once its own subscriptions are shared, stays in cluster
 * mode until the others have left, and reports those that left data behind.
 */
final class FirstReplica extends Replica {

    private static final Logger log = LoggerFactory.getLogger(FirstReplica.class);

    private final ReplicaLedger ledger;
    private volatile List<FailedNode> undrained = List.of();

    FirstReplica(Context context) {
        super(context);
        ledger = new ReplicaLedger(context.configurations().current().dataDir());
        publish(false);
    }

    @Override
    void poll() {
        ClusterSettings cluster = context.cluster();
        Set<ServerAddress> others = new HashSet<>(ledger.addresses());
        if (cluster.enabled()) {
            others.addAll(cluster.peers());
            context.pod().firstAddress(cluster).ifPresent(others::remove);
        }
        Map<ServerAddress, CompletableFuture<Optional<NodeView>>> responses =
                others.stream().collect(Collectors.toMap(peer -> peer, this::query));
        boolean sharing = context.isSharing();
        responses.forEach((peer, response) -> {
            NodeView view = response.join().orElse(null);
            ReplicaState state = view == null ? null : view.replica();
            boolean admitted = sharing && cluster.peers().contains(peer);
            if (view != null && state != null && (admitted || state.sharing())) {
                ledger.responded(peer, view.node(), state);
            } else {
                ledger.missed(peer);
            }
        });
        publish(sharing);
    }

    private void publish(boolean sharing) {
        context.configurations().holdClusterMode(ledger.hasRunningReplicas());
        List<FailedNode> now = ledger.undrained(context.cluster().peers());
        for (FailedNode replica : now) {
            if (undrained.stream().noneMatch(known -> known.node().equals(replica.node()))) {
                String message = "Replica " + replica.node() + " " + replica.reason();
                log.warn("{}", message);
                context.events().warning("ReplicaNotDrained", message);
            }
        }
        undrained = now;
        context.node().publish(new ReplicaState(sharing, false, null, ledger.active(), now));
    }

    int undrainedCount() {
        return undrained.size();
    }

    @Override
    boolean isReady() {
        return true;
    }
}
