package dev.mqttdq.queues.placement;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.message.ApplicationMessage;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The owners of message queues, and requests to them. The default methods describe {@link #ALONE}. Thread-safe and
 * non-blocking.
 */
public interface Instances {

    /** With the disk engine, an instance owns all its queues and knows of no others. */
    Instances ALONE = new Instances() {};

    /** The owner of a queue name, whether or not the queue exists. */
    enum Owner {
        THIS,
        ANOTHER,
        /** A takeover is in progress. */
        UNKNOWN
    }

    default Owner ownerOf(String queue) {
        return Owner.THIS;
    }

    /** Whether all instances have one registry, and queues move between them with their data. */
    default boolean shareStorage() {
        return false;
    }

    /**
     * Identifies the queues of the shared registry for which this instance's listener accepts publishes, whichever
     * instance runs them.
     */
    default List<String> routedQueues() {
        return List.of();
    }

    /** Whether stored dead letters are to be sent to this queue's owner now. */
    default boolean acceptsTransfers(String queue) {
        return false;
    }

    /** The peers from which a consumer of this queue may receive messages. */
    default List<PeerListenerEndpoint> endpoints(String queue) {
        return List.of();
    }

    /** Null unless a peer owns the queue and accepts connections. */
    default @Nullable PeerListenerEndpoint listenerOfOwner(String queue) {
        return null;
    }

    /**
     * The listener of the peer that owns a bridge; null unless a peer owns it and accepts connections. Bridges have
     * owners only with shared storage.
     */
    default @Nullable PeerListenerEndpoint listenerOfOwner(BridgeSettings bridge) {
        return null;
    }

    /** Describes the relays of peers that keep failing to consume this instance's queues. */
    default List<String> relayProblemsOfPeers() {
        return List.of();
    }

    /** Registers a non-blocking listener for changes of the owners and their endpoints. */
    default void whenChanged(Runnable task) {}

    /** Asks a queue's owner whether it has a backlog and no consumer. Fails if the owner does not respond. */
    default CompletableFuture<Boolean> awaitsConsumer(String queue) {
        return CompletableFuture.completedFuture(false);
    }

    /** Asks a queue's owner whether a group has a backlog and no consumer. Fails if the owner does not respond. */
    default CompletableFuture<Boolean> awaitsConsumer(String queue, String group) {
        return CompletableFuture.completedFuture(false);
    }

    /** Yields whether a queue of the shared registry is subscribed at its owner, and so misses no message. */
    default CompletableFuture<Boolean> awaitSubscribed(String queue) {
        return noPeer();
    }

    /** Appends messages in order at the queue's owner, keeping their arrival times. Yields whether all are durable. */
    default CompletableFuture<Boolean> putAll(String queue, List<ApplicationMessage> messages) {
        return noPeer();
    }

    /**
     * Sends dead letters to the owner of their {@code dead_letter_queue}. Yields for each whether it was accepted, or
     * fails if the batch must be retried.
     */
    default CompletableFuture<List<Boolean>> putDeadLetters(String queue, List<DeadLetter> letters) {
        return noPeer();
    }

    /** Sends a request to the queue's owner; fails with a readable cause if it does not respond. */
    default CompletableFuture<Response> send(String queue, Request request) {
        return noPeer();
    }

    /** Sends a request to all peers, and returns the responses by address. */
    default Map<String, CompletableFuture<Response>> sendToPeers(Request request) {
        return Map.of();
    }

    private static <T> CompletableFuture<T> noPeer() {
        return CompletableFuture.failedFuture(new IllegalStateException("no other instance owns a queue"));
    }

    /**
     * A request to the REST API.
     *
     * @param path with its encoded query
     * @param contentType of the body; null without one
     * @param user the authenticated caller
     * @param roles the caller's roles
     */
    record Request(
            String method, String path, @Nullable String contentType, byte[] body, String user, List<String> roles) {}

    /**
     * A peer's response to a {@link Request}.
     *
     * @param messageId the ID of the message that the request has stored; null if it stored none
     */
    record Response(
            int status,
            String contentType,
            byte[] body,
            @Nullable String messageId) {}
}
