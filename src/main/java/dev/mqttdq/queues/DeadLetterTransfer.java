package dev.mqttdq.queues;

import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.Instances.Owner;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.StoredMessages.Place;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * Sends dead letters to another instance, in order and at least once: each is deleted here after it is stored there.
 * Letters that the receiver rejects stay here and do not block later ones. Confined to the manager's thread.
 */
final class DeadLetterTransfer {

    private static final Logger log = LoggerFactory.getLogger(DeadLetterTransfer.class);
    private static final int MAX_BATCH_MESSAGES = 500;

    private final Instances instances;
    private final Executor managerThread;
    private final RepeatedWarning failures;
    private final Set<ManagedQueue> inFlight = new HashSet<>();
    private final Map<DeadLetters, Progress> progress = new WeakHashMap<>();

    /**
     * How far the transfer to a target queue has got. If the target changes, the transfer starts over, so that the new
     * target is also offered the letters that the old one rejected.
     */
    private record Progress(String target, Place next) {}

    DeadLetterTransfer(Instances instances, Executor managerThread, LongSupplier nanoTime) {
        this.instances = instances;
        this.managerThread = managerThread;
        failures = new RepeatedWarning(nanoTime);
    }

    /** Whether another instance owns the queue's {@code dead_letter_queue}, so that dead letters must be sent there. */
    boolean isForwarded(ManagedQueue queue) {
        String name = queue.definition().settings().deadLetterQueue();
        return name != null && instances.ownerOf(name) == Owner.ANOTHER;
    }

    void forward(ManagedQueue queue) {
        String name = queue.definition().settings().deadLetterQueue();
        if (name != null && !name.equals(queue.name())) {
            send(queue, name);
        }
    }

    private void send(ManagedQueue queue, String target) {
        DeadLetters letters = queue.deadLetters();
        if (letters == null
                || letters.count() == 0
                || inFlight.contains(queue)
                || !instances.acceptsTransfers(target)) {
            return;
        }
        Progress earlier = progress.computeIfPresent(
                letters, (same, known) -> known.target().equals(target) ? known : null);
        Place next = earlier == null ? null : earlier.next();
        List<Found> batch;
        try {
            batch = letters.messages()
                    .find(message -> true, MAX_BATCH_MESSAGES, next)
                    .found();
        } catch (StorageException e) {
            warn(queue, target, e);
            return;
        }
        if (batch.isEmpty()) {
            return;
        }
        inFlight.add(queue);
        var unused = instances
                .putDeadLetters(
                        target,
                        batch.stream()
                                .map(found -> DeadLetters.letter(found.stored()))
                                .toList())
                .thenAcceptAsync(accepted -> settle(letters, target, batch, accepted), managerThread)
                .whenCompleteAsync(
                        (done, failure) -> {
                            inFlight.remove(queue);
                            if (failure == null) {
                                send(queue, target);
                            } else {
                                warn(queue, target, failure);
                            }
                        },
                        managerThread);
    }

    /** Moves past a batch that the receiver has answered, and deletes the letters that it has stored. */
    private void settle(DeadLetters letters, String target, List<Found> batch, List<Boolean> accepted) {
        // Advance before deleting. If the delete fails on a bad disk, a retry must not send the batch to the receiver
        // again.
        Place last = batch.get(batch.size() - 1).place();
        progress.put(letters, new Progress(target, new Place(last.partition(), last.offset() + 1)));
        letters.messages()
                .delete(IntStream.range(0, batch.size())
                        .filter(accepted::get)
                        .mapToObj(index -> batch.get(index).place())
                        .toList());
    }

    private void warn(ManagedQueue queue, String target, Throwable failure) {
        failures.warn(suppressed -> log.warn(
                "Queue {}: cannot transfer dead letters to the owner of queue {} ({}); retrying",
                queue.name(),
                target,
                NestedExceptionUtils.getMostSpecificCause(failure).getMessage()));
    }
}
