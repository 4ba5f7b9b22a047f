package dev.mqttdq.api.messages;

import dev.mqttdq.api.messages.Selection.Progress;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.QueueOperations;
import dev.mqttdq.queues.QueuedValues;
import dev.mqttdq.response.messages.Resent;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StoredMessages.Found;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Resends those dead letters that displace no queued message, and leaves the others where they are. Belongs to one
 * request. Its room is measured once, so that no dead letter overtakes one of its topic that was refused.
 */
final class Resending {

    private final QueueContents target;
    private final Map<PartitionQueue, Room> rooms = new HashMap<>();
    private long refused;
    private @Nullable String problem;

    Resending(QueueContents target) {
        this.target = target;
    }

    /** Returns the number that were resent. */
    int resend(List<Found> letters) {
        List<Found> accepted = new ArrayList<>();
        for (Found letter : withoutOutdated(letters)) {
            ApplicationMessage message = letter.stored().message();
            PartitionQueue partition = target.partitionOf(message.topic());
            // A partition that waits at its limit drops nothing.
            String limit = partition.settings().waitsWhenFull()
                    ? null
                    : rooms.computeIfAbsent(partition, Room::new).claim(message);
            if (limit == null) {
                accepted.add(letter);
            } else {
                refuse("the queue would drop other messages, because " + limit);
            }
        }
        return target.resend(accepted);
    }

    private List<Found> withoutOutdated(List<Found> letters) {
        if (!(target instanceof QueueOperations queue) || !queue.settings().lastValue()) {
            return letters;
        }
        List<Found> current = new ArrayList<>();
        try (QueuedValues values = queue.valuesFor(
                letters.stream().map(letter -> letter.stored().message()).toList())) {
            for (Found letter : letters) {
                if (values.hasNewer(letter.stored().message())) {
                    refuse("a newer value of the same key is queued");
                } else {
                    current.add(letter);
                }
            }
        }
        return current;
    }

    private void refuse(String reason) {
        refused++;
        problem = problem == null ? reason : problem;
    }

    Resent result(Progress progress) {
        return new Resent(progress.count(), refused, problem, progress.cursor());
    }
}
