package dev.mqttdq.queues.placement;

import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.Network;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Opens this instance's relays, counts their sockets, and reports those that keep failing. Thread-safe. */
public final class Relays implements RuntimeWarnings {

    /**
     * A relay is reported after it has been failing for this long. Several reconnect attempts fit into this time, so a
     * single disconnect is not reported.
     */
    private static final Duration REPORT_AFTER = Duration.ofSeconds(10);

    private static final int MAX_REPORTED_QUEUES = 5;
    private static final String USER = "user=";

    private record Failure(String queue, String cause, long sinceNanos) {}

    private final String node;
    private final Instances instances;
    private final Network network;
    private final LongSupplier nanoTime;
    private final Map<ServerAddress, ConnectionLog> logs = new ConcurrentHashMap<>();
    private final Map<ServerAddress, Map<Relay, Failure>> failures = new ConcurrentHashMap<>();
    private final AtomicInteger sockets = new AtomicInteger();

    /** Numbers the relays, for unique user names. */
    private final AtomicLong opened = new AtomicLong();

    private volatile BooleanSupplier hasFreeDescriptor = () -> true;

    /** @param node the name of this instance */
    public Relays(String node, Instances instances, Network network, LongSupplier nanoTime) {
        this.node = node;
        this.instances = instances;
        this.network = network;
        this.nanoTime = nanoTime;
    }

    public Relay open(PeerListenerEndpoint endpoint, Relay.RelayedConsumer consumer) {
        String user = consumer.consumer().username();
        String username = PeerListenerEndpoint.USERNAMES + node + "/" + opened.incrementAndGet() + "/"
                + (user == null ? "" : USER + URLEncoder.encode(user, StandardCharsets.UTF_8) + "/")
                + consumer.consumer().connectionId();
        return new Relay(endpoint, username, consumer, this, network, nanoTime);
    }

    /** Extracts the relayed client's connection ID from the user name of a peer's relay. */
    public static String connectionIdOf(String username) {
        return username.substring(username.lastIndexOf('/') + 1);
    }

    /**
     * Extracts the relayed client's user name from the user name of a peer's relay; null if that client is anonymous.
     */
    public static @Nullable String userOf(String username) {
        String[] parts = username.split("/", -1);
        String user = parts[parts.length - 2];
        return user.startsWith(USER) ? URLDecoder.decode(user.substring(USER.length()), StandardCharsets.UTF_8) : null;
    }

    /** All connections to one peer share a log. */
    ConnectionLog logOf(ServerAddress peer) {
        return logs.computeIfAbsent(peer, any -> new ConnectionLog("Queue relay", nanoTime));
    }

    /**
     * Sets the check that a relay makes before it opens a socket. While the check fails, new relays wait, so that they
     * do not use up the file descriptors that the store needs.
     */
    public void connectOnlyIf(BooleanSupplier hasFreeDescriptor) {
        this.hasFreeDescriptor = hasFreeDescriptor;
    }

    /** The number of relays that have a socket, or may open one at any time. */
    public int sockets() {
        return sockets.get();
    }

    boolean reserveSocket() {
        boolean free = hasFreeDescriptor.getAsBoolean();
        if (free) {
            sockets.incrementAndGet();
        }
        return free;
    }

    void releaseSocket() {
        sockets.decrementAndGet();
    }

    void failed(Relay relay, String queue, String cause) {
        failuresAt(relay.peer())
                .merge(
                        relay,
                        new Failure(queue, cause, nanoTime.getAsLong()),
                        (first, latest) -> new Failure(queue, cause, first.sinceNanos));
    }

    void clearFailure(Relay relay) {
        failuresAt(relay.peer()).remove(relay);
    }

    /**
     * The number of failing relays to one peer, which sets their reconnect back-off. It is counted per peer, so that a
     * dead peer does not slow the reconnects to another.
     */
    int failing(ServerAddress peer) {
        return failuresAt(peer).size();
    }

    private Map<Relay, Failure> failuresAt(ServerAddress peer) {
        return failures.computeIfAbsent(peer, any -> new ConcurrentHashMap<>());
    }

    /** Describes the lasting failures of this instance's relays, by queue. */
    public Map<String, String> problems() {
        long now = nanoTime.getAsLong();
        Map<String, List<Failure>> byQueue = failures.values().stream()
                .flatMap(ofPeer -> ofPeer.values().stream())
                .filter(failure -> now - failure.sinceNanos >= REPORT_AFTER.toNanos())
                .collect(Collectors.groupingBy(Failure::queue, TreeMap::new, Collectors.toList()));
        Map<String, String> problems = new TreeMap<>();
        byQueue.entrySet().stream()
                .limit(MAX_REPORTED_QUEUES)
                .forEach(queue -> problems.put(queue.getKey(), describe(queue.getValue())));
        return problems;
    }

    private String describe(List<Failure> ofQueue) {
        Failure example = ofQueue.get(0);
        return "queue " + Printable.of(example.queue) + " cannot be relayed to " + ofQueue.size()
                + " of its consumers at " + node + ", which receive nothing: " + example.cause;
    }

    @Override
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>(problems().values());
        warnings.addAll(instances.relayProblemsOfPeers());
        return warnings;
    }

    @Override
    public boolean degradesStatus() {
        return !warnings().isEmpty();
    }
}
