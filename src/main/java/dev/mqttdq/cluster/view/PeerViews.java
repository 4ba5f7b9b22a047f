package dev.mqttdq.cluster.view;

import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.response.FailedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queries this instance and all its peers in parallel. Concurrent callers share the round in progress, so they add no
 * load. Each round ends within {@link ClusterSettings#timeout}, whatever the peers do.
 */
public final class PeerViews implements ClusterViews {

    /**
     * The failed node that is reported if cluster mode is on and the peer list is empty. It stands for the instances
     * that cannot be queried.
     */
    static final FailedNode UNLISTED =
            new FailedNode("mqtt-dq.cluster.peers", "is empty; list the host:port of every instance");

    private final LocalNode self;
    private final Supplier<ClusterSettings> settings;

    private final PeerClient client;

    /** The node name that each address last reported. */
    private final Map<ServerAddress, String> names = new ConcurrentHashMap<>();

    private @Nullable CompletableFuture<ClusterView> round;

    /**
     * @param settings supplies the active settings
     */
    public PeerViews(LocalNode self, Supplier<ClusterSettings> settings, PeerClient client) {
        this.self = self;
        this.settings = settings;

        this.client = client;
    }

    @Override
    public ClusterView current() {
        ClusterSettings cluster = settings.get();
        ClusterView view = cluster.enabled()
                ? roundUnderWay(cluster).join()
                : new ClusterView(List.of(self.view()), List.of(), cluster.timeout());
        return view.withRemovedReplicas();
    }

    private synchronized CompletableFuture<ClusterView> roundUnderWay(ClusterSettings cluster) {
        CompletableFuture<ClusterView> underWay = round;
        if (underWay == null || underWay.isDone()) {
            underWay = begin(cluster);
            round = underWay;
        }
        return underWay;
    }

    private CompletableFuture<ClusterView> begin(ClusterSettings cluster) {
        Duration timeout = cluster.timeout();
        // Give the peers slightly less time, so that this instance can still respond within the timeout.
        Duration peerTimeout = timeout.minus(timeout.dividedBy(20));
        if (cluster.peers().isEmpty()) {
            return CompletableFuture.completedFuture(new ClusterView(List.of(self.view()), List.of(UNLISTED), timeout));
        }
        return ask(cluster.peers(), peerTimeout, timeout);
    }

    private CompletableFuture<ClusterView> ask(List<ServerAddress> peers, Duration limit, Duration timeout) {
        Map<ServerAddress, CompletableFuture<NodeView>> asked =
                new TreeMap<>(Comparator.comparing(ServerAddress::toString));
        peers.forEach(peer -> asked.computeIfAbsent(peer, address -> client.ask(address, limit)));
        return CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> view(asked, limit, timeout));
    }

    /**
     * Merges the peers' responses into a view. Each instance counts once, even if it has two addresses. This instance
     * is included whether or not it is in the peer list.
     */
    private ClusterView view(
            Map<ServerAddress, CompletableFuture<NodeView>> answers, Duration limit, Duration timeout) {
        NodeView own = self.view();
        Map<String, NodeView> responded = new HashMap<>(Map.of(own.node(), own));
        List<FailedNode> failed = new ArrayList<>();
        answers.forEach((address, answer) -> {
            try {
                NodeView view = answer.join();
                NodeView first = responded.putIfAbsent(view.node(), view);
                if (first == null || first.instance().equals(view.instance())) {
                    names.put(address, view.node());
                } else {
                    failed.add(new FailedNode(
                            address.toString(),
                            "has the duplicate node name '%s': each needs its own mqtt-dq.node-name"
                                    .formatted(view.node())));
                }
            } catch (CompletionException e) {
                failed.add(new FailedNode(
                        names.getOrDefault(address, address.toString()), PeerException.reason(e, limit)));
            }
        });
        names.keySet().retainAll(answers.keySet());
        return new ClusterView(List.copyOf(responded.values()), failed, timeout);
    }
}
