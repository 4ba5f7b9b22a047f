package dev.mqttdq.queues;

import dev.mqttdq.config.MessageQueueSettings;
import dev.mqttdq.config.ServerAddress;
import dev.mqttdq.egress.DeadLetter;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.message.TopicHash;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Which of several instances has which message queue, and what they say. Any thread may ask; nothing here waits for them. */
public interface Instances {

    /** Who has the queue of a name, whether there is one or not. */
    enum Owner {
        THIS,
        ANOTHER,
        /** This instance has not found itself among them yet, or a takeover is under way. */
        UNKNOWN
    }

    /**
     * Who of several is to have the queue of a name: the one whose address gives the highest hash together with it. So nobody has to be
     * asked or elected, and another list moves only the queues that it has to.
     */
    static ServerAddress owner(String queue, List<ServerAddress> instances) {
        return Collections.max(
                instances,
                Comparator.<ServerAddress>comparingInt(
                                address -> TopicHash.partition(address + "/" + queue, Integer.MAX_VALUE))
                        .thenComparing(ServerAddress::toString));
    }

    /** The same answer at all instances that have the same list. */
    Owner ownerOf(String queue);

    /** Whether queues have owners at all; else each instance has a share of what is published. */
    boolean haveOwners();

    /** Whether all instances have one registry, and queues move between them with their data. */
    default boolean shareStorage() {
        return false;
    }

    /** Whether stored dead letters are to be sent to this queue's owner now. */
    default boolean acceptsTransfers(String queue) {
        return ownerOf(queue) == Owner.ANOTHER;
    }

    /** Where else there may be messages of a queue: at its owner, and where it was before. */
    List<Entrance> entrances(String queue);

    /** Whether another instance has queues. */
    boolean haveQueues();

    /** Has a task run each time that one of these answers may have changed; it must only hand over. */
    void whenChanged(Runnable task);

    /** Has the owner make a queue where there is none of its name; whether it is there, and misses nothing from now on. */
    CompletableFuture<Boolean> make(MessageQueueSettings settings);

    /** Appends messages in order at the queue's owner, keeping their arrival times. Yields whether all are durable. */
    CompletableFuture<Boolean> putAll(String queue, List<BridgeMessage> messages);

    /** Where a queue stores dead letters from another instance. */
    enum Destination {
        /** As new messages, because it is the sender's {@code dead_letter_queue}. */
        BACKLOG,
        /** As its own dead letters, because the sender is its former owner. */
        DEAD_LETTERS
    }

    /** Sends dead letters to the queue's owner. Yields for each whether it was accepted, or fails if the batch must be retried. */
    CompletableFuture<List<Boolean>> putDeadLetters(String queue, Destination destination, List<DeadLetter> letters);

    /** Puts a request to the owner of a queue; fails, with the reason in words, where that does not answer. */
    CompletableFuture<Answer> ask(String queue, Request request);

    /** Puts a request to all other instances, by address; each fails as above. */
    Map<String, CompletableFuture<Answer>> askOthers(Request request);

    /** Puts a request to all that may have messages of a queue and are not its owner; each fails as above. */
    List<CompletableFuture<Answer>> askFormer(String queue, Request request);

    /**
     * A request to the REST API.
     *
     * @param path with its parameters, as on the wire
     * @param contentType of the body; null for none
     * @param user who has asked this instance
     * @param roles that he has here
     */
    record Request(
            String method, String path, @Nullable String contentType, byte[] body, String user, List<String> roles) {}

    /** What was answered. */
    record Answer(int status, String contentType, byte[] body) {}
}
