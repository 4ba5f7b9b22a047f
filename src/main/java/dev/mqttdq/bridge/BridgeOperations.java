package dev.mqttdq.bridge;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.lifecycle.ScaleDown;
import dev.mqttdq.message.TestMessage;
import dev.mqttdq.replay.Replays;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.OrphanQueue;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The bridges of this instance, and the operator actions that do not change the configuration. Thread-safe. Each call
 * returns when it has taken effect, and throws {@link UnknownBridgeException} if no enabled bridge or orphaned queue
 * (one that a removed or disabled bridge has left) has the name.
 */
public interface BridgeOperations {

    /** Every configured bridge that no other instance owns, disabled ones too, by name. */
    List<BridgeSnapshot> bridges();

    /** The configured bridges that are missing from the reports of all nodes. */
    List<BridgeSnapshot> allExcept(Set<String> reported);

    /**
     * The root log of an enabled bridge or an orphaned queue, by which the storage engine identifies it and finds its
     * owner.
     */
    Optional<LogId> unit(String bridge);

    /**
     * Stops publishing. The connections stay open and messages are still stored. A pause is stored, and lasts
     * until {@link #resume}.
     */
    void pause(String bridge, Pause pause);

    /** Ends a pause, subscribes again after {@link ScaleDown#drain}, and includes a {@link #retry}. */
    void resume(String bridge);

    /**
     * Ends the back-off of the connections to the bridge's source and remote, so that they reconnect at once. The
     * limits on connection attempts that prevent a ban still apply.
     */
    void retry(String bridge);

    /** Tracks a test message that is about to pass through a bridge, instead of any earlier one. */
    TestMessage follow(String bridge);

    /**
     * Shows a failed test of a bridge's source broker as a warning, until a test passes or the source changes. Does
     * nothing if the bridge was removed, or got another source, during the test.
     *
     * @param failure its cause and remedy; null if the test passed
     */
    void recordFirstHop(BridgeSettings tested, @Nullable String failure);

    /**
     * The tap on the messages that this instance delivers. It stays the same for as long as the bridge is configured.
     */
    DeliveryTap tap(String bridge);

    /**
     * The stored messages of a bridge.
     *
     * @throws StorageException if it is not running
     */
    QueueContents contents(String bridge);

    /**
     * The delivered messages that a bridge keeps; empty if it keeps none.
     *
     * @throws StorageException if it is not running
     */
    Optional<Replays> replays(String bridge);

    /** Queues on disk that belong to no configured bridge, by bridge and directory. */
    List<OrphanQueue> orphans();

    /** The pause that is stored under this name, also if its bridge was removed or disabled. It reads the disk. */
    Optional<Pause> storedPause(String bridge);

    /** Opens the orphaned queues of this name and counts their messages, including dead letters. */
    long orphanedMessages(String bridge);

    /** Counts the delivered messages that the orphaned queues of this name still keep. */
    long orphanedCopies(String bridge);

    /** Deletes every orphaned queue of this name, with all messages in it; never the queue of a configured bridge. */
    List<OrphanQueue> purgeOrphans(String bridge);
}
