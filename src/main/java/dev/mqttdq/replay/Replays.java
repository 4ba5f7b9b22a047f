package dev.mqttdq.replay;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.feed.DeliveryRecord;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the copies that one running bridge keeps of its delivered messages. It limits their disk space, and runs at
 * most one replay of them at a time. Thread-safe.
 */
public final class Replays {

    private static final Logger log = LoggerFactory.getLogger(Replays.class);

    private static final Duration SPACE_CHECK = Duration.ofSeconds(1);

    /** The space that the copies leave free on the volume, so that the backlog can grow until the next check. */
    private static final long HEADROOM_BYTES = 128L << 20;

    /**
     * A <i>gap</i> is the time up to which copies are missing. While copies are being skipped, the saved gap is set
     * this far into the future, so that it need not be written again for each skipped copy.
     */
    private static final Duration GAP_MARGIN = Duration.ofMinutes(1);

    /** The operations of the bridge that a replay needs. */
    public interface Target {

        BridgeSettings settings();

        /** Whether the stored messages of a topic must no longer be sent. */
        boolean excludes(String topic);

        /** Whether a kept message has neither expired nor been excluded. */
        default boolean allows(ApplicationMessage message, long nowMillis) {
            return !excludes(message.topic())
                    && !DeliveredMessages.hasExpired(message, settings().queue().maxAge(), nowMillis);
        }

        /** Why nothing can be sent for now; null if there is no such reason. */
        @Nullable
        String obstacle();

        /** Whether no message waits to be sent. */
        boolean isCaughtUp();

        /** Whether no message that arrived up to this time is still queued or in flight. */
        boolean isSettledThrough(long arrivalMillis);

        void append(ApplicationMessage message, String key, AppendListener listener);

        /** The disk space of the queued messages. */
        long backlogBytes();

        /** Returns the free bytes of the volume; empty if the engine cannot tell. May block. */
        OptionalLong freeBytes();

        /**
         * Stores, for later runs, that copies from before this time are missing. Returns false if that failed. May
         * block.
         */
        boolean saveGap(long millis);
    }

    /**
     * Statistics of the kept copies.
     *
     * @param oldestDeliveryMillis the delivery time of the oldest copy; 0 if none is kept
     * @param skipped the number of messages that were delivered since the bridge started, and of which no copy was kept
     */
    public record Kept(
            long messages,
            long diskBytes,
            long oldestDeliveryMillis,
            long skipped,
            @Nullable String problem) {}

    private final String bridge;
    private final DeliveredMessages kept;
    private final Target target;
    private final ClientRuntime runtime;
    private final AtomicReference<@Nullable Replay> latest = new AtomicReference<>();

    // The limits that were last applied. These fields are confined to the bridge's loop.
    private long limit = Long.MAX_VALUE;
    private boolean replaying;

    // These fields are confined to the bridge's loop too.
    private long savedGapMillis;
    private boolean savingGap;

    public Replays(String bridge, PartitionQueue partition, Target target, ClientRuntime runtime) {
        this.bridge = bridge;
        this.target = target;
        this.runtime = runtime;
        kept = new DeliveredMessages(
                bridge, partition, runtime.messageClock(), runtime.loop()::nanoTime, runtime.loop()::execute);
    }

    public DeliveredMessages delivered() {
        return kept;
    }

    /** Receives each message that the remote has acknowledged. */
    public void published(StoredMessage message, DeliveryRecord how) {
        Replay replay = latest.get();
        if (replay != null && message.origin() instanceof Origin.Replayed) {
            replay.delivered(message.message());
        }
        kept.add(message, how);
    }

    /**
     * Evicts copies when the backlog or the volume needs their space. The check repeats until the bridge's loop is
     * closed.
     */
    public void watchSpace() {
        CompletableFuture.supplyAsync(
                        target::freeBytes, runtime.network().platform().blockingTasks())
                .whenCompleteAsync(
                        (free, failure) -> {
                            // If the free space cannot be measured, assume that only the headroom is free, so that the
                            // copies stop growing.
                            limitToRoom(failure == null ? free : OptionalLong.of(HEADROOM_BYTES));
                            saveGap();
                            runtime.loop().schedule(SPACE_CHECK, this::watchSpace);
                        },
                        runtime.loop()::execute);
    }

    /**
     * Saves the time up to which copies are missing. The write is a separate task, so that a data directory that hangs
     * does not stop the eviction of copies on another volume.
     */
    private void saveGap() {
        long gap = kept.gapMillis();
        if (savingGap || gap <= savedGapMillis) {
            return;
        }
        long ahead = kept.notKept() > 0 ? gap + GAP_MARGIN.toMillis() : gap;
        savingGap = true;
        CompletableFuture.supplyAsync(
                        () -> target.saveGap(ahead),
                        runtime.network().platform().blockingTasks())
                .whenCompleteAsync(
                        (saved, failure) -> {
                            savingGap = false;
                            if (failure != null) {
                                log.error(
                                        "{}: a bug prevented saving since when its kept messages are complete",
                                        bridge,
                                        failure);
                            } else if (saved) {
                                savedGapMillis = ahead;
                            }
                        },
                        runtime.loop()::execute);
    }

    private void limitToRoom(OptionalLong freeBytes) {
        BridgeSettings settings = target.settings();
        double room = (double) settings.bufferPoolSize() * settings.queue().maxTotalBytes() - target.backlogBytes();
        if (freeBytes.isPresent()) {
            room = Math.min(room, (double) kept.snapshot().bytesOnDisk() + freeBytes.getAsLong() - HEADROOM_BYTES);
        }
        // Leave room for one more segment, because evicted copies stay on disk until their whole segment is deleted.
        double evictedBytes = Math.min(room / 2, DeliveredMessages.segmentBytes(settings.queue()));
        applyLimit((long) Math.max(0, room - evictedBytes));
    }

    private void applyLimit(long maxBytes) {
        boolean active = isActive();
        if (maxBytes != limit || active != replaying) {
            limit = maxBytes;
            replaying = active;
            kept.limit(target.settings().queue(), maxBytes, active);
        }
    }

    public Kept kept() {
        PartitionSnapshot snapshot = kept.snapshot();
        return new Kept(
                snapshot.messages(),
                snapshot.bytesOnDisk(),
                snapshot.oldestArrivalMillis(),
                kept.notKept(),
                kept.problem());
    }

    /** Counts the messages that a replay of this span would send. Cancelling the result ends the search. */
    public CompletableFuture<DeliveredMessages.Size> preview(ReplayRange range, DeliveredMessages.Span span) {
        return kept.measure(range, span, this::isSendable);
    }

    /** The first page of the messages that a replay of this span would send. */
    public CompletableFuture<DeliveredMessages.Page> read(ReplayRange range, DeliveredMessages.Span span) {
        return kept.read(range, span, this::isSendable);
    }

    private boolean isSendable(ApplicationMessage message) {
        return target.allows(message, runtime.messageClock().millis());
    }

    /**
     * Starts a replay. Returns false if another one is active.
     *
     * @param previewed the span of a preview, which excludes the messages that were delivered since; null for all that
     *     is kept now
     */
    public boolean start(ReplayRange range, DeliveredMessages.@Nullable Span previewed) {
        Replay before = latest.get();
        Replay next = new Replay(bridge, range, kept, target, runtime.loop(), runtime.messageClock());
        if ((before != null && before.progress().state().isActive()) || !latest.compareAndSet(before, next)) {
            return false;
        }
        runtime.loop().execute(() -> {
            applyLimit(limit);
            next.start(previewed);
        });
        return true;
    }

    /** Returns the progress of the latest replay; null if there was none since the bridge started. */
    public @Nullable ReplayProgress progress() {
        Replay replay = latest.get();
        return replay == null ? null : replay.progress();
    }

    public boolean isActive() {
        ReplayProgress progress = progress();
        return progress != null && progress.state().isActive();
    }

    public void cancel() {
        end(ReplayProgress.State.CANCELLED, null);
    }

    public void stop() {
        end(ReplayProgress.State.FAILED, "the bridge was stopped or reconfigured");
    }

    private void end(ReplayProgress.State state, @Nullable String reason) {
        Replay replay = latest.get();
        if (replay != null) {
            replay.end(state, reason);
        }
    }
}
