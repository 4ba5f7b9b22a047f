package dev.mqttdq.replay;

import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.replay.ReplayProgress.State;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.Origin;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * Sends a range of kept messages again. It appends a small chunk to the bridge's queue whenever nothing else waits
 * there, so live messages go first, and batching, retries and dead letters apply as to any message. Confined to the
 * bridge's ingress loop.
 */
final class Replay {

    private static final Logger log = LoggerFactory.getLogger(Replay.class);

    private static final Duration CHECK = Duration.ofMillis(20);

    /**
     * Chunks are sized so that the link sends one in about this time, because a live message may have to wait behind
     * one chunk.
     */
    private static final long CHUNK_NANOS = Duration.ofMillis(500).toNanos();

    private static final long MIN_CHUNK_WEIGHT = 2 << 10;
    private static final long MAX_CHUNK_WEIGHT = 1 << 20;

    private final String bridge;
    private final ReplayRange range;
    private final DeliveredMessages kept;
    private final Replays.Target target;
    private final SerialLoop loop;
    private final InstantSource clock;
    private final AtomicReference<ReplayProgress> progress;
    private final Deque<DeliveredMessages.DeliveredMessage> read = new ArrayDeque<>();

    /** The offsets that are still to be read; null once all have been read. */
    private DeliveredMessages.@Nullable Span unread;

    private long chunkWeight = 2 * MIN_CHUNK_WEIGHT;
    private long chunkAt;

    /** The number of messages in the last chunk; 0 once they have left the bridge's queue. */
    private int chunkMessages;

    /** The arrival times that the first and the last chunk got in the bridge's queue. */
    private volatile long firstChunkMillis = Long.MAX_VALUE;

    private long lastChunkMillis;

    /** Whether the range includes a time for which copies are missing. */
    private boolean incomplete;

    private volatile CompletableFuture<?> counting = new CompletableFuture<>();

    Replay(
            String bridge,
            ReplayRange range,
            DeliveredMessages kept,
            Replays.Target target,
            SerialLoop loop,
            InstantSource clock) {
        this.bridge = bridge;
        this.range = range;
        this.kept = kept;
        this.target = target;
        this.loop = loop;
        this.clock = clock;
        progress = new AtomicReference<>(new ReplayProgress(range, State.COUNTING, 0, 0, 0, 0, null));
    }

    /** The current progress. Thread-safe. */
    ReplayProgress progress() {
        return Objects.requireNonNull(progress.get());
    }

    /**
     * Counts the messages of the range, and then begins to send them. Thread-safe.
     *
     * @param previewed the span that a preview showed; null to use all copies that are kept now
     */
    void start(DeliveredMessages.@Nullable Span previewed) {
        then(kept.completeFromMillis(), from -> {
            incomplete = range.fromMillis() < from;
            count(previewed);
        });
    }

    private void count(DeliveredMessages.@Nullable Span previewed) {
        then(previewed == null ? kept.span(range) : CompletableFuture.completedFuture(previewed), span -> {
            CompletableFuture<DeliveredMessages.Size> size = kept.measure(range, span, this::isSendable);
            counting = size;
            then(size, found -> {
                unread = span;
                update(before -> new ReplayProgress(range, State.SENDING, found.messages(), found.bytes(), 0, 0, null));
                step();
            });
        });
    }

    /**
     * Counts a replayed message that was delivered. One that a cancelled earlier replay left in the queue is recognized
     * by its arrival time, and is not counted. Thread-safe.
     */
    void delivered(ApplicationMessage message) {
        if (message.arrivedAtMillis() >= firstChunkMillis) {
            update(now -> new ReplayProgress(
                    range, now.state(), now.messages(), now.bytes(), now.sent(), now.delivered() + 1, now.reason()));
        }
    }

    /** Ends the replay. Messages that are already in the bridge's queue are still sent. Thread-safe. */
    void end(State state, @Nullable String reason) {
        ReplayProgress before = update(now ->
                new ReplayProgress(range, state, now.messages(), now.bytes(), now.sent(), now.delivered(), reason));
        counting.cancel(false);
        if (before.state().isActive()) {
            log.info(
                    "{}: the replay has ended ({}) with {} of {} messages delivered{}",
                    bridge,
                    state.label(),
                    before.delivered(),
                    before.messages(),
                    reason == null ? "" : ": " + reason);
        }
    }

    /** Updates the progress, unless the replay has ended. Returns the progress before the update. */
    private ReplayProgress update(UnaryOperator<ReplayProgress> change) {
        return progress.getAndUpdate(now -> now.state().isActive() ? change.apply(now) : now);
    }

    private <T> void then(CompletableFuture<T> request, Consumer<T> next) {
        request.whenCompleteAsync(
                (result, failure) -> {
                    if (failure != null) {
                        end(
                                State.FAILED,
                                NestedExceptionUtils.getMostSpecificCause(failure)
                                        .getMessage());
                    } else if (progress().state().isActive()) {
                        next.accept(result);
                    }
                },
                loop::execute);
    }

    private boolean isSendable(ApplicationMessage message) {
        return target.allows(message, clock.millis());
    }

    private void step() {
        if (!progress().state().isActive()) {
            return;
        }
        String obstacle = target.obstacle();
        boolean clear = obstacle == null && target.isCaughtUp();
        int sent = clear ? chunkMessages : 0;
        update(now -> new ReplayProgress(
                range, now.state(), now.messages(), now.bytes(), now.sent() + sent, now.delivered(), obstacle));
        if (!clear) {
            loop.schedule(obstacle == null ? CHECK : Duration.ofSeconds(1), this::step);
            return;
        }
        if (sent > 0) {
            chunkMessages = 0;
            resizeChunk(loop.nanoTime() - chunkAt);
        }
        DeliveredMessages.Span span = unread;
        if (!read.isEmpty()) {
            appendChunk();
        } else if (span == null) {
            finish();
        } else {
            then(kept.read(range, span, this::isSendable), page -> {
                read.addAll(page.entries());
                unread = page.next() == null ? null : new DeliveredMessages.Span(page.next(), span.end());
                step();
            });
        }
    }

    /**
     * Ends the replay once its last chunk is settled. Success is judged by the acknowledgements, because a message can
     * also leave the queue by being dropped or dead-lettered.
     */
    private void finish() {
        // Check the queue before reading the progress. A delivery is counted before its message is settled, so in this
        // order no delivery is missed.
        boolean settled = target.isSettledThrough(lastChunkMillis);
        ReplayProgress now = progress();
        if (!settled && now.delivered() < now.sent()) {
            loop.schedule(CHECK, this::step);
            return;
        }
        List<String> losses = new ArrayList<>();
        if (now.delivered() < now.sent()) {
            losses.add((now.sent() - now.delivered()) + " were dropped or became dead letters");
        }
        if (now.sent() < now.messages()) {
            losses.add((now.messages() - now.sent()) + " expired or were evicted before their turn");
        }
        if (incomplete) {
            losses.add("older messages of this period are not kept");
        }
        end(losses.isEmpty() ? State.DONE : State.FAILED, losses.isEmpty() ? null : String.join("; ", losses));
    }

    /**
     * Doubles or halves the chunk size, depending on how long the last chunk took. A chunk never exceeds a sixteenth of
     * a partition's limit, so that it cannot cause an overflow by itself.
     */
    private void resizeChunk(long tookNanos) {
        long wanted = chunkWeight;
        if (tookNanos < CHUNK_NANOS / 2) {
            wanted = 2 * chunkWeight;
        } else if (tookNanos > CHUNK_NANOS) {
            wanted = chunkWeight / 2;
        }
        long maxWeight = Math.min(MAX_CHUNK_WEIGHT, target.settings().queue().maxTotalBytes() / 16);
        chunkWeight = Math.max(MIN_CHUNK_WEIGHT, Math.min(maxWeight, wanted));
    }

    private void appendChunk() {
        long now = clock.millis();
        firstChunkMillis = Math.min(firstChunkMillis, now);
        lastChunkMillis = now;
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        for (long weight = 0; weight < chunkWeight && !read.isEmpty(); ) {
            ApplicationMessage original = read.remove().message();
            ApplicationMessage corrected = original.correctedBy(clock);
            if (target.allows(corrected, now)) {
                // The message gets a new arrival time, so that it does not count as an old backlog.
                MessageProperties remaining =
                        corrected.unexpired(now).orElseThrow().properties();
                CompletableFuture<Void> written = new CompletableFuture<>();
                target.append(
                        new ApplicationMessage(
                                original.topic(), original.payload(), original.qos(), false, now, remaining),
                        new Origin.Replayed(original.arrivedAtMillis()).key(),
                        AppendListener.of(written));
                writes.add(written);
                weight += original.weight();
            }
        }
        chunkMessages = writes.size();
        chunkAt = loop.nanoTime();
        then(
                CompletableFuture.allOf(writes.toArray(CompletableFuture[]::new)),
                stored -> loop.schedule(CHECK, this::step));
    }
}
