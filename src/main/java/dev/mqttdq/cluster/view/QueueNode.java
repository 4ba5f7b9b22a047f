package dev.mqttdq.cluster.view;

import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of an instance's message queues, as it reports it to peers in JSON. Fields may be added, but must never
 * change their name or meaning.
 *
 * @param instance the ID of its process
 * @param queues whether it has any message queues
 * @param endpoint the endpoint of its listener; null while that accepts no connections
 * @param routed identifies the shared queues that its listener feeds
 * @param relayProblems describes its failing relays, by queue
 */
public record QueueNode(
        String instance,
        boolean queues,

        @Nullable PeerListenerEndpoint endpoint,
        List<String> routed,

        Map<String, String> relayProblems) {

    /** The path of this endpoint on the REST API port; only for peers. */
    public static final String PATH = "/api/v5/queues/node";

    /** The path at which the owner of an {@code outcome_queue} receives a batch of outcomes from a peer. */
    public static final String BACKLOG = PATH + "/backlog";

    /** The path at which the owner of a {@code dead_letter_queue} receives a batch of dead letters from a peer. */
    public static final String DEAD_LETTERS = PATH + "/dead-letters/BACKLOG";
}
