package dev.mqttdq.ingress.direct;

import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Takes the messages that clients publish at the listener. Called on the listener's thread, and never blocks. */
public interface PublishTarget {

    /** False if messages of this topic have to wait, as for a bridge that still runs with its earlier filters. */
    boolean takes(String topic);

    /**
     * Whether this target rejects messages only because it has given up waiting for the instance or broker to which it
     * forwards them.
     */
    default boolean isUnreachable() {
        return false;
    }

    /** Whether it is full, and so holds up publishers of topics that overlap these filters. */
    default boolean blocks(TopicFilters filters) {
        return false;
    }

    /**
     * Stores messages in the order of the calls. Completes, on any thread, when all are durable or skipped by a
     * setting.
     *
     * @return the indexes of those that can never be stored; fails if the batch has to be sent again
     */
    CompletableFuture<BitSet> store(List<InboundPublish> publishes);
}
