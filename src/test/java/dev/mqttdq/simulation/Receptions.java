package dev.mqttdq.simulation;

import dev.mqttdq.simulation.Reach.Event;
import dev.mqttdq.simulation.Reach.Invariant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Demands that one receiver of batches stores each of a sender's copies once. It may store one again only if it
 * restarts before it has saved the position, and either its disk has kept it from saving, or the number of its
 * partitions changes.
 */
final class Receptions {

    private final Reach reach;
    /** Without those whose position may be lost. */
    private final Map<Message, Integer> remembered = new HashMap<>();

    private final List<Message> unsaved = new ArrayList<>();
    private final Set<String> senders = new HashSet<>();
    private boolean saveFailed;
    private boolean openFailed;
    private int partitions;

    Receptions(Reach reach) {
        this.reach = reach;
    }

    /** Returns false if nothing explains this copy. */
    boolean stored(Message message) {
        reach.checked(Invariant.RECEIVED_ONCE);
        if (senders.add(message.route) && senders.size() > 1) {
            reach.occurred(Event.SEVERAL_SENDERS_AT_ONE_RECEIVER);
        }
        unsaved.add(message);
        return remembered.merge(message, 1, Integer::sum) <= message.writes;
    }

    void positionsSaved() {
        unsaved.clear();
        saveFailed = false;
        openFailed = false;
    }

    void saveFailed() {
        saveFailed = true;
    }

    /** It precedes the loading of the positions, and keeps the receiver from saving them afterwards. */
    void openFailed() {
        openFailed = true;
    }

    /** @param configured the number of partitions; 0 if it stays the same */
    void positionsLoaded(int configured) {
        boolean resized = configured > 0 && configured != partitions;
        partitions = resized ? configured : partitions;
        if (saveFailed || resized) {
            for (Message message : unsaved) {
                remembered.merge(message, -1, Integer::sum);
                reach.exemptChecked(
                        Invariant.RECEIVED_ONCE,
                        "the receiver restarted " + (resized ? "with other partitions," : "after a disk fault,")
                                + " before it had saved the position");
            }
            unsaved.clear();
        } else if (!unsaved.isEmpty()) {
            reach.occurred(Event.POSITIONS_FROM_KEYS);
        }
        saveFailed |= openFailed;
        openFailed = false;
    }
}
