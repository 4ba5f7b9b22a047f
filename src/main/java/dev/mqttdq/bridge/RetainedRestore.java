package dev.mqttdq.bridge;

import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueCounters;

/**
 * Decides when the source's retained messages are forwarded again ({@code restore_retained}). A clean session cannot tell whether the
 * remote restarted, so every reconnect counts. The messages pass through the queue, and so never overtake a newer value.
 */
final class RetainedRestore {

    private final QueueCounters counters;
    private long restoredAtReconnects = -1;
    private long poisonMessages;
    private long failedConnects;
    private long backlogEnd;
    private boolean justRequested;

    RetainedRestore(QueueCounters counters) {
        this.counters = counters;
    }

    /** Call periodically while the bridge is fully connected, with its current totals. */
    boolean isDue(long reconnects, long failedConnectsNow) {
        if (justRequested) {
            justRequested = false;
            backlogEnd = counters.enqueue();
        }
        // On a flapping link, restores must not pile up in the queue.
        if (reconnects == restoredAtReconnects || counters.dequeue() < backlogEnd) {
            return false;
        }
        // A retained poison message causes reconnects, and would be restored endlessly.
        long poisonNow = counters.drop(DropReason.HUNG_UP);
        justRequested = restoredAtReconnects < 0 || poisonNow == poisonMessages || failedConnectsNow > failedConnects;
        restoredAtReconnects = reconnects;
        poisonMessages = poisonNow;
        failedConnects = failedConnectsNow;
        return justRequested;
    }
}
