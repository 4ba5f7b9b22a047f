package dev.mqttdq.ingress;

import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.message.TopicMove;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.store.DropReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Decides which received messages are stored, and counts those that are dropped. A rejected message is acknowledged,
 * because the broker would otherwise redeliver it forever. Belongs to one receiving thread at a time,
 * except where a method
 * says otherwise.
 */
final class MessageFilter {

    static final String LOOP_PROBLEM = "messages come back that were forwarded max_hops times before";

    private static final long LOOP_VISIBLE_NANOS = Duration.ofMinutes(1).toNanos();

    private final LocalSubscription subscription;
    private final SessionStore sessions;
    private final TopicMove move;
    private final EnqueueCounter enqueued;
    private final SourceMonitor monitor;
    private final LongSupplier nanoTime;
    private final OverlapDeduplicator overlaps;
    private final Echoes echoes;

    /** Filters of an earlier configuration, for which the session may still deliver messages. */
    private final TopicFilters earlierFilters;

    /** The {@code $queue/} filters for which no message has shown yet that the broker really has such a queue. */
    private final List<TopicFilter> unprovenQueues = new ArrayList<>();

    private volatile BooleanSupplier storeQos0 = () -> true;
    private volatile long lastLoopNanos;

    MessageFilter(
            LocalSubscription subscription,
            SessionStore sessions,
            TopicMove move,
            EnqueueCounter enqueued,
            SourceMonitor monitor,
            ClientRuntime runtime) {
        this.subscription = subscription;
        this.sessions = sessions;
        this.move = move;
        this.enqueued = enqueued;
        this.monitor = monitor;
        nanoTime = runtime.loop()::nanoTime;
        echoes = new Echoes(runtime, monitor);
        overlaps = new OverlapDeduplicator(subscription);
        Stream<String> ofSource = sessions
                .clientIds(subscription.bridge(), subscription.source().server())
                .stream()
                .flatMap(key -> sessions.earlierFilters(subscription.withClientId(key)).stream());
        Stream<String> ofFormerServers = sessions.servers().undrainedOf(subscription).stream()
                .flatMap(session -> session.filters().stream())
                .filter(onWire -> !subscription.subscribedFilters().contains(onWire));
        earlierFilters = LocalSubscription.withoutShareGroup(
                Stream.concat(ofSource, ofFormerServers).toList());
        subscription.filters().stream()
                .filter(one -> one.brokerQueue().isPresent())
                .forEach(unprovenQueues::add);
        lastLoopNanos = nanoTime.getAsLong() - LOOP_VISIBLE_NANOS;
    }

    /** The condition is evaluated for each QoS 0 message. Any thread may call. */
    void storeQos0If(BooleanSupplier condition) {
        storeQos0 = condition;
    }

    /** Whether a message was recently dropped for {@code max_hops}. Any thread may call. */
    boolean isLooping() {
        return nanoTime.getAsLong() - lastLoopNanos < LOOP_VISIBLE_NANOS;
    }

    /** Whether a configured filter matches the topic. */
    boolean matches(String topic) {
        return subscription.wanted().filter().matches(topic);
    }

    /** @param includeOwn whether to accept a message that this site has forwarded before */
    boolean accepts(InboundPublish publish, boolean includeOwn) {
        Selection wanted = subscription.wanted();
        String topic = publish.topic();
        if (!unprovenQueues.isEmpty()) {
            proveQueues(topic);
        }
        if ((wanted.excludes(topic) && !move.keeps(topic, topic)) || overlaps.isDuplicate(publish)) {
            return false;
        }
        if (publish.skipped() != null) {
            discard(topic, publish.skipped());
            return false;
        }
        if (wanted.site() != null
                && wanted.isEcho(publish.properties(), publish.payload(), includeOwn)
                && echoes.skips(wanted.site(), topic, publish.properties())) {
            return false;
        }
        if (!matches(topic) && !acceptsUnmatched(topic)) {
            return false;
        }
        if (wanted.isLooping(publish.properties())) {
            enqueued.drop(DropReason.LOOP, topic, Selection.LOOP_CAUSE);
            lastLoopNanos = nanoTime.getAsLong();
            return false;
        }
        if (publish.qos() == Qos.AT_MOST_ONCE && !storeQos0.getAsBoolean()) {
            enqueued.drop(DropReason.OFFLINE);
            return false;
        }
        return true;
    }

    private void proveQueues(String topic) {
        for (TopicFilter queue : List.copyOf(unprovenQueues)) {
            if (queue.delivers(topic) && !arrivesWithoutQueues(topic)) {
                unprovenQueues.remove(queue);
                monitor.queueObserved(queue, true);
            } else if (queue.deliversWithoutQueues(topic)) {
                monitor.queueObserved(queue, false);
            }
        }
    }

    private boolean arrivesWithoutQueues(String topic) {
        return Stream.concat(subscription.wanted().filter().all().stream(), earlierFilters.all().stream())
                .anyMatch(filter -> filter.deliversWithoutQueues(topic));
    }

    /**
     * Decides on a topic that no configured filter matches. It may match an earlier filter, or the broker may have
     * rewritten it.
     */
    private boolean acceptsUnmatched(String topic) {
        Selection wanted = subscription.wanted();
        if (move.keeps(topic, topic)) {
            return true;
        }
        if (earlierFilters.matches(topic)) {
            // Keep the message in two cases. While the instances have different configurations, the earlier filter may
            // be the one that another instance wants. And a queue at the broker deletes an acknowledged message for all
            // its consumers, so dropping it here would lose it.
            boolean needed = !sessions.callbacks().mayUnsubscribe()
                    || wanted.filter().hasBrokerQueue()
                    || earlierFilters.hasBrokerQueue();
            if (!needed) {
                enqueued.drop(
                        DropReason.FILTER_REMOVED, topic, "its filter was removed, and has moved to no other bridge");
            }
            return needed;
        }
        if (wanted.filter().mayDeliverRewritten(topic)) {
            return !wanted.excluded().matchesWithoutDots(topic);
        }
        discard(
                DropReason.UNMATCHED,
                topic,
                "its topic matches no configured filter",
                "Add a filter for the topic as the broker delivers it");
        return false;
    }

    /** Counts a QoS 0 message that arrived after DISCONNECT and cannot be stored. */
    void tooLate(String topic) {
        enqueued.drop(
                DropReason.OFFLINE, topic, "it arrived during the shutdown, behind messages that were not stored yet");
    }

    /** Counts a message that a shared or closing connection discarded, and that the broker will not redeliver. */
    void overflowed(String topic) {
        discard(
                DropReason.OVERFLOW,
                topic,
                "it could not be stored, and the connection had to keep reading, for its other users or to reconnect",
                "Publish with QoS 1 and keep " + subscription.source().key() + ".session_expiry_s above 0");
    }

    private void discard(String topic, InboundPublish.Skipped skipped) {
        String limit = subscription.source().key() + ".max_packet_size";
        switch (skipped.defect()) {
            case TOO_LARGE ->
                discard(
                        DropReason.TOO_LARGE,
                        topic,
                        "it has " + skipped.packetBytes() + " bytes, more than " + limit,
                        "Raise " + limit + ", and the heap size if necessary");
            case INVALID_TOPIC ->
                discard(
                        DropReason.INVALID_TOPIC,
                        topic,
                        "its topic is empty or contains +, # or NUL",
                        "Change the publisher's topic; RabbitMQ turns * into +");
            case MALFORMED_PROPERTIES ->
                discard(
                        DropReason.MALFORMED,
                        topic,
                        "its MQTT 5 properties cannot be decoded",
                        "Correct the publisher, or report the fault to the broker's vendor");
        }
    }

    private void discard(DropReason reason, String topic, String cause, String advice) {
        monitor.messageDiscarded(
                "a message for " + Printable.of(topic) + " was dropped (" + reason.label() + "): " + cause, advice);
        enqueued.drop(reason, topic, cause);
    }
}
