package dev.mqttdq.simulation;

import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.simulation.ModelBroker.Outgoing;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.simulation.ModelBroker.Session;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * The policy of scripted scenarios, with its {@link ModelBroker}: it records all messages, and refuses what a test
 * names.
 */
final class ScriptedBroker implements BrokerPolicy, Link.Server {
    private static final int UNACCEPTABLE_PROTOCOL_VERSION = 1;
    private static final int FAILURE = 0x80;

    final ModelBroker model = new ModelBroker(this);

    /** Filters that get a SUBACK with a failure. */
    final Set<String> refused = new HashSet<>();

    /** Filters on which the connection is closed. */
    final Set<String> fatal = new HashSet<>();

    /** The filter of each SUBSCRIBE so far. */
    final List<String> subscribeRequests = new ArrayList<>();

    /** Withholds acknowledged messages from a subscriber, by its client ID. */
    BiPredicate<String, Publication> loses = (clientId, message) -> false;

    /** The connection is closed on a larger message. */
    int maxPayloadBytes = Integer.MAX_VALUE;

    /** Like mosquitto 2.0.11, it ignores the client's Receive Maximum. */
    int maxInflight = Integer.MAX_VALUE;

    boolean supportsV5 = true;
    private final List<Publication> history = new ArrayList<>();

    @Override
    public Link.Endpoint accept(Link.Connection transport) {
        return model.accept(transport);
    }

    @Override
    public Verdict onConnect(ModelConnection connection) {
        return connection.v5 && !supportsV5 ? Verdict.reject(UNACCEPTABLE_PROTOCOL_VERSION) : Verdict.ACCEPT;
    }

    @Override
    public int window(int requested) {
        return maxInflight;
    }

    @Override
    public Verdict onSubscribe(ModelConnection connection, MqttTopicSubscription request) {
        subscribeRequests.add(request.topicFilter());
        if (fatal.contains(request.topicFilter())) {
            return Verdict.CLOSE;
        }
        return refused.contains(request.topicFilter()) ? Verdict.reject(FAILURE) : Verdict.ACCEPT;
    }

    @Override
    public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
        return message.payload().length > maxPayloadBytes ? Verdict.CLOSE : Verdict.ACCEPT;
    }

    @Override
    public void routed(Publication message) {
        history.add(message);
    }

    @Override
    public boolean queues(Session session, Outgoing outgoing) {
        return !loses.test(session.clientId, outgoing.message());
    }

    void identifyAsMosquitto() {
        retain(0, "$SYS/broker/version", "mosquitto version 2.0.20");
    }

    void publish(String topic, String payload) {
        model.route(Publication.of(topic, payload, 1, false), null);
    }

    void retain(int qos, String topic, String payload) {
        model.route(Publication.of(topic, payload, qos, true), null);
    }

    /** What a permanent subscriber to this filter would have seen. */
    List<Publication> published(String filter) {
        TopicFilter matching = new TopicFilter(filter);
        return history.stream()
                .filter(message -> matching.matches(message.topic()))
                .toList();
    }

    List<String> values(String filter) {
        return published(filter).stream().map(Publication::text).toList();
    }

    List<Integer> qosLevels(String filter) {
        return published(filter).stream().map(Publication::qos).toList();
    }

    Set<String> clientIds() {
        return Set.copyOf(model.sessions.keySet());
    }

    Set<String> filtersOf(String clientId) {
        return Set.copyOf(model.sessions.get(clientId).subscriptions.keySet());
    }

    /** Restarts without persistence. */
    void restart() {
        model.restart();
        history.clear();
    }
}
