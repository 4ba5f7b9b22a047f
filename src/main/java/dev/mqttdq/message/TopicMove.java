package dev.mqttdq.message;

import java.util.List;

/**
 * The topics that an edit has moved from one bridge to others at the same source. The bridge stays subscribed until the
 * others are, and stores what its session holds for them. That gives duplicates instead of a gap. Thread-safe.
 */
public interface TopicMove {

    TopicMove NONE = new TopicMove() {};

    /** Where other bridges send the topics that they take over. */
    enum Destination {
        NONE,
        SAME_REMOTE,
        OTHER_REMOTE
    }

    /** If the topics of an earlier filter have several destinations, another remote counts. */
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

    /** Whether it was made while the service was running, so that no downtime has left a backlog at the source. */
    default boolean isFromReload() {
        return false;
    }

    default boolean isFinished() {
        return true;
    }

    /** The session has caught up with the other bridges' subscriptions, so {@code exclude_topic} applies again. */
    default void finish() {}
}
