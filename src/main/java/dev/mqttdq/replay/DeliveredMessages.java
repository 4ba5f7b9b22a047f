package dev.mqttdq.replay;

import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.egress.feed.DeliveryRecord;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies of a bridge's delivered messages, in a partition of their own. Only a delivery adds one, so a message that was
 * deleted, expired or replaced is never among them. Delivery does not wait for the copy: a crash or a slow disk may
 * leave one out. Thread-safe.
 *
 * <p>A record's time is that of the delivery, so that the partition's age limit counts from there. Its
 * {@link CopyKey} has the original arrival time.
 */
public final class DeliveredMessages {

    private static final Logger log = LoggerFactory.getLogger(DeliveredMessages.class);

    private static final long MAX_PENDING_BYTES = 8 << 20;
    private static final long MAX_SEGMENT_BYTES = 16 << 20;
    private static final int PAGE_MESSAGES = 1_000;
    private static final long PAGE_BYTES = 1 << 20;

    private static final String NO_ROOM =
            "there is no space for copies: the volume has less than 128 MB free, or the backlog fills the queue's limit";

    /**
     * The margin that a search by delivery time allows, because connectors append concurrently and the times are not
     * strictly ordered.
     */
    private static final long DISORDER_MILLIS = 10_000;

    /**
     * A kept copy.
     *
     * @param message the message with its original arrival time
     */
    public record DeliveredMessage(long offset, ApplicationMessage message, long deliveredAtMillis) {}

    /**
     * One page of copies.
     *
     * @param next the offset at which to continue; null after the last message
     */
    public record Page(
            List<DeliveredMessage> entries, @Nullable Long next) {}

    /**
     * The result of deleting one page of copies.
     *
     * @param next the offset at which to continue; null after the last message
     */
    public record Deleted(int messages, @Nullable Long next) {}

    /**
     * The amount of a selection of copies.
     *
     * @param bytes the total size of their topics and payloads
     */
    public record Size(long messages, long bytes) {

        static final Size NONE = new Size(0, 0);

        Size plus(List<DeliveredMessage> entries) {
            return new Size(
                    messages + entries.size(),
                    bytes
                            + entries.stream()
                                    .mapToLong(entry -> OutboundPublish.utf8Length(entry.message.topic())
                                            + (long) entry.message.payload().length)
                                    .sum());
        }
    }

    /**
     * The offsets that can hold the messages of a {@link ReplayRange}. The exclusive end is fixed when the span is
     * computed, so messages that are delivered later are not part of it.
     */
    public record Span(long first, long end) {}

    private final String bridge;
    private final PartitionQueue partition;
    private final InstantSource clock;
    private final Executor callbacks;
    private final RepeatedWarning skipped;
    private final AtomicLong pendingBytes = new AtomicLong();
    private final LongAdder notKept = new LongAdder();
    private volatile boolean hasRoom = true;

    /** When a copy was last left out; 0 if none was. */
    private volatile long lastSkipMillis;

    private volatile long keepingSinceMillis;

    /**
     * Takes the partition that holds the copies.
     *
     * @param callbacks the executor on which a search continues after each read
     */
    DeliveredMessages(
            String bridge, PartitionQueue partition, InstantSource clock, LongSupplier nanoTime, Executor callbacks) {
        this.bridge = bridge;
        this.partition = partition;
        this.clock = clock;
        this.callbacks = callbacks;
        skipped = new RepeatedWarning(nanoTime);
    }

    /**
     * The settings for the partition of a running bridge's copies.
     *
     * @param maxBytes the disk space that the copies may take
     */
    public static PartitionSettings settings(StorageSettings queue, long maxBytes) {
        return settings(queue, maxBytes, queue.keepDelivered().toMillis());
    }

    /** Returns the settings for the copies of a bridge that no longer runs, which only expire. */
    public static PartitionSettings expiring(Duration period) {
        return new PartitionSettings(
                MAX_SEGMENT_BYTES,
                Long.MAX_VALUE,
                true,
                PartitionSettings.Use.KEPT_COPIES,
                new QueueLimits(Long.MAX_VALUE, Long.MAX_VALUE, period.toMillis()));
    }

    private static PartitionSettings settings(StorageSettings queue, long maxBytes, long retentionMillis) {
        return new PartitionSettings(
                        segmentBytes(queue),
                        Long.MAX_VALUE,
                        true,
                        PartitionSettings.Use.KEPT_COPIES,
                        QueueLimits.ofFiles(maxBytes, retentionMillis))
                .compressing(queue.compress());
    }

    static long segmentBytes(StorageSettings queue) {
        return Math.min(MAX_SEGMENT_BYTES, queue.maxTotalBytes() / 8);
    }

    /**
     * Evicts the oldest messages beyond this size.
     *
     * @param replaying whether a replay is active; that suspends the age limit, so that no copy expires before it is
     *     replayed
     */
    void limit(StorageSettings queue, long maxBytes, boolean replaying) {
        hasRoom = maxBytes > 0;
        partition.reconfigure(replaying ? settings(queue, maxBytes, Long.MAX_VALUE) : settings(queue, maxBytes));
    }

    /** Why no copies are kept now; null if they are. */
    @Nullable
    String problem() {
        return hasRoom ? snapshot().problem() : NO_ROOM;
    }

    /** The number of messages that were delivered since the bridge started, and of which no copy was kept. */
    long notKept() {
        return notKept.sum();
    }

    /**
     * Records that an earlier run of the bridge left out copies up to this time. A time in the future counts as now.
     */
    public void noteEarlierGap(long millis) {
        keepingSinceMillis = Math.min(millis, clock.millis());
    }

    /** The latest time up to which copies are known to be missing; 0 if none is missing. */
    long gapMillis() {
        return Math.max(lastSkipMillis, keepingSinceMillis);
    }

    /**
     * The delivery time from which on the copies are complete, considering both skipped and evicted ones; 0 if none is
     * missing.
     */
    public CompletableFuture<Long> completeFromMillis() {
        return partition
                .endOffset()
                .thenCompose(end -> partition.browse(0, 1, 1).thenApply(oldest -> {
                    boolean evicted = (oldest.isEmpty() ? end : oldest.get(0).offset()) > 0;
                    long keptFrom = oldest.isEmpty()
                            ? clock.millis()
                            : oldest.get(0).message().arrivedAtMillis();
                    return Math.max(gapMillis(), evicted ? keptFrom : 0);
                }));
    }

    PartitionSnapshot snapshot() {
        return partition.snapshot();
    }

    /** Keeps a copy of a delivered message. A message that was itself replayed or restored from a copy gets none. */
    void add(StoredMessage delivered, DeliveryRecord how) {
        // An imported message is sent like a replayed one, but is stored with its original arrival time.
        boolean replayed = delivered.firstArrivalMillis() != delivered.message().arrivedAtMillis();
        if (replayed || delivered.origin() instanceof Origin.Restored) {
            return;
        }
        if (!hasRoom) {
            skip(NO_ROOM);
            return;
        }
        ApplicationMessage message = delivered.message();
        long weight = message.weight();
        if (pendingBytes.get() >= MAX_PENDING_BYTES) {
            skip("the disk is too slow or failing");
            return;
        }
        pendingBytes.addAndGet(weight);
        partition.append(
                message.withArrival(clock.millis()),
                CopyKey.encode(message.arrivedAtMillis(), how),
                new AppendListener() {
                    @Override
                    public void stored() {
                        pendingBytes.addAndGet(-weight);
                    }

                    @Override
                    public void failed(StorageException reason) {
                        pendingBytes.addAndGet(-weight);
                        skip(String.valueOf(reason.getMessage()));
                    }
                });
    }

    private void skip(String cause) {
        notKept.increment();
        lastSkipMillis = clock.millis();
        skipped.warn(log, "{}: a delivered message is not kept for a replay: {}", bridge, cause);
    }

    /**
     * Finds the offsets to read for a range. No message is delivered before it is received, so all copies that were
     * delivered before the range begins can be skipped.
     */
    public CompletableFuture<Span> span(ReplayRange range) {
        return partition
                .endOffset()
                .thenCompose(end -> firstDeliveredFrom(range.fromMillis() - DISORDER_MILLIS, 0, end)
                        .thenApply(first -> new Span(first, end)));
    }

    private CompletableFuture<Long> firstDeliveredFrom(long millis, long low, long high) {
        if (low >= high) {
            return CompletableFuture.completedFuture(low);
        }
        long middle = (low + high) >>> 1;
        return partition
                .browse(middle, 1, 1)
                .thenCompose(found -> !found.isEmpty() && found.get(0).message().arrivedAtMillis() < millis
                        ? firstDeliveredFrom(millis, found.get(0).offset() + 1, high)
                        : firstDeliveredFrom(millis, low, middle));
    }

    /**
     * Reads the first page of a span, and returns those of its messages that are in the range and may still be sent.
     *
     * @param sendable whether the bridge's settings still allow a message to be sent
     */
    CompletableFuture<Page> read(ReplayRange range, Span span, Predicate<ApplicationMessage> sendable) {
        return read(span, entry -> range.contains(entry) && sendable.test(entry.message.correctedBy(clock)));
    }

    /**
     * Deletes the messages of the range that are in the first page of a span, including those that are too old for a
     * replay.
     */
    public CompletableFuture<Deleted> delete(ReplayRange range, Span span) {
        return read(span, range::contains)
                .thenCompose(page -> partition
                        .delete(page.entries.stream()
                                .map(DeliveredMessage::offset)
                                .toList())
                        .thenApply(messages -> new Deleted(messages, page.next)));
    }

    private CompletableFuture<Page> read(Span span, Predicate<DeliveredMessage> selection) {
        return partition
                .browse(span.first, PAGE_MESSAGES, PAGE_BYTES)
                .thenApplyAsync(
                        found -> {
                            List<DeliveredMessage> entries = found.stream()
                                    .filter(stored -> stored.offset() < span.end)
                                    .map(DeliveredMessages::entry)
                                    .filter(selection)
                                    .toList();
                            long next = found.isEmpty()
                                    ? span.end
                                    : found.get(found.size() - 1).offset() + 1;
                            return new Page(entries, next < span.end ? next : null);
                        },
                        callbacks);
    }

    static boolean hasExpired(ApplicationMessage message, Duration maxAge, long nowMillis) {
        return message.unexpired(nowMillis).isEmpty()
                || (!maxAge.isZero() && nowMillis - message.arrivedAtMillis() >= maxAge.toMillis());
    }

    /** Decodes one of the {@link #stored} copies. */
    public static DeliveredMessage entry(StoredMessage stored) {
        long arrival = CopyKey.parse(Objects.requireNonNull(stored.key())).arrivalMillis();
        return new DeliveredMessage(
                stored.offset(),
                stored.message().withArrival(arrival),
                stored.message().arrivedAtMillis());
    }

    /**
     * Counts the messages of the range that may still be sent, and their bytes. Cancelling the result ends the search.
     */
    CompletableFuture<Size> measure(ReplayRange range, Span span, Predicate<ApplicationMessage> sendable) {
        CompletableFuture<Size> result = new CompletableFuture<>();
        measure(range, span, sendable, Size.NONE, result);
        return result;
    }

    private void measure(
            ReplayRange range,
            Span span,
            Predicate<ApplicationMessage> sendable,
            Size before,
            CompletableFuture<Size> result) {
        read(range, span, sendable).whenComplete((page, failure) -> {
            if (failure != null) {
                result.completeExceptionally(failure);
            } else if (page.next == null) {
                result.complete(before.plus(page.entries));
            } else if (!result.isDone()) {
                measure(range, new Span(page.next, span.end), sendable, before.plus(page.entries), result);
            }
        });
    }

    /** The copies as they are stored, with their delivery time as the arrival. */
    public StoredMessages stored() {
        return new StoredMessages(List.of(partition));
    }
}
