package dev.mqttdq.cluster.view;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of an instance's message queues, as it reports it to peers in JSON. Fields may be added, but must never
 * change their name or meaning.
 *
 * @param instance the ID of its process
 * @param queues whether it has any
 * @param leaving the queues that another instance owns, but for which it still has messages
 * @param endpoint the endpoint of its listener; null while that accepts no connections
 * @param routed identifies the shared queues that its listener feeds
 * @param outlines the {@link #outline} of each queue that peers cannot know otherwise
 * @param relayProblems describes its failing relays, by queue
 */
public record QueueNode(
        String instance,
        boolean queues,
        List<String> leaving,
        @Nullable PeerListenerEndpoint endpoint,
        List<String> routed,
        List<Map<String, Object>> outlines,
        Map<String, String> relayProblems) {

    /** The path of this endpoint on the REST API port; only for peers. */
    public static final String PATH = "/api/v5/queues/node";

    /** Receives a batch of a former owner's backlog. */
    public static final String BACKLOG = PATH + "/backlog";

    /** Receives a batch of dead letters. */
    public static final String DEAD_LETTERS = PATH + "/dead-letters";

    public QueueNode {
        leaving = List.copyOf(leaving);
    }

    /** The settings that other instances act on, under their keys in the configuration. */
    public static Map<String, Object> outline(MessageQueueSettings queue) {
        return Map.of(
                "name",
                queue.name(),
                "topic_filter",
                queue.topicFilter().value(),
                "is_lastvalue",
                queue.lastValue(),
                "group_levels",
                queue.groupLevels(),
                "consumers",
                queue.servesDevices() ? "devices" : "",
                "ack_timeout",
                queue.ackTimeout().toMillis() + "ms",
                "outcome_queue",
                Objects.requireNonNullElse(queue.outcomeQueue(), ""),
                "dead_letter_queue",
                Objects.requireNonNullElse(queue.deadLetterQueue(), ""),
                "renamed_from",
                Objects.requireNonNullElse(queue.renamedFrom(), ""));
    }

    /** Only the fields whose change moves queues or relays. */
    public QueueNode placement() {
        return new QueueNode(instance, queues, leaving, endpoint, routed, List.of(), Map.of());
    }
}
