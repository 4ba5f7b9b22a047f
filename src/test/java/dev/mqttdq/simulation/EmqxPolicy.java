package dev.mqttdq.simulation;

import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.simulation.BrokerPolicy.Verdict;
import dev.mqttdq.simulation.ModelBroker.Outgoing;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.simulation.ModelBroker.Session;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** What a single node of EMQX 6.2.2 was observed to do. The fields stand for its settings, with their defaults. */
final class EmqxPolicy implements BrokerPolicy {

    private static final int MAX_RETAINED_PER_SECOND = 1_000;

    /** About where messages of 256 bytes exceed the memory that {@code force_shutdown} allows a session. */
    private static final int FORCE_SHUTDOWN_MESSAGES = 17_000;

    private static final Duration TAKEOVER_TIMEOUT = Duration.ofSeconds(5);
    private static final int PROTOCOL_ERROR = 0x82;
    private static final int NOT_AUTHORIZED = 0x87;
    private static final int RECEIVE_MAXIMUM_EXCEEDED = 0x93;

    int maxInflight = 32;
    int maxAwaitingRelease = 100;
    int maxQueueLength = 1_000;
    boolean forceShutdown = true;
    boolean queuesEnabled;
    boolean createsLastValueQueues = true;

    /** How long a session is busy and silent after its CONNACK; over 30 s with 900,000 queued messages. */
    Duration resumeTime = Duration.ZERO;

    /** How long a stored session is loaded before its CONNACK; 15 s or more with 250,000 messages on another node. */
    Duration loadTime = Duration.ZERO;

    Duration counterInterval = Duration.ofMinutes(1);

    boolean disconnectsOnDenial;

    /** The topics and filters that the ACL denies. */
    Predicate<String> denied = topic -> false;

    private final ModelBroker broker;
    private final Scheduler scheduler;

    /** By client ID and filter. */
    private final Map<List<String>, Deque<Outgoing>> replays = new HashMap<>();

    private final Deque<Long> retainedAtNanos = new ArrayDeque<>();
    private final Map<String, Long> busyUntilNanos = new HashMap<>();
    private long dropped;
    private int routed;

    private EmqxPolicy(ModelBroker broker, Scheduler scheduler) {
        this.broker = broker;
        this.scheduler = scheduler;
    }

    static EmqxPolicy addTo(ModelBroker broker, Scheduler scheduler) {
        EmqxPolicy policy = new EmqxPolicy(broker, scheduler);
        broker.policies.add(policy);
        broker.choices.addAll(
                List.of(ModelBroker.Choice.DELIVERS_QOS_2_BEFORE_RELEASE, ModelBroker.Choice.REPORTS_TAKEOVER));
        broker.queueing.add(ModelBroker.Queueing.QUEUES_QOS_0);
        policy.scheduleCounter();
        return policy;
    }

    static String counterTopic(String node) {
        return "$SYS/brokers/" + node + "/metrics/delivery/dropped/queue_full";
    }

    private void scheduleCounter() {
        scheduler.after(counterInterval, () -> {
            broker.route(Publication.of(counterTopic("emqx@127.0.0.1"), Long.toString(dropped), 0, false), null);
            scheduleCounter();
        });
    }

    long dropped() {
        return dropped;
    }

    void restart() {
        broker.restart();
        dropped = 0;
    }

    @Override
    public void announce(MqttProperties limits) {
        limits.add(new MqttProperties.IntegerProperty(MqttProperties.RECEIVE_MAXIMUM, maxInflight));
        limits.add(new MqttProperties.IntegerProperty(MqttProperties.MAXIMUM_PACKET_SIZE, 1 << 20));
        limits.add(new MqttProperties.IntegerProperty(MqttProperties.TOPIC_ALIAS_MAXIMUM, 65_535));
    }

    @Override
    public void resumed(Session session, Link.Connection transport) {
        Duration busy = loadTime.plus(resumeTime);
        transport.stall(busy);
        busyUntilNanos.put(session.clientId, scheduler.nanoTime() + busy.toNanos());
    }

    @Override
    public Verdict onConnect(ModelConnection connection) {
        Long busyUntil = busyUntilNanos.remove(connection.clientId);
        if (busyUntil != null && busyUntil - scheduler.nanoTime() > TAKEOVER_TIMEOUT.toNanos()) {
            broker.discard(broker.sessions.get(connection.clientId));
        }
        if (!loadTime.isZero() && broker.sessions.containsKey(connection.clientId)) {
            connection.transport.stall(loadTime);
        }
        return Verdict.ACCEPT;
    }

    @Override
    public int window(int requested) {
        return Math.min(requested, maxInflight);
    }

    @Override
    public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
        if (denied.test(message.topic())) {
            return connection.v5 || disconnectsOnDenial ? denial() : Verdict.DISCARD;
        }

        if (message.qos() < 2) {
            return Verdict.ACCEPT;
        }
        if (connection.session.unreleased.size() >= maxAwaitingRelease) {
            return Verdict.disconnect(RECEIVE_MAXIMUM_EXCEEDED);
        }
        return duplicate ? Verdict.DISCARD : Verdict.ACCEPT;
    }

    @Override
    public Verdict onSubscribe(ModelConnection connection, MqttTopicSubscription request) {
        if (!queuesEnabled
                && request.topicFilter().startsWith("$queue/")
                && request.option().isNoLocal()) {
            return Verdict.disconnect(PROTOCOL_ERROR);
        }
        if (queuesEnabled && !connection.v5 && TopicFilter.isBrokerQueue(request.topicFilter())) {
            return Verdict.reject(0x80);
        }
        return denied.test(request.topicFilter()) ? denial() : Verdict.ACCEPT;
    }

    private Verdict denial() {
        return disconnectsOnDenial ? Verdict.disconnect(NOT_AUTHORIZED) : Verdict.reject(NOT_AUTHORIZED);
    }

    /** Without queues, {@code $queue/} is a share group that has no name. A queue without a filter holds all topics. */
    @Override
    public String effectiveFilter(String filter) {
        String topics =
                filter.replaceFirst(queuesEnabled ? "^\\$(queue|share)/[^/]+/?" : "^\\$(queue|share/[^/]+)/", "");
        return topics.isEmpty() ? "#" : topics;
    }

    @Override
    public void routed(Publication message) {
        routed++;
    }

    @Override
    public boolean queues(Session session, Outgoing message) {
        if (!hasSlot(session, message)) {
            return false;
        }
        if (queuesEnabled
                && !message.message().topic().startsWith("$")
                && session.subscriptions.keySet().stream().anyMatch(TopicFilter::isBrokerQueue)) {
            // The key is the publisher's client ID, and a test has one publisher.
            if (createsLastValueQueues) {
                session.queued.clear();
            }
            return true;
        }
        if (forceShutdown && session.queued.size() >= FORCE_SHUTDOWN_MESSAGES) {
            broker.discard(session);
            return false;
        }
        if (session.queued.size() >= maxQueueLength) {
            Outgoing oldest = session.queued.remove();
            broker.policies.forEach(policy -> policy.lost(oldest));
            dropped++;
        }
        return true;
    }

    /** The members of a share group take turns, connected or not. */
    private boolean hasSlot(Session session, Outgoing outgoing) {
        return session.subscriptions.keySet().stream()
                .filter(filter -> filter.startsWith("$share/")
                        && broker.matches(filter, outgoing.message().topic()))
                .map(filter -> broker.sessions.values().stream()
                        .filter(member -> member.subscriptions.containsKey(filter))
                        .toList())
                .allMatch(members -> members.get(routed % members.size()).equals(session));
    }

    @Override
    public boolean retains(Publication message) {
        long now = scheduler.nanoTime();
        retainedAtNanos.removeIf(time -> now - time >= Duration.ofSeconds(1).toNanos());
        return retainedAtNanos.size() < MAX_RETAINED_PER_SECOND && retainedAtNanos.add(now);
    }

    /** The replay is asynchronous, and the next SUBSCRIBE to the filter cancels it. */
    @Override
    public boolean sendsRetained(Session session, String filter, List<Outgoing> copies) {
        Deque<Outgoing> pending = new ArrayDeque<>(copies);
        Deque<Outgoing> cancelled = replays.put(List.of(session.clientId, filter), pending);
        if (cancelled != null) {
            cancelled.clear();
        }
        scheduler.after(Duration.ofMillis(10), () -> pending.forEach(copy -> broker.queue(session, copy)));
        return false;
    }
}
