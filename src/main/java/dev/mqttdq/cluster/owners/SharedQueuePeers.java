package dev.mqttdq.cluster.owners;

import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.PeerClient;
import dev.mqttdq.cluster.view.PeerException;
import dev.mqttdq.cluster.view.QueueNode;
import dev.mqttdq.config.reload.ConfigurationChangedEvent;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.loop.CoalescedTask;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.AgeClock;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.Instances.Owner;
import dev.mqttdq.queues.placement.Instances.Request;
import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.response.queue.QueueGroups;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.Ownership;
import dev.mqttdq.store.engine.Ownership.Member;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.event.EventListener;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Finds queue owners through a shared engine, and sends requests to them. Listener credentials are polled from the
 * peers, so that Kafka stores no secret. Thread-safe.
 */
public final class SharedQueuePeers implements Instances, AutoCloseable {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration SUBSCRIBE_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration SUBSCRIBE_POLL = Duration.ofMillis(200);

    private static final Logger log = LoggerFactory.getLogger(SharedQueuePeers.class);

    private static final JsonMapper JSON = JsonMapper.shared();

    /**
     * The timeout for requests other than GET. It is longer than that of a read, because creating a queue waits for the
     * local broker's SUBACK.
     */
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(20);

    /**
     * How long a peer's report of failing relays stays valid, which is longer than the interval between polls. Reports
     * must expire, because a peer that has left is not polled again.
     */
    private static final Duration REPORT_LIFETIME = Duration.ofSeconds(15);

    private record RelayReport(Map<String, String> problemsByQueue, long atNanos) {}

    private final LocalNode self;
    private final Supplier<ClusterSettings> settings;
    private final SerialLoop loop;

    private final PeerClient client;
    private final CoalescedTask polling;
    private final Map<ServerAddress, RelayReport> relayReports = new ConcurrentHashMap<>();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

    /**
     * The clock that stamps messages. Each transfer to a peer carries its current time, so that the receiver can
     * preserve the messages' ages.
     */
    private final InstantSource messageClock;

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
            InstantSource messageClock,
            LongSupplier nanoTime) {
        this.self = self;
        this.settings = settings;
        this.client = client;
        this.engine = engine;
        this.registry = registry;
        this.messageClock = messageClock;
        ownership = engine.ownership();
        loop = new SerialLoop("cluster-queues", nanoTime);
        polling = new CoalescedTask(loop, this::poll);
    }

    private void poll() {
        polling.runWithin(POLL_INTERVAL);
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

    /**
     * A queue that does not exist counts as this instance's while the engine is available, because any instance with a
     * current registry can create the queue, or answer that it does not exist.
     */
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

    /**
     * True whenever the queue has an owner, even if that is this instance: the queue may have moved here while dead
     * letters were waiting to be sent to it.
     */
    @Override
    public boolean acceptsTransfers(String queue) {
        return unit(queue).map(ownership::owner).isPresent();
    }

    /**
     * The listener of the queue's owner. If no owner is known, returns the listeners of all peers, so that consumers
     * are served wherever the queue runs, even while this instance is cut off from the engine.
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
     * Whether the listeners of all peers know this queue. Each listener routes by its own copy of the registry, and
     * until that has the queue, it acknowledges publishes without storing them there.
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

    /** An identifier for the queue that changes if the queue is renamed, or deleted and created again. */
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

    /** Polls the peers now. */
    @EventListener({WebServerInitializedEvent.class, ConfigurationChangedEvent.class})
    public void refresh() {
        loop.execute(polling::runSoon);
    }

    /** Requests the state of a peer's queues. The result is null if the peer does not respond. */
    private CompletableFuture<@Nullable QueueNode> stateOf(ServerAddress peer, Duration timeout) {
        return client.queues(peer, timeout)
                .thenApply(node -> recordRelayProblems(peer, node))
                .exceptionally(failure -> {
                    log.debug(
                            "Peer {} does not respond; the status lists it as failed: {}",
                            peer,
                            PeerException.deepest(failure));
                    return null;
                });
    }

    private QueueNode recordRelayProblems(ServerAddress peer, QueueNode node) {
        Map<String, String> problems = node.relayProblems();
        if (problems.isEmpty()) {
            relayReports.remove(peer);
        } else {
            relayReports.put(peer, new RelayReport(problems, loop.nanoTime()));
        }
        return node;
    }

    @Override
    public List<String> relayProblemsOfPeers() {
        relayReports.values().removeIf(report -> loop.nanoTime() - report.atNanos > REPORT_LIFETIME.toNanos());
        return relayReports.values().stream()
                .flatMap(report -> report.problemsByQueue.entrySet().stream())
                .filter(problem -> ownerOf(problem.getKey()) == Owner.THIS)
                .map(Map.Entry::getValue)
                .sorted()
                .toList();
    }

    @Override
    public Map<String, CompletableFuture<Response>> sendToPeers(Request request) {
        Map<String, CompletableFuture<Response>> answers = new LinkedHashMap<>();
        ownership.peers().forEach(peer -> answers.put(peer.address().toString(), send(peer.address(), request)));
        return answers;
    }

    @Override
    public void whenChanged(Runnable task) {
        listeners.add(task);
    }

    private void notifyListeners() {
        listeners.forEach(Runnable::run);
    }

    @Override
    public void close() {
        loop.close();
    }

    private CompletableFuture<Response> describe(String queue) {
        return send(
                queue,
                request("GET", "/api/v5/queue?name=" + URLEncoder.encode(queue, StandardCharsets.UTF_8), new byte[0]));
    }

    @Override
    public CompletableFuture<Boolean> awaitsConsumer(String queue) {
        return describe(queue).thenApply(response -> {
            if (response.status() != 200) {
                return false;
            }
            JsonNode stats = JSON.readTree(response.body()).path("stats");
            return stats.path("messages").asLong(0) > 0
                    && stats.path("subscribers").asInt(0) == 0;
        });
    }

    @Override
    public CompletableFuture<Boolean> awaitsConsumer(String queue, String group) {
        String path = "/api/v5/queue/" + queue + "/groups?limit=10&search="
                + URLEncoder.encode(group, StandardCharsets.UTF_8);
        return send(queue, request("GET", path, new byte[0]))
                .thenApply(response -> response.status() == 200
                        && JSON.readValue(response.body(), QueueGroups.class).data().stream()
                                .anyMatch(found -> found.group().equals(group) && found.consumers() == 0));
    }

    private static boolean isSubscribed(Response description) {
        return description.status() == 200
                && JSON.readTree(description.body())
                        .at("/stats/local_connected")
                        .asBoolean(false);
    }

    private CompletableFuture<Response> send(ServerAddress peer, Request request) {
        Duration limit = request.method().equals("GET") ? settings.get().timeout() : CHANGE_TIMEOUT;
        return client.pass(peer, request, limit).handle((answer, failure) -> {
            if (failure != null) {
                throw new PeerException(peer + " " + PeerException.reason(failure, limit));
            }
            return answer;
        });
    }

    @Override
    public CompletableFuture<Boolean> putAll(String queue, List<ApplicationMessage> messages) {
        List<ApplicationMessage> corrected = messages.stream()
                .map(message -> message.correctedBy(messageClock))
                .toList();
        return post(queue, QueueNode.BACKLOG, corrected).handle((response, failure) -> failure == null);
    }

    @Override
    public CompletableFuture<List<Boolean>> putDeadLetters(String queue, List<DeadLetter> letters) {
        List<DeadLetter> corrected = letters.stream()
                .map(letter -> new DeadLetter(
                        letter.correctedMessage(messageClock),
                        letter.reason(),
                        letter.attempts(),
                        letter.detail(),
                        AgeClock.corrected(messageClock, letter.givenUpAtMillis())))
                .toList();
        return post(queue, QueueNode.DEAD_LETTERS, corrected)
                .thenApply(body -> List.of(JSON.readValue(body, Boolean[].class)));
    }

    private CompletableFuture<byte[]> post(String queue, String path, Object body) {
        String query = "?now=" + messageClock.millis() + "&name=" + URLEncoder.encode(queue, StandardCharsets.UTF_8);
        return send(queue, request("POST", path + query, JSON.writeValueAsBytes(body)))
                .thenApply(response -> {
                    if (response.status() >= 300) {
                        throw new PeerException("HTTP " + response.status() + ": "
                                + new String(response.body(), StandardCharsets.UTF_8));
                    }
                    return response.body();
                });
    }

    private Request request(String method, String path, byte[] body) {
        return new Request(method, path, "application/json", body, "instance " + self.name(), List.of());
    }
}
