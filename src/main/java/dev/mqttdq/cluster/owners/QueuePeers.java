package dev.mqttdq.cluster.owners;

import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.PeerClient;
import dev.mqttdq.cluster.view.PeerException;
import dev.mqttdq.cluster.view.QueueNode;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.Instances.Owner;
import dev.mqttdq.queues.placement.Instances.Request;
import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import dev.mqttdq.queues.registry.PortableSettings;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The instances that {@code mqtt-dq.cluster.peers} lists, each of which owns some of the message queues. Without a list
 * or a secret there are no owners.
 *
 * <p>Every two seconds each instance asks the others for their {@link QueueNode}, also those that have left the list,
 * which may still have messages. It finds itself by its name, or when it hears its own response. The thread
 * {@code cluster-queues} does that.
 */
public final class QueuePeers extends RemoteQueues {

    private static final Logger log = LoggerFactory.getLogger(QueuePeers.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private static final int MAX_POLLS_WITHOUT_LISTENER = 5;

    private final RepeatedWarning creationFailed;
    private final QueueOutlines outlines = new QueueOutlines();

    /** Consecutive polls at which a peer had queues but no listener. */
    private final Map<ServerAddress, Integer> pollsWithoutListener = new HashMap<>();

    private volatile View view;

    /**
     * The result of the last poll.
     *
     * @param peers all that may have queues
     * @param self this one among them; null where it is none of them, or has not found itself
     * @param others what they last said
     */
    private record View(
            List<ServerAddress> peers, @Nullable ServerAddress self, Map<ServerAddress, QueueNode> others) {}

    /** @param settings those in force */
    public QueuePeers(LocalNode self, Supplier<ClusterSettings> settings, PeerClient client, LongSupplier nanoTime) {
        super(self, settings, client, nanoTime);

        creationFailed = new RepeatedWarning(nanoTime);
        List<ServerAddress> peers = listed();
        view = new View(peers, named(peers), Map.of());
    }

    private List<ServerAddress> listed() {
        ClusterSettings cluster = settings.get();
        return cluster.enabled() ? cluster.peers() : List.of();
    }

    /** The only one whose host has the name of this instance, as in a StatefulSet; null for none. */
    private @Nullable ServerAddress named(List<ServerAddress> peers) {
        List<ServerAddress> found = peers.stream()
                .filter(peer -> (peer.host() + ".").startsWith(self.name() + "."))
                .toList();
        return found.size() == 1 ? found.get(0) : null;
    }

    /** A single instance does not even start the thread. */
    @Override
    public void refresh() {
        if (!(listed().isEmpty() && view.peers().isEmpty())) {
            super.refresh();
        }
    }

    @Override
    void poll() {
        List<ServerAddress> peers = listed();
        Set<ServerAddress> asked = new LinkedHashSet<>(peers);
        if (!peers.isEmpty()) {
            asked.addAll(view.others().keySet());
        }
        Map<ServerAddress, CompletableFuture<@Nullable QueueNode>> responses = new HashMap<>();
        for (ServerAddress peer : asked) {
            if (!peer.equals(view.self())) {
                responses.put(peer, stateOf(peer, INTERVAL));
            }
        }
        var unused = CompletableFuture.allOf(responses.values().toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> loop.execute(() -> seen(peers, responses)));
    }

    private void seen(List<ServerAddress> peers, Map<ServerAddress, CompletableFuture<@Nullable QueueNode>> responses) {
        View before = view;
        ServerAddress own = before.self();
        if (own == null || !peers.contains(own)) {
            own = named(peers);
        }
        Map<ServerAddress, QueueNode> others = new HashMap<>();
        for (Map.Entry<ServerAddress, CompletableFuture<@Nullable QueueNode>> response : responses.entrySet()) {
            ServerAddress peer = response.getKey();
            QueueNode now = response.getValue().join();
            if (now != null && !now.instance().equals(self.instance())) {
                outlines.record(peer, now);
            }
            // An unresponsive peer keeps its last known state while it is listed or holds messages.
            QueueNode last = now == null ? before.others().get(peer) : now.placement();
            if (last != null && last.instance().equals(self.instance())) {
                own = peer;
            } else if (last != null
                    && (now != null || peers.contains(peer) || !last.leaving().isEmpty())) {
                others.put(peer, last);
            }
        }
        others.forEach(this::warnIfListenerIsClosed);
        boolean queuesChanged = outlines.publish(peers);
        View seen = new View(peers, own, Map.copyOf(others));
        view = seen;
        if (queuesChanged || !seen.equals(before)) {
            notifyListeners();
        }
        if (!peers.isEmpty()) {
            pollWithin(INTERVAL);
        }
    }

    /**
     * Warns about a peer that reports no listener, after a grace period for its start. The peer's own log has the
     * cause.
     */
    private void warnIfListenerIsClosed(ServerAddress peer, QueueNode node) {
        if (!node.queues() || node.endpoint() != null) {
            pollsWithoutListener.remove(peer);
        } else if (pollsWithoutListener.merge(peer, 1, Integer::sum) == MAX_POLLS_WITHOUT_LISTENER) {
            log.warn(
                    "Peer {} owns message queues but its listener is closed, so they cannot be consumed; check its log",
                    peer);
        }
    }

    @Override
    public boolean haveOwners() {
        return !view.peers().isEmpty();
    }

    @Override
    public Owner ownerOf(String queue) {
        View now = view;
        if (now.peers().isEmpty()) {
            return Owner.THIS;
        }
        ServerAddress owner = Instances.owner(queue, now.peers());
        if (owner.equals(now.self())) {
            return Owner.THIS;
        }
        return now.self() != null || now.others().containsKey(owner) ? Owner.ANOTHER : Owner.UNKNOWN;
    }

    @Override
    public List<PeerListenerEndpoint> endpoints(String queue) {
        View now = view;
        ServerAddress owner = now.peers().isEmpty() ? null : Instances.owner(queue, now.peers());
        return now.others().entrySet().stream()
                .filter(other -> other.getKey().equals(owner)
                        || other.getValue().leaving().contains(queue))
                .flatMap(other -> Stream.ofNullable(other.getValue().endpoint()))
                .toList();
    }

    @Override
    public @Nullable PeerListenerEndpoint listenerOfOwner(String queue) {
        View now = view;
        QueueNode owner = now.peers().isEmpty() ? null : now.others().get(Instances.owner(queue, now.peers()));
        return owner == null ? null : owner.endpoint();
    }

    @Override
    public Map<String, MessageQueueSettings> queuesOfPeers() {
        return outlines.byName();
    }

    @Override
    public boolean haveQueues() {
        return view.others().values().stream().anyMatch(QueueNode::queues);
    }

    @Override
    public CompletableFuture<Response> send(String queue, Request request) {
        List<ServerAddress> peers = view.peers();
        return peers.isEmpty()
                ? CompletableFuture.failedFuture(new PeerException("no cluster peers are configured"))
                : send(Instances.owner(queue, peers), request);
    }

    @Override
    Stream<ServerAddress> otherPeers() {
        View now = view;
        return now.peers().stream().filter(peer -> !peer.equals(now.self()));
    }

    @Override
    public List<CompletableFuture<Response>> sendToFormerOwners(String queue, Request request) {
        View now = view;
        ServerAddress owner = now.peers().isEmpty() ? null : Instances.owner(queue, now.peers());
        // What they said last may be older than the list, and this instance itself may be one of them.
        return Stream.concat(Stream.ofNullable(now.self()), now.others().keySet().stream())
                .filter(peer -> !peer.equals(owner))
                .map(peer -> send(peer, request))
                .toList();
    }

    @Override
    public CompletableFuture<Boolean> createIfMissing(MessageQueueSettings queue) {
        byte[] body = JSON.writeValueAsBytes(PortableSettings.of(queue));

        return send(queue.name(), request("POST", "/api/v5/queues", body))
                .thenCompose(made -> made.status() == 200
                        ? CompletableFuture.completedFuture(made)
                        // It may be there already.
                        : describe(queue.name()).thenApply(present -> present.status() == 200 ? present : made))
                .thenApply(response -> isSubscribed(queue.name(), response))
                .exceptionally(failure -> {
                    creationFailed(queue.name(), PeerException.deepest(failure));
                    return false;
                });
    }

    @Override
    public CompletableFuture<Existence> existence(String queue) {
        return describe(queue)
                .thenApply(response -> switch (response.status()) {
                    case 200 -> Existence.PRESENT;
                    case 404 -> Existence.MISSING;
                    default -> Existence.UNKNOWN;
                })
                .exceptionally(failure -> {
                    creationFailed(queue, PeerException.deepest(failure));
                    return Existence.UNKNOWN;
                });
    }

    private boolean isSubscribed(String queue, Response response) {
        if (response.status() != 200) {
            creationFailed(queue, new String(response.body(), StandardCharsets.UTF_8));
        }
        return isSubscribed(response);
    }

    private void creationFailed(String queue, String why) {
        creationFailed.warn(log, "Queue {}: cannot create it at its owner: {}", queue, why);
    }
}
