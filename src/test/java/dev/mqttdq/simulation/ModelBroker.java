package dev.mqttdq.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.simulation.BrokerPolicy.Verdict;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The sessions and routing of an MQTT broker. {@link ModelConnection} speaks the protocol, and each {@link
 * BrokerPolicy} adds limits, faults or checks.
 */
final class ModelBroker implements Link.Server {
    private static final int SESSION_TAKEN_OVER = 0x8e;

    /** @param tracked its entry in the {@link Ledger}; null for a scripted message, or one from a client */
    record Publication(
            String topic,
            byte[] payload,
            int qos,
            boolean retain,
            MqttProperties properties,
            @Nullable Message tracked) {
        static Publication of(String topic, String payload, int qos, boolean retain) {
            return new Publication(topic, payload.getBytes(UTF_8), qos, retain, MqttProperties.NO_PROPERTIES, null);
        }

        String text() {
            return new String(payload, UTF_8);
        }
    }

    /**
     * A message that waits for a subscriber, or is in flight to it.
     *
     * @param copy whether it is a retained message that is sent because of a SUBSCRIBE
     */
    record Outgoing(Publication message, Subscription subscription, boolean copy) {
        int qos() {
            return Math.min(message.qos, subscription.option.qos().value());
        }
    }

    /** @param identifier 0 for none */
    record Subscription(String filter, MqttSubscriptionOption option, int identifier) {}

    /** What MQTT leaves to the broker. Without any, it behaves like mosquitto. */
    enum Choice {
        DELIVERS_QOS_2_BEFORE_RELEASE,
        REPORTS_UNKNOWN_RELEASE,
        REPORTS_TAKEOVER,
        NAMES_DEFECT
    }

    /** How a broker may keep the messages of a session differently from mosquitto (MQTT 5.0 sections in brackets). */
    enum Queueing {
        /** Even if another filter matches them, as NATS, Artemis and EMQX's durable sessions do (3.10.4). */
        DISCARDS_ON_UNSUBSCRIBE,
        /** Subscriptions take turns, so a new one overtakes the backlog of an old one (4.6). */
        QUEUE_PER_SUBSCRIPTION,
        /** Overlapping subscriptions share one copy, which stays as long as one of them does (3.3.4). */
        ONE_COPY_PER_SESSION,
        /** Also while the client is disconnected (4.1). */
        QUEUES_QOS_0,
        /** The messages of a new subscription may precede its SUBACK (3.8.4). */
        DELIVERS_BEFORE_SUBACK
    }

    static final class Session {
        final String clientId;
        final Map<String, Subscription> subscriptions = new TreeMap<>();
        final Deque<Outgoing> queued = new ArrayDeque<>();

        /** By packet ID, in the order of sending; null after PUBREC. */
        final Map<Integer, @Nullable Outgoing> inflight = new LinkedHashMap<>();

        final Map<Integer, Publication> unreleased = new TreeMap<>();
        boolean persistent;
        int lastPacketId;

        @Nullable
        ModelConnection connection;

        Session(String clientId) {
            this.clientId = clientId;
        }
    }

    final String name;
    final Consumer<String> trace;
    final List<BrokerPolicy> policies = new ArrayList<>();
    final Set<Choice> choices = EnumSet.noneOf(Choice.class);
    final Set<Queueing> queueing = EnumSet.noneOf(Queueing.class);
    final Map<String, Session> sessions = new TreeMap<>();
    final Map<String, Publication> retained = new TreeMap<>();
    int sessionsCreated;
    private final List<ModelConnection> connections = new ArrayList<>();
    private int accepted;

    /** Without a trace. */
    ModelBroker(BrokerPolicy... policies) {
        this("broker", event -> {}, policies);
    }

    ModelBroker(String name, Consumer<String> trace, BrokerPolicy... policies) {
        this.name = name;
        this.trace = trace;
        this.policies.addAll(List.of(policies));
    }

    <P extends BrokerPolicy> P policy(Class<P> type) {
        return policies.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow();
    }

    Verdict decide(Function<BrokerPolicy, Verdict> question) {
        for (BrokerPolicy policy : policies) {
            Verdict verdict = question.apply(policy);
            if (!verdict.equals(Verdict.ACCEPT)) {
                return verdict;
            }
        }
        return Verdict.ACCEPT;
    }

    boolean allows(Predicate<BrokerPolicy> question) {
        return policies.stream().allMatch(question);
    }

    @Override
    public Link.Endpoint accept(Link.Connection transport) {
        ModelConnection connection = new ModelConnection(this, transport, ++accepted);
        connections.add(connection);
        return connection;
    }

    /** Disconnects any other client with this ID, and returns its session if that is to be resumed. */
    @Nullable
    Session takeOver(String clientId, boolean cleanStart) {
        Session session = sessions.get(clientId);
        if (session != null && session.connection != null) {
            session.connection.disconnect(
                    choices.contains(Choice.REPORTS_TAKEOVER) ? SESSION_TAKEN_OVER : 0, "session taken over");
        }
        if (cleanStart) {
            sessions.remove(clientId);
        }
        return sessions.get(clientId);
    }

    Session create(String clientId) {
        Session session = new Session(clientId);
        sessions.put(clientId, session);
        sessionsCreated++;
        return session;
    }

    void closed(ModelConnection connection, @Nullable Session session) {
        connections.remove(connection);
        if (session != null) {
            session.connection = null;
            if (!session.persistent) {
                sessions.values().remove(session);
            }
        }
    }

    /** A device publishes. Returns whether a session has a matching subscription. */
    boolean publish(Message message) {
        return route(
                new Publication(
                        message.topic,
                        message.payload(),
                        message.qos,
                        message.isRetained(),
                        MqttProperties.NO_PROPERTIES,
                        message),
                null);
    }

    /** The same for any message; the sender is null for a device. */
    boolean route(Publication message, @Nullable Session sender) {
        policies.forEach(policy -> policy.routed(message));
        if (message.retain && allows(policy -> policy.retains(message))) {
            retained.put(message.topic, message);
        }
        boolean matched = false;
        for (Session session : List.copyOf(sessions.values())) {
            for (Map.Entry<String, Subscription> entry : session.subscriptions.entrySet()) {
                Subscription subscription = entry.getValue();
                if (matches(entry.getKey(), message.topic)
                        && !(subscription.option.isNoLocal() && session.equals(sender))) {
                    matched = true;
                    queue(session, new Outgoing(message, subscription, false));
                    if (queueing.contains(Queueing.ONE_COPY_PER_SESSION)) {
                        break;
                    }
                }
            }
        }
        return matched;
    }

    boolean matches(String filter, String topic) {
        String effective = filter;
        for (BrokerPolicy policy : policies) {
            effective = policy.effectiveFilter(effective);
        }
        // No scenario has a share group with several members.
        return new TopicFilter(effective.startsWith("$share/") ? effective.split("/", 3)[2] : effective).matches(topic);
    }

    void queue(Session session, Outgoing outgoing) {
        if (allows(policy -> policy.queues(session, outgoing))
                && (outgoing.qos() > 0 || session.connection != null || queueing.contains(Queueing.QUEUES_QOS_0))) {
            session.queued.add(outgoing);
            if (session.connection != null) {
                session.connection.sendQueued();
            }
        }
    }

    /** Returns whether the subscription existed. Messages in flight are always completed. */
    boolean unsubscribe(Session session, String filter) {
        boolean existed = session.subscriptions.remove(filter) != null;
        if (queueing.contains(Queueing.DISCARDS_ON_UNSUBSCRIBE)) {
            session.queued.removeIf(
                    outgoing -> outgoing.subscription.filter.equals(filter) && !isSharedCopy(session, outgoing));
        }
        return existed;
    }

    private boolean isSharedCopy(Session session, Outgoing outgoing) {
        return queueing.contains(Queueing.ONE_COPY_PER_SESSION)
                && session.subscriptions.keySet().stream().anyMatch(filter -> matches(filter, outgoing.message.topic));
    }

    /** The retained messages that the ledger follows. */
    List<Message> retained() {
        return retained.values().stream()
                .map(Publication::tracked)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Ends a session with its connection, subscriptions and messages. */
    void discard(Session session) {
        if (session.connection != null) {
            session.connection.close("the session is discarded");
        }
        sessions.values().remove(session);
        Stream.concat(session.queued.stream(), session.inflight.values().stream())
                .filter(Objects::nonNull)
                .forEach(outgoing -> policies.forEach(policy -> policy.lost(outgoing)));
    }

    /** Restarts without persistence. */
    void restart() {
        List.copyOf(connections).forEach(connection -> connection.close("the broker restarts"));
        List.copyOf(sessions.values()).forEach(this::discard);
        retained.clear();
    }

    /** Another site with the same publishing client IDs connects once, and leaves empty persistent sessions behind. */
    void replaceSessions(String clientIdPrefix) {
        for (String clientId : List.copyOf(sessions.keySet())) {
            if (clientId.startsWith(clientIdPrefix)) {
                takeOver(clientId, true);
                create(clientId).persistent = true;
            }
        }
    }
}
