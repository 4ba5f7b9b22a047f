package dev.mqttdq.egress;

import dev.mqttdq.loop.Waiter;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.message.Printable;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.StoredMessages.Place;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What the remote of a bridge, or the consumers of a message queue, do not take, on disk until somebody sends it again or deletes
 * it, or newer ones need its room. As safe from a crash as what waits: a message is in one of both at any time, or in both for a
 * moment.
 *
 * <p>Thread-safe. The partition for them is opened when there is the first one.
 */
public final class DeadLetters {

    private final Function<PartitionSettings, CompletableFuture<PartitionQueue>> opener;
    private long mostBytes;
    private @Nullable CompletableFuture<PartitionQueue> queue;
    private volatile @Nullable String last;

    /**
     * @param stored whether the partition exists already
     * @param mostBytes the oldest go beyond; 0 keeps none
     * @param opener begins to open it
     */
    public DeadLetters(
            boolean stored, long mostBytes, Function<PartitionSettings, CompletableFuture<PartitionQueue>> opener) {

        this.mostBytes = mostBytes;
        this.opener = opener;
        if (stored) {
            open();
        }
    }

    private CompletableFuture<PartitionQueue> open() {
        CompletableFuture<PartitionQueue> present = queue;
        if (present == null) {
            present = opener.apply(settings());
            queue = present;
        }
        return present;
    }

    private PartitionSettings settings() {
        return PartitionSettings.ofQueue(false, true, new QueueLimits(Long.MAX_VALUE, mostBytes, Long.MAX_VALUE));
    }

    /** What the remote did not take last, with the reason; null where all that was kept of it is sent again or deleted. */
    public synchronized @Nullable String last() {
        return mostBytes > 0 && count() == 0 ? null : last;
    }

    /** @param whenKept run when it is on disk, or not to be kept; never where the service ends before */
    public void keep(DeadLetter letter, Runnable whenKept) {
        last = Printable.of(letter.message().topic()) + ": " + letter.reason().label() + ": " + letter.detail();
        synchronized (this) {
            if (mostBytes == 0) {
                whenKept.run();
                return;
            }
            // Each behind the one before: a future that several wait for serves the last first.
            queue = open().thenApply(kept -> {
                append(letter, whenKept, kept);
                return kept;
            });
        }
    }

    private static void append(DeadLetter letter, Runnable whenKept, PartitionQueue kept) {
        kept.append(letter.message(), letter.note(), new AppendListener() {

            @Override
            public void stored() {
                whenKept.run();
            }

            @Override
            public void failed(StorageException reason) {
                // Where the service ends it finds the message where it was; one that is too large for the disk is lost.
                if (reason.kind() != StorageException.Kind.CLOSED) {
                    whenKept.run();
                }
            }
        });
    }

    public long count() {
        PartitionQueue open = opened();
        return open == null ? 0 : open.snapshot().messages();
    }

    private synchronized @Nullable PartitionQueue opened() {
        return queue == null || !queue.isDone() || queue.isCompletedExceptionally() ? null : queue.join();
    }

    /** They themselves; {@link #letter} reads them. */
    public StoredMessages messages() {
        PartitionQueue open = opened();
        return new StoredMessages(open == null ? List.of() : List.of(open));
    }

    /** What was noted about one of the {@link #messages}. */
    public static DeadLetter letter(StoredMessage stored) {
        return DeadLetter.of(stored.message(), Objects.requireNonNull(stored.key()));
    }

    /**
     * Has some sent again, behind all that waits; blocks until the disk has them there.
     *
     * @param target the partition of a message
     * @return how many
     * @throws StorageException where a disk does not take or find them
     */
    public int resend(List<Found> found, @Nullable String key, Function<BridgeMessage, PartitionQueue> target) {
        List<CompletableFuture<Place>> moved = found.stream()
                .map(one -> append(one, key, target.apply(one.stored().message())))
                .toList();
        return messages().delete(moved.stream().map(StoredMessages::answer).toList());
    }

    private static CompletableFuture<Place> append(Found found, @Nullable String key, PartitionQueue target) {
        CompletableFuture<Void> stored = new CompletableFuture<>();
        target.append(found.stored().message(), key, AppendListener.of(stored));
        return stored.thenApply(done -> found.place());
    }

    public synchronized void reconfigure(long mostBytes) {
        this.mostBytes = mostBytes;
        if (queue != null) {
            var unused = queue.thenAccept(open -> open.reconfigure(settings()));
        }
    }

    /** Closes the partition, also one that is still being opened; blocks. */
    public void close(Waiter waiter) {
        CompletableFuture<PartitionQueue> begun;
        synchronized (this) {
            begun = queue;
        }
        if (begun != null) {
            waiter.awaitCompletion(begun);
            if (!begun.isCompletedExceptionally()) {
                begun.join().close();
            }
        }
    }
}
