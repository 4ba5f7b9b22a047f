package dev.mqttdq.queues;

import dev.mqttdq.lifecycle.History;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.response.queue.QueueStats;
import dev.mqttdq.status.Pause;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A queue and its statistics.
 *
 * @param pause null unless it is paused
 * @param sourceNotices the warnings about its source that are not a problem, each with its remedy
 */
public record QueueView(
        QueueDefinition definition,
        QueueStats stats,
        @Nullable Pause pause,
        List<String> sourceNotices) {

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
