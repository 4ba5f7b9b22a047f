package dev.mqttdq.queues.placement;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.OrderKey;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The owners of message queues in a cluster, and requests to them. Thread-safe and non-blocking. */
public interface Instances {

    /** The owner of a queue name, whether or not the queue exists. */
    enum Owner {
        THIS,
        ANOTHER,
        /** This instance has not found itself in the peer list yet, or a takeover is in progress. */
        UNKNOWN
    }

    /**
     * Rendezvous hashing: the owner is the instance whose address has the highest hash with the name. That needs no
     * election, and a changed peer list moves as few queues as possible.
     */
    static ServerAddress owner(String queue, List<ServerAddress> instances) {
        return Collections.max(
                instances,
                Comparator.<ServerAddress>comparingInt(
                                address -> OrderKey.partition(address + "/" + queue, Integer.MAX_VALUE))
                        .thenComparing(ServerAddress::toString));
    }

    /** The result is the same on all instances that have the same peer list. */
    Owner ownerOf(String queue);

    /** Whether queues have owners; otherwise each instance has a share of the messages. */
    boolean haveOwners();

    /** Whether all instances have one registry, and queues move between them with their data. */
    default boolean shareStorage() {
        return false;
    }

    /** Identifies the queues of a shared registry to which this instance's listener routes, wherever they run. */
    default List<String> routedQueues() {
        return List.of();
    }

    /** Whether stored dead letters are to be sent to this queue's owner now. */
    default boolean acceptsTransfers(String queue) {
        return ownerOf(queue) == Owner.ANOTHER;
    }

    /** The peers that may hold messages of a queue: its owner and its former owners. */
    List<PeerListenerEndpoint> endpoints(String queue);

    /** Null unless a peer owns the queue and accepts connections. */
    default @Nullable PeerListenerEndpoint listenerOfOwner(String queue) {
        return null;
    }

    /** The same for a bridge. Only with shared storage do bridges have owners. */
    default @Nullable PeerListenerEndpoint listenerOfOwner(BridgeSettings bridge) {
        return null;
    }

    /**
     * The queues that peers own, as they last reported them, by their present and former names. Each has only the
     * settings that decide on a subscription. Empty if all instances have one registry.
     */
    default Map<String, MessageQueueSettings> queuesOfPeers() {
        return Map.of();
    }

    /** Describes the relays of peers that keep failing to consume this instance's queues. */
    default List<String> relayProblemsOfPeers() {
        return List.of();
    }

    /** Whether another instance has queues. */
    boolean haveQueues();

    /** Registers a non-blocking listener for changes of the owners and their endpoints. */
    void whenChanged(Runnable task);

    /** Whether a queue exists at its owner. */
    enum Existence {
        PRESENT,
        MISSING,
        /** The owner did not respond. */
        UNKNOWN
    }

    /** Asks an owner that has a registry of its own whether it has a queue. Never fails. */
    default CompletableFuture<Existence> existence(String queue) {
        return CompletableFuture.completedFuture(Existence.UNKNOWN);
    }

    /** Asks a queue's owner whether it has a backlog and no consumer. Fails if the owner does not respond. */
    default CompletableFuture<Boolean> awaitsConsumer(String queue) {
        return CompletableFuture.completedFuture(false);
    }

    /** Asks a queue's owner whether a group has a backlog and no consumer. Fails if the owner does not respond. */
    default CompletableFuture<Boolean> awaitsConsumer(String queue, String group) {
        return CompletableFuture.completedFuture(false);
    }

    /** Asks the owner to create a queue if it is missing. Yields whether it exists and is subscribed. */
    CompletableFuture<Boolean> createIfMissing(MessageQueueSettings settings);

    /** Appends messages in order at the queue's owner, keeping their arrival times. Yields whether all are durable. */
    CompletableFuture<Boolean> putAll(String queue, List<ApplicationMessage> messages);

    /** Where a queue stores dead letters from another instance. */
    enum Destination {
        /** It stores them as new messages, because it is the sender's {@code dead_letter_queue}. */
        BACKLOG,
        /** It stores them as its own dead letters, because the sender is its former owner. */
        DEAD_LETTERS
    }

    /**
     * Sends dead letters to the queue's owner. Yields for each whether it was accepted, or fails if the batch must be
     * retried.
     */
    CompletableFuture<List<Boolean>> putDeadLetters(String queue, Destination destination, List<DeadLetter> letters);

    /** Sends a request to the queue's owner; fails with a readable cause if it does not respond. */
    CompletableFuture<Response> send(String queue, Request request);

    /** Sends a request to all peers, and returns the responses by address. */
    Map<String, CompletableFuture<Response>> sendToPeers(Request request);

    /** Sends a request to the former owners that may still hold messages of a queue. */
    List<CompletableFuture<Response>> sendToFormerOwners(String queue, Request request);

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

    /** @param messageId of the message that the request has stored, if any */
    record Response(
            int status,
            String contentType,
            byte[] body,
            @Nullable String messageId) {}
}
