package dev.mqttdq.egress.deadletter;

import dev.mqttdq.loop.Waiter;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.Printable;
import dev.mqttdq.status.LossDetector;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSettings.Growth;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.StoredMessages.Place;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The undeliverable messages of a bridge or message queue. They stay on disk until they are resent, deleted, or evicted
 * by newer ones. They are as crash-safe as the backlog: a message is always in one of the two, and briefly in both.
 *
 * <p>Thread-safe. The partition is opened with the first dead letter.
 */
public final class DeadLetters {

    private final BiFunction<PartitionSettings, QueueCounters, CompletableFuture<PartitionQueue>> opener;
    private final QueueCounters counters = new QueueCounters();
    private final LossDetector drops = new LossDetector(() -> counters.ownDrop(DropReason.LIMIT));
    private final AtomicLong unwrittenBytes = new AtomicLong();
    private final boolean existed;
    private long maxBytes;
    private boolean automatic;
    private boolean compresses;
    private long evictionsTaken;
    private @Nullable CompletableFuture<PartitionQueue> queue;
    private volatile @Nullable String last;

    /**
     * @param stored whether the partition exists already
     * @param maxBytes the size above which the oldest are dropped; 0 keeps none
     * @param automatic whether they may exceed that size while the volume has room
     * @param opener opens the partition asynchronously
     */
    public DeadLetters(
            boolean stored,
            long maxBytes,
            boolean automatic,
            BiFunction<PartitionSettings, QueueCounters, CompletableFuture<PartitionQueue>> opener) {

        this.maxBytes = maxBytes;
        this.automatic = automatic;
        this.opener = opener;
        existed = stored;
        if (stored) {
            open();
        }
    }

    private CompletableFuture<PartitionQueue> open() {
        CompletableFuture<PartitionQueue> present = queue;
        if (present == null) {
            present = opener.apply(settings(), counters);
            queue = present;
        }
        return present;
    }

    private PartitionSettings settings() {
        return PartitionSettings.ofQueue(false, true, new QueueLimits(Long.MAX_VALUE, maxBytes, Long.MAX_VALUE))
                .growing(automatic ? Growth.DEAD_LETTERS : Growth.NONE)
                .compressing(compresses);
    }

    /** The topic and reason of the latest dead letter; null if there was none, or all were resent or deleted. */
    public synchronized @Nullable String last() {
        return maxBytes > 0 && count() == 0 ? null : last;
    }

    /** @param whenDone runs when it is on disk or will not be stored; never if the service stops first */
    public void keep(DeadLetter letter, Runnable whenDone) {
        last = Printable.of(letter.message().topic()) + ": " + letter.reason().label() + ": " + letter.detail();
        synchronized (this) {
            if (maxBytes == 0) {
                whenDone.run();
                return;
            }
            long bytes = sizeOf(letter.message(), letter.detail());
            unwrittenBytes.addAndGet(bytes);
            Runnable written = () -> {
                unwrittenBytes.addAndGet(-bytes);
                whenDone.run();
            };
            // The appends are chained to keep their order, because a future runs its dependents last in, first out.
            queue = open().thenApply(partition -> {
                append(letter, written, partition);
                return partition;
            });
        }
    }

    private static void append(DeadLetter letter, Runnable whenDone, PartitionQueue partition) {
        partition.append(letter.message(), letter.toKey(), new AppendListener() {

            @Override
            public void stored() {
                whenDone.run();
            }

            @Override
            public void failed(StorageException reason) {
                // At shutdown the message stays in its queue. One that is too large for the disk is lost.
                if (reason.kind() != StorageException.Kind.CLOSED) {
                    whenDone.run();
                }
            }
        });
    }

    /**
     * Whether this message would fill the dead letters beyond three quarters of their limit; the last quarter is left
     * for other causes. Of an automatic limit only the guaranteed part counts, because the rest is given up when the
     * backlog needs the space. It is also true while the size of the stored letters is unknown, and false if none are
     * kept.
     */
    public synchronized boolean isNearlyFull(ApplicationMessage message, String detail) {
        if (maxBytes == 0) {
            return false;
        }
        // Read before the snapshot, so that a letter that is being written counts twice rather than not at all.
        long needed = unwrittenBytes.get() + sizeOf(message, detail);
        PartitionQueue open = opened();
        PartitionSnapshot stored = open == null ? PartitionSnapshot.empty(null, existed) : open.snapshot();
        return stored.broken() || stored.liveBytes() + needed > maxBytes / 4 * 3;
    }

    /** An estimate of a letter's size on disk. */
    private static long sizeOf(ApplicationMessage message, String detail) {
        return (long) message.weight() + detail.length();
    }

    /** Whether the oldest were recently dropped at the size limit. */
    public boolean isDropping(long nowNanos) {
        return drops.hasRecentLoss(false, nowNanos);
    }

    /** Like {@link #isDropping}, but false once the loss has ended. */
    public boolean isStillDropping(long nowNanos) {
        return isDropping(nowNanos) && drops.isOngoing(nowNanos);
    }

    /** The number dropped at the size limit since the last call. */
    public synchronized long takeEvictions() {
        long before = evictionsTaken;
        evictionsTaken = counters.ownDrop(DropReason.LIMIT);
        return evictionsTaken - before;
    }

    /** Completes, also after a failure, once {@link #count} includes the letters that were stored earlier. */
    public synchronized CompletableFuture<?> whenCounted() {
        return queue == null ? CompletableFuture.completedFuture(null) : queue.handle((open, failure) -> open);
    }

    public long count() {
        PartitionQueue open = opened();
        return open == null ? 0 : open.snapshot().messages();
    }

    private synchronized @Nullable PartitionQueue opened() {
        return queue == null || !queue.isDone() || queue.isCompletedExceptionally() ? null : queue.join();
    }

    /** The stored dead letters; {@link #letter} decodes them. */
    public StoredMessages messages() {
        PartitionQueue open = opened();
        return new StoredMessages(open == null ? List.of() : List.of(open));
    }

    /** Decodes one of the {@link #messages}. */
    public static DeadLetter letter(StoredMessage stored) {
        return DeadLetter.of(stored.message(), Objects.requireNonNull(stored.key()));
    }

    /**
     * Moves dead letters to the end of the backlog. Blocks until they are stored there.
     *
     * @param target stores a dead letter, and notifies the listener
     * @return the number moved
     * @throws StorageException if they cannot be written or deleted
     */
    public int resend(List<Found> found, BiConsumer<DeadLetter, AppendListener> target) {
        return resend(messages(), found, target);
    }

    /**
     * Like {@link #resend(List, BiConsumer)}, for letters that are stored elsewhere, such as in a
     * {@code dead_letter_queue}.
     */
    public static int resend(StoredMessages from, List<Found> found, BiConsumer<DeadLetter, AppendListener> target) {
        List<CompletableFuture<Place>> moved =
                found.stream().map(one -> append(one, target)).toList();
        return from.delete(moved.stream().map(StoredMessages::answer).toList(), DropReason.RESENT);
    }

    private static CompletableFuture<Place> append(Found found, BiConsumer<DeadLetter, AppendListener> target) {
        CompletableFuture<Void> stored = new CompletableFuture<>();
        target.accept(letter(found.stored()), AppendListener.of(stored));
        return stored.thenApply(done -> found.place());
    }

    public synchronized void reconfigure(long maxBytes, boolean automatic, boolean compresses) {
        this.automatic = automatic;
        this.maxBytes = maxBytes;
        this.compresses = compresses;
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
