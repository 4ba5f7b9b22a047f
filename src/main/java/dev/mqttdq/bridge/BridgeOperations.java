package dev.mqttdq.bridge;

import dev.mqttdq.egress.QueueContents;
import dev.mqttdq.lifecycle.ScaleDown;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.OrphanQueue;
import dev.mqttdq.store.StorageException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The bridges of this instance, and what an operator may do to them while it runs. Nothing of it changes the configuration. Any
 * thread may call; each call returns when it has taken effect, and throws an {@link UnknownBridgeException} where there is no
 * enabled bridge, or no orphaned queue, of the name that it is given.
 */
public interface BridgeOperations {

    /** Every configured bridge that no other instance owns, disabled ones too, by name. */
    List<BridgeSnapshot> bridges();

    /** The configured bridges that are missing from the reports of all nodes. */
    List<BridgeSnapshot> allExcept(Set<String> reported);

    /** The unit of an enabled or orphaned bridge. */
    Optional<LogId> unit(String bridge);

    /**
     * Stops a bridge from sending; its connections stay, and messages go on collecting on disk. Lasts until
     * {@link #resume} or the end of the process, through rebuilds too. The Kafka engine stores it.
     */
    void pause(String bridge);

    /** Lets a paused bridge send again, and one that {@link ScaleDown#drain} took out take messages again. */
    void resume(String bridge);

    /** Looks out for a message that is about to be sent through a bridge; the one before is followed no more. */
    TestMessage follow(String bridge);

    /**
     * The messages of a bridge.
     *
     * @throws StorageException where it does not run
     */
    QueueContents kept(String bridge);

    /** Queues on disk that belong to no configured bridge, by bridge and directory. */
    List<OrphanQueue> orphans();

    /** How many messages wait in the orphaned queues of this name, dead letters among them. They are opened to be counted. */
    long orphanedMessages(String bridge);

    /** Deletes every orphaned queue of this name, with all messages in it; never the queue of a configured bridge. */
    List<OrphanQueue> purgeOrphans(String bridge);
}
