package dev.mqttdq.egress.batch;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.Preview;
import dev.mqttdq.egress.send.BacklogWatch;
import dev.mqttdq.egress.send.Outgoing;
import dev.mqttdq.egress.send.Sender;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StreamKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the messages of rare topics ahead of a long backlog, as {@link Preview}s. They stay queued and are sent again
 * with the history, because a stream's positions must ascend. So a lost preview costs only time. The history is
 * settled in order, and a batch of it counts as the confirmation of the previews before it. Belongs to the
 * connector's loop.
 */
final class Previews {

    private static final Logger log = LoggerFactory.getLogger(Previews.class);

    private static final Duration READ_INTERVAL = Duration.ofMillis(500);

    /** Keeps the header within the size and the number of JSON tokens that every receiver reads. */
    private static final int MAX_WEIGHT = 64 << 10;

    private enum Treatment {
        SENT,
        /** It is left to the history, so the receiver takes no later preview of its topic before that. */
        LEFT,
        /** It will never be sent, so it holds nothing back. */
        EXPIRED
    }

    /**
     * A queued message of a rare topic.
     *
     * @param place null if it has no stream ID, without which the receiver could not recognize its second copy
     * @param afterBatch the number of the last batch of the history when it was handled
     */
    private record Handled(String topic, Preview.@Nullable Place place, Treatment treatment, long afterBatch) {}

    private static final class Partition {

        final NavigableMap<Long, Handled> handled = new TreeMap<>();

        /** Read, and not handled yet; ascending. */
        List<StoredMessage> ready = List.of();

        boolean reading;
        long readAtNanos;
    }

    private final Sender.Parts parts;
    private final BatchPacker packer;
    private final BacklogWatch backlogs;
    private final Map<StreamCursor, Partition> partitions = new LinkedHashMap<>();

    private long settledBatch;

    /** Increases whenever pending reads become outdated. */
    private int generation;

    /** Previews were interrupted. Repeating them first could use up every short connection. */
    private boolean awaitsHistory;

    Previews(Sender.Parts parts, BatchPacker packer, BacklogWatch backlogs) {
        this.parts = parts;
        this.packer = packer;
        this.backlogs = backlogs;
    }

    /** Call it before each turn in which previews may be sent. */
    void read() {
        partitions.keySet().removeIf(cursor -> !backlogs.isScanned(cursor.feed));
        for (StreamCursor cursor : packer.cursors()) {
            if (!awaitsHistory && backlogs.isScanned(cursor.feed) && !cursor.feed.hasPredecessors()) {
                read(cursor, partitions.computeIfAbsent(cursor, any -> newPartition()));
            }
        }
    }

    private Partition newPartition() {
        Partition partition = new Partition();
        partition.readAtNanos = parts.loop().nanoTime();
        return partition;
    }

    private void read(StreamCursor cursor, Partition partition) {
        long now = parts.loop().nanoTime();
        if (partition.reading || now - partition.readAtNanos < 0) {
            return;
        }
        // Messages that still wait for the flow control are read again too, because they may have been deleted.
        partition.reading = true;
        partition.readAtNanos = now + READ_INTERVAL.toNanos();
        partition.handled.headMap(cursor.feed.queue().snapshot().firstOffset()).clear();
        int requested = generation;
        cursor.feed
                .queue()
                .browseAhead(Set.copyOf(partition.handled.keySet()), MAX_WEIGHT / 4)
                .whenComplete((messages, failure) -> parts.loop().execute(() -> {
                    partition.reading = false;
                    if (failure != null) {
                        // The partition reports its own failure in the status.
                        log.debug("Cannot read the rare topics of a backlog; retrying", failure);
                    } else if (requested == generation) {
                        partition.ready = messages;
                        parts.pump().runSoon();
                    } else {
                        partition.readAtNanos = now;
                    }
                }));
    }

    boolean isReady() {
        return partitions.values().stream().anyMatch(partition -> !partition.ready.isEmpty());
    }

    /** Packs the first messages that are ready. Null if none of them is to be sent. */
    BatchPacker.@Nullable Packed pack(long maxBytes) {
        Draft draft = new Draft(maxBytes);
        partitions.forEach((cursor, partition) -> {
            for (StoredMessage stored : partition.ready) {
                if (!draft.add(cursor, partition, stored)) {
                    break;
                }
            }
            if (!partition.ready.isEmpty()) {
                partition.readAtNanos = parts.loop().nanoTime();
            }
        });
        discardUnsent();
        parts.pump().runSoon();
        BatchPacker.Packed batch = draft.previews.isEmpty() ? null : draft.encode();
        return batch == null || batch.payload().length > maxBytes ? null : batch;
    }

    /** The previews of one batch. */
    private final class Draft {

        /** The JSON of a header, or of a preview without the content of its message. */
        private static final int OVERHEAD_BYTES = 128;

        private final long nowMillis = parts.context().runtime().messageClock().millis();
        private final List<Preview> previews = new ArrayList<>();
        private final long maxWeight;
        private long weight;
        private boolean expires;

        /** Compression is not relied on. It only has to undo most of Base64 and escaping. */
        Draft(long maxBytes) {
            maxWeight = Math.min(MAX_WEIGHT, maxBytes - maxBytes / 16 - OVERHEAD_BYTES);
        }

        /** Returns false if the message must wait for the next batch. */
        boolean add(StreamCursor cursor, Partition partition, StoredMessage stored) {
            String topic = stored.message().topic();
            String stream = StreamKeys.stream(stored.key());
            Preview.Place place = stream == null ? null : new Preview.Place(stream, stored.offset());
            Handled previous = previous(partition, stored);
            boolean isIdentified = place != null && (previous == null || previous.place != null);
            Outgoing outgoing = packer.outgoing(cursor, stored, nowMillis);
            Treatment treatment = Treatment.LEFT;
            if (outgoing instanceof Outgoing.Impossible impossible && impossible.reason() == DropReason.EXPIRED) {
                treatment = Treatment.EXPIRED;
            } else if (outgoing instanceof Outgoing.Send send && isIdentified && !cursor.hasSent(stored.offset())) {
                ApplicationMessage message = packer.asPacked(stored, send.publish());
                long needed = OVERHEAD_BYTES + (long) message.weight();
                if (weight + needed <= maxWeight && previews.size() < packer.maxMessages()) {
                    weight += needed;
                    expires |= message.properties().messageExpiry() != null;
                    previews.add(Preview.of(
                            Objects.requireNonNull(place), previous == null ? null : previous.place, message));
                    treatment = Treatment.SENT;
                } else if (!previews.isEmpty()) {
                    return false;
                }
            }
            partition.handled.put(stored.offset(), new Handled(topic, place, treatment, packer.number()));
            return true;
        }

        BatchPacker.Packed encode() {
            BatchHeader header =
                    new BatchHeader(BatchHeader.VERSION, packer.number(), false, false, List.of(), previews);
            byte[] payload = BatchCodec.encode(new BatchCodec.Batch(header, List.of()));
            return new BatchPacker.Packed(packer.number(), List.of(), payload, 0, expires);
        }
    }

    private static @Nullable Handled previous(Partition partition, StoredMessage stored) {
        return partition.handled.headMap(stored.offset(), false).descendingMap().values().stream()
                .filter(earlier -> earlier.treatment != Treatment.EXPIRED
                        && earlier.topic.equals(stored.message().topic()))
                .findFirst()
                .orElse(null);
    }

    void historySettled(long batch) {
        for (Partition partition : partitions.values()) {
            parts.context()
                    .sending()
                    .sentFirst()
                    .add(partition.handled.values().stream()
                            .filter(message -> isUnconfirmedPreview(message) && message.afterBatch < batch)
                            .count());
        }
        settledBatch = batch;
        awaitsHistory = false;
    }

    private boolean isUnconfirmedPreview(Handled message) {
        return message.treatment == Treatment.SENT && message.afterBatch >= settledBatch;
    }

    /** The previews that no settled batch has followed are sent again. */
    void rewind() {
        for (Partition partition : partitions.values()) {
            awaitsHistory |= partition.handled.values().stream().anyMatch(this::isUnconfirmedPreview);
            partition.handled.values().removeIf(message -> message.afterBatch >= settledBatch);
        }
        discardUnsent();
    }

    void discardUnsent() {
        generation++;
        partitions.values().forEach(partition -> partition.ready = List.of());
    }
}
