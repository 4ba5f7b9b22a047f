package dev.mqttdq.queues;

import dev.mqttdq.lifecycle.History;

/** A queue and how it is doing. */
public record QueueView(QueueDefinition definition, QueueStats stats, boolean paused) {

    /** What is noted of it. */
    History.Sample sample() {
        String status = stats.problem() != null ? "error" : stats.localConnected() ? "ok" : "disconnected";
        return new History.Sample(
                definition.name(), stats.enqueued(), stats.acked(), stats.dropped(), stats.messages(), status);
    }
}
