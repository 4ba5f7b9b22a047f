package dev.mqttdq.cluster.view;

import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of an instance's message queues, as it reports it to peers in JSON. Fields may be added, but must never
 * change their name or meaning.
 *
 * @param instance the ID of its process
 * @param queues whether it has any
 * @param leaving the queues that another instance owns, but for which it still has messages
 * @param endpoint the endpoint of its listener; null while that accepts no connections
 * @param routed identifies the shared queues that its listener feeds; null from a release before 0.7.0
 */
public record QueueNode(
        String instance,
        boolean queues,
        List<String> leaving,
        @Nullable PeerListenerEndpoint endpoint,
        @Nullable List<String> routed) {

    /** The path of this endpoint on the REST API port; only for peers. */
    public static final String PATH = "/api/v5/queues/node";

    /** Receives a single dead letter. Only older releases send to it, during a rolling upgrade. */
    public static final String PUT = PATH + "/messages";

    /** Receives a batch of a former owner's backlog. */
    public static final String BACKLOG = PATH + "/backlog";

    /** Receives a batch of dead letters. */
    public static final String DEAD_LETTERS = PATH + "/dead-letters";

    public QueueNode {
        leaving = List.copyOf(leaving);
    }
}
