package dev.mqttdq.message;

import java.util.List;

/**
 * The topics that a configuration change has moved from one bridge to other bridges at the same source. The old bridge
 * stays subscribed until the others have subscribed, and still stores the messages on those topics that its session
 * holds. The move then causes duplicates instead of a gap. Thread-safe.
 */
public interface TopicMove {

    TopicMove NONE = new TopicMove() {};

    /** Where other bridges send the topics that they take over. */
    enum Destination {
        NONE,
        SAME_REMOTE,
        OTHER_REMOTE
    }

    /**
     * Where the topics of a filter that the bridge had before are sent now. If they have several destinations,
     * {@code OTHER_REMOTE} takes precedence.
     */
    default Destination destinationOf(TopicFilter earlier) {
        return Destination.NONE;
    }

    /**
     * Whether to store a message that the bridge's settings no longer select. Does not block.
     *
     * @param wireTopic the topic at the source, which differs for a message from a batch
     */
    default boolean keeps(String wireTopic, String topic) {
        return false;
    }

    /** The bridges that have yet to subscribe to the moved topics. Never call it on an I/O thread. */
    default List<String> awaited() {
        return List.of();
    }

    /**
     * Whether the move was made by a reload while the service was running, so that no downtime has left a backlog at
     * the source.
     */
    default boolean isFromReload() {
        return false;
    }

    default boolean isFinished() {
        return true;
    }

    /**
     * Ends the move, once the bridge has received all that its session held from before the other bridges subscribed.
     * From then on, {@code exclude_topic} applies again.
     */
    default void finish() {}
}
