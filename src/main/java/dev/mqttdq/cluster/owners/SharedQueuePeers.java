package dev.mqttdq.cluster.owners;

import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.PeerClient;
import dev.mqttdq.cluster.view.PeerException;
import dev.mqttdq.cluster.view.QueueNode;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.queues.placement.Instances.Owner;
import dev.mqttdq.queues.placement.Instances.Request;
import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.Ownership;
import dev.mqttdq.store.engine.Ownership.Member;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds queue owners through a shared engine. Listener credentials are polled from the peers, so that Kafka stores no
 * secret.
 */
public final class SharedQueuePeers extends RemoteQueues {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration SUBSCRIBE_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration SUBSCRIBE_POLL = Duration.ofMillis(200);

    private final Engine engine;
    private final Ownership ownership;
    private final QueueRegistry registry;

    private final Map<Member, PeerListenerEndpoint> endpoints = new ConcurrentHashMap<>();

    private volatile boolean relaysToBridges;

    public SharedQueuePeers(
            LocalNode self,
            Supplier<ClusterSettings> settings,
            PeerClient client,
            Engine engine,
            QueueRegistry registry,
            LongSupplier nanoTime) {
        super(self, settings, client, nanoTime);
        this.engine = engine;
        this.registry = registry;
        ownership = engine.ownership();
    }

    @Override
    void poll() {
        pollWithin(POLL_INTERVAL);
        List<Member> peers = !registry.all().isEmpty() || relaysToBridges ? ownership.peers() : List.of();
        if (endpoints.keySet().retainAll(peers)) {
            notifyListeners();
        }
        for (Member peer : peers) {
            stateOf(peer.address(), settings.get().timeout())
                    .thenAccept(node -> loop.execute(() -> polled(peer, node)));
        }
    }

    private void polled(Member peer, @Nullable QueueNode node) {
        if (node == null) {
            return;
        }
        PeerListenerEndpoint endpoint = node.endpoint();
        if (endpoint != null
                && !node.instance().equals(self.instance())
                && !endpoint.equals(endpoints.put(peer, endpoint))) {
            notifyListeners();
        }
    }

    private Optional<LogId> unit(String queue) {
        return registry.find(queue).map(definition -> engine.queueLog(definition.id()));
    }

    /** Any instance with a current registry can create a queue, or say that it does not exist. */
    @Override
    public Owner ownerOf(String queue) {
        LogId unit = unit(queue).orElse(null);
        if (unit == null) {
            return engine.problem() == null ? Owner.THIS : Owner.UNKNOWN;
        }
        if (ownership.owner(unit) == null) {
            return Owner.UNKNOWN;
        }
        return ownership.isLocal(unit) ? Owner.THIS : Owner.ANOTHER;
    }

    @Override
    public boolean shareStorage() {
        return true;
    }

    /** Includes a local queue, which may have moved here while dead letters were waiting for it. */
    @Override
    public boolean acceptsTransfers(String queue) {
        return unit(queue).map(ownership::owner).isPresent();
    }

    /**
     * Without a known owner, consumers wait at all peers. That also serves them while this instance is cut off from the
     * engine.
     */
    @Override
    public List<PeerListenerEndpoint> endpoints(String queue) {
        return registry.serving(queue)
                .map(definition -> {
                    Member owner = ownership.owner(engine.queueLog(definition.id()));
                    if (owner == null) {
                        return List.copyOf(endpoints.values());
                    }
                    return Stream.ofNullable(endpoints.get(owner)).toList();
                })
                .orElse(List.of());
    }

    @Override
    public @Nullable PeerListenerEndpoint listenerOfOwner(String queue) {
        return unit(queue).map(ownership::owner).map(endpoints::get).orElse(null);
    }

    @Override
    public @Nullable PeerListenerEndpoint listenerOfOwner(BridgeSettings bridge) {
        relaysToBridges = true;
        Member owner = ownership.owner(engine.bridgeLogs().root(bridge));
        return owner == null ? null : endpoints.get(owner);
    }

    @Override
    public CompletableFuture<Boolean> awaitSubscribed(String queue) {
        CompletableFuture<Boolean> subscribed = new CompletableFuture<Boolean>()
                .completeOnTimeout(false, SUBSCRIBE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        pollUntilSubscribed(queue, subscribed);
        return subscribed;
    }

    private void pollUntilSubscribed(String queue, CompletableFuture<Boolean> subscribed) {
        describe(queue)
                .thenCombine(isRoutedByPeers(queue), (answer, routed) -> routed && isSubscribed(answer))
                .whenComplete((ready, failure) -> {
                    if (failure == null && ready) {
                        subscribed.complete(true);
                    } else if (!subscribed.isDone()) {
                        loop.schedule(SUBSCRIBE_POLL, () -> pollUntilSubscribed(queue, subscribed));
                    }
                });
    }

    /**
     * Each listener routes by its own copy of the registry, and acknowledges without a queue that it does not know yet.
     */
    private CompletableFuture<Boolean> isRoutedByPeers(String name) {
        QueueDefinition queue = registry.find(name).orElse(null);
        CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
        if (queue != null && isFedByListener(queue)) {
            for (Member peer : ownership.peers()) {
                all = all.thenCombine(
                        stateOf(peer.address(), settings.get().timeout()),
                        (others, node) -> others && routes(node, queue));
            }
        }
        return all;
    }

    @Override
    public List<String> routedQueues() {
        return registry.all().stream()
                .filter(SharedQueuePeers::isFedByListener)
                .map(SharedQueuePeers::routeOf)
                .toList();
    }

    private static boolean isFedByListener(QueueDefinition queue) {
        return queue.settings().sourceName().equals(BrokerSettings.LISTENER);
    }

    /** Changes if a queue is renamed, or deleted and created again. */
    private static String routeOf(QueueDefinition queue) {
        return queue.name() + "/" + queue.id();
    }

    private static boolean routes(@Nullable QueueNode peer, QueueDefinition queue) {
        return peer != null && peer.routed().contains(routeOf(queue));
    }

    @Override
    public CompletableFuture<Response> send(String queue, Request request) {
        Optional<LogId> unit = unit(queue);
        return unit.map(ownership::owner)
                .map(owner -> send(owner.address(), request))
                .orElseGet(() -> CompletableFuture.failedFuture(new PeerException(unit.map(ownership::whyUnowned)
                        .or(() -> Optional.ofNullable(engine.problem()))
                        .orElse("the queue was deleted"))));
    }

    @Override
    Stream<ServerAddress> otherPeers() {
        return ownership.peers().stream().map(Member::address);
    }
}
