package dev.mqttdq.cluster.owners;

import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.PeerClient;
import dev.mqttdq.cluster.view.PeerException;
import dev.mqttdq.cluster.view.QueueNode;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.loop.CoalescedTask;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.AgeClock;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.Instances.Request;
import dev.mqttdq.response.queue.QueueGroups;
import dev.mqttdq.store.catalog.MessageClock;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.event.EventListener;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Polls the peers and sends requests to the owners of queues. A subclass says who they are. Thread-safe. */
public abstract class RemoteQueues implements Instances, AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(RemoteQueues.class);

    static final JsonMapper JSON = JsonMapper.shared();

    /** This timeout exceeds that of a read, because creating a queue waits for the local broker's SUBACK. */
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(20);

    /** Longer than the interval between polls. A peer that has left is not polled again. */
    private static final Duration REPORT_LIFETIME = Duration.ofSeconds(15);

    private record RelayReport(Map<String, String> problemsByQueue, long atNanos) {}

    final LocalNode self;
    final Supplier<ClusterSettings> settings;
    final SerialLoop loop;

    private final PeerClient client;
    private final CoalescedTask polling;
    private final Map<ServerAddress, RelayReport> relayReports = new ConcurrentHashMap<>();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile InstantSource messageClock = InstantSource.system();

    RemoteQueues(LocalNode self, Supplier<ClusterSettings> settings, PeerClient client, LongSupplier nanoTime) {
        this.self = self;
        this.settings = settings;
        this.client = client;
        loop = new SerialLoop("cluster-queues", nanoTime);
        polling = new CoalescedTask(loop, this::poll);
    }

    /** Polls the peers now. */
    public void refresh() {
        loop.execute(polling::runSoon);
    }

    /** Runs on the loop. */
    abstract void poll();

    void pollWithin(Duration delay) {
        polling.runWithin(delay);
    }

    /** Completes with null if the peer does not respond. */
    CompletableFuture<@Nullable QueueNode> stateOf(ServerAddress peer, Duration timeout) {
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

    abstract Stream<ServerAddress> otherPeers();

    @Override
    public Map<String, CompletableFuture<Response>> sendToPeers(Request request) {
        Map<String, CompletableFuture<Response>> answers = new LinkedHashMap<>();
        otherPeers().forEach(peer -> answers.put(peer.toString(), send(peer, request)));
        return answers;
    }

    @Override
    public void whenChanged(Runnable task) {
        listeners.add(task);
    }

    void notifyListeners() {
        listeners.forEach(Runnable::run);
    }

    @EventListener(WebServerInitializedEvent.class)
    void serverStarted() {
        refresh();
    }

    @Override
    public void close() {
        loop.close();
    }

    CompletableFuture<Response> describe(String queue) {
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

    static boolean isSubscribed(Response description) {
        return description.status() == 200
                && JSON.readTree(description.body())
                        .at("/stats/local_connected")
                        .asBoolean(false);
    }

    /** Transfers carry this clock's reading, so that the receiver can preserve message ages. */
    @Autowired
    void setMessageClock(MessageClock clock) {
        messageClock = clock;
    }

    CompletableFuture<Response> send(ServerAddress peer, Request request) {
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

    Request request(String method, String path, byte[] body) {
        return new Request(method, path, "application/json", body, "instance " + self.name(), List.of());
    }
}
