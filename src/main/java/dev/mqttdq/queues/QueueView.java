package dev.mqttdq.queues;

import dev.mqttdq.lifecycle.History;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.response.queue.QueueStats;
import java.util.List;

/**
 * A queue and its statistics.
 *
 * @param sourceNotices the warnings about its source that are not a problem, each with its remedy
 */
public record QueueView(QueueDefinition definition, QueueStats stats, boolean paused, List<String> sourceNotices) {

    History.Sample sample() {

        return new History.Sample(
                definition.name(), stats.enqueued(), stats.acked(), stats.dropped(), stats.messages(), status());
    }

    private String status() {
        if (stats.hasCriticalProblem()) {
            return "error";
        }
        if (!stats.localConnected()) {
            return "disconnected";
        }
        return stats.problem() == null ? "ok" : "partial";
    }
}
