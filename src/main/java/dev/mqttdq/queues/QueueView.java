package dev.mqttdq.queues;

import dev.mqttdq.lifecycle.History;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.response.QueueStats;
import java.util.List;

/**
 * A queue and its statistics.
 *
 * @param sourceNotices the warnings about its source that are not a problem, each with its remedy
 */
public record QueueView(QueueDefinition definition, QueueStats stats, boolean paused, List<String> sourceNotices) {

    History.Sample sample() {
        String status = stats.problem() != null ? "error" : stats.localConnected() ? "ok" : "disconnected";
        return new History.Sample(
                definition.name(), stats.enqueued(), stats.acked(), stats.dropped(), stats.messages(), status);
    }
}
