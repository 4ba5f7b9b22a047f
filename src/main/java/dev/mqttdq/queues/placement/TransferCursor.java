package dev.mqttdq.queues.placement;

import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.StoredMessages.Place;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a store in batches for a transfer to another instance. A message is deleted only after the receiver has stored
 * it. One that is rejected stays, and does not block later ones. Not thread-safe.
 */
public final class TransferCursor {

    private static final int MAX_BATCH_MESSAGES = 500;

    private @Nullable Place next;

    /** Returns the same batch until it is settled. */
    public List<Found> nextBatch(StoredMessages store) {
        return store.find(message -> true, MAX_BATCH_MESSAGES, next).found();
    }

    /**
     * Moves past a batch that the receiver has answered, and deletes the messages that it stored.
     *
     * @param accepted tests whether the receiver stored the message at an index of the batch
     */
    public void settle(StoredMessages store, List<Found> batch, IntPredicate accepted) {
        // Advance before deleting. If the delete fails on a bad disk, a retry must not send the batch to the receiver
        // again.
        Place last = batch.get(batch.size() - 1).place();
        next = new Place(last.partition(), last.offset() + 1);
        store.delete(IntStream.range(0, batch.size())
                .filter(accepted)
                .mapToObj(index -> batch.get(index).place())
                .toList());
    }
}
