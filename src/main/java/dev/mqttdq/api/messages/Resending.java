package dev.mqttdq.api.messages;

import dev.mqttdq.api.messages.Selection.Progress;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.QueueOperations;
import dev.mqttdq.queues.QueuedValues;
import dev.mqttdq.response.messages.Resent;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Resends those dead letters that fit into their queue without making it drop a message, and leaves the others where
 * they are. An instance serves one request. It measures the free space only once, so that space which is freed
 * meanwhile cannot let a dead letter overtake an earlier one of its topic that was refused.
 */
final class Resending {

    private final QueueContents holder;
    private final Map<PartitionQueue, Room> rooms = new HashMap<>();
    private long refused;
    private @Nullable String problem;

    /** @param holder the bridge or queue that stores the letters */
    Resending(QueueContents holder) {
        this.holder = holder;
    }

    /** Resends the dead letters that fit, and returns their number. */
    int resend(List<Found> letters) {
        return holder.resend(fitting(letters, holder));
    }

    /**
     * Moves messages of a {@code dead_letter_queue} back to the queues that dead-lettered them, and returns their
     * number.
     *
     * @param queues finds a queue of this instance by its ID
     */
    int sendBack(List<Found> messages, Function<String, Optional<QueueOperations>> queues) {
        Map<String, List<Found>> byQueue = new HashMap<>();
        for (Found message : messages) {
            String id = Objects.requireNonNullElse(
                    DeadLetter.forwardedBy(message.stored().key()), "");
            byQueue.computeIfAbsent(id, any -> new ArrayList<>()).add(message);
        }
        int resent = 0;
        for (Map.Entry<String, List<Found>> letters : byQueue.entrySet()) {
            QueueOperations origin = queues.apply(letters.getKey()).orElse(null);
            if (origin == null) {
                letters.getValue()
                        .forEach(
                                letter -> refuse(
                                        "their queue is unknown, deleted or at another instance; export and import them instead"));
            } else {
                resent += origin.resend(holder.waiting(), fitting(withoutInflight(letters.getValue()), origin));
            }
        }
        return resent;
    }

    /**
     * Refuses the messages that are in flight to a consumer, because they could not be removed from this queue, and
     * returns the others.
     */
    private List<Found> withoutInflight(List<Found> letters) {
        List<Long> offsets =
                letters.stream().map(letter -> letter.place().offset()).toList();
        Set<Long> inflight =
                StoredMessages.answer(holder.waiting().partitions().get(0).dispatchedAmong(offsets));
        inflight.forEach(offset -> refuse("they are in flight to a consumer"));
        return letters.stream()
                .filter(letter -> !inflight.contains(letter.place().offset()))
                .toList();
    }

    private List<Found> fitting(List<Found> letters, QueueContents target) {
        List<Found> accepted = new ArrayList<>();
        for (Found letter : withoutOutdated(letters, target)) {
            ApplicationMessage message = letter.stored().message();
            PartitionQueue partition = target.partitionOf(message.topic());
            // A partition that applies backpressure at its limit drops nothing, so it needs no check.
            String limit = partition.settings().waitsWhenFull()
                    ? null
                    : rooms.computeIfAbsent(partition, Room::new).claim(message);
            if (limit == null) {
                accepted.add(letter);
            } else {
                refuse("the queue would drop other messages, because " + limit);
            }
        }
        return accepted;
    }

    private List<Found> withoutOutdated(List<Found> letters, QueueContents target) {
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
