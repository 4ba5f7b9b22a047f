package dev.mqttdq.egress.batch;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.config.settings.BatchSettings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.feed.ConnectorContext;
import dev.mqttdq.egress.feed.DeliveryOutcomes;
import dev.mqttdq.egress.feed.DeliveryRecord;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.feed.PartitionFeeds;
import dev.mqttdq.egress.send.Outgoing;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the messages of all partitions, each through a {@link StreamCursor}, and compresses them into a batch when a
 * batch is full or its oldest message has waited for {@code batch.max_delay}. The compressed size is estimated from the
 * previous batch, and a batch that turns out too large is packed again. Belongs to the connector's loop.
 */
final class BatchPacker {

    /** Keeps a batch within the message count and the unpacked size that every receiver accepts. */
    private static final long MAX_WEIGHT = 1 << 20;

    private static final double FILL = 0.95;
    private static final int READ_AHEAD = 256;

    /** How long an overdue batch waits for messages that are being read from disk. */
    private static final long READ_WAIT = Duration.ofMillis(250).toNanos();

    /**
     * @param bytesBefore the size of its messages as separate packets
     * @param expires whether any of its messages has a Message Expiry Interval
     */
    record Packed(long number, List<StreamCursor.Section> sections, byte[] payload, long bytesBefore, boolean expires) {

        StreamCursor.Section first() {
            return sections.get(0);
        }

        boolean startsAt(String stream, long position) {
            return first().header().id().equals(stream) && first().firstOffset() == position;
        }

        int messages() {
            return sections.stream()
                    .mapToInt(section -> section.messages().size())
                    .sum();
        }
    }

    /** The messages that one partition contributes to the batch being packed. */
    private record Share(
            StreamCursor cursor,
            Iterator<StoredMessage> candidates,
            List<StoredMessage> stored,
            List<OutboundPublish> mapped) {
        Share(StreamCursor cursor) {
            this(cursor, cursor.candidates(), new ArrayList<>(), new ArrayList<>());
        }
    }

    private final ConnectorContext context;
    private final PartitionFeeds feeds;
    private final DeliveryOutcomes outcomes;
    private final Supplier<BridgeSettings> settings;
    private final ReceiverConflicts conflicts;

    private List<StreamCursor> cursors = List.of();
    private List<PartitionFeed> cursorFeeds = List.of();

    /** The estimated compressed bytes per byte of {@link ApplicationMessage#weight}. */
    private double ratio = 0.25;

    private long number;
    private int rotation;

    /** The time since which messages have been waiting. */
    private long waitingSince;

    private long collectedAt;

    BatchPacker(
            ConnectorContext context,
            PartitionFeeds feeds,
            DeliveryOutcomes outcomes,
            Supplier<BridgeSettings> settings,
            ReceiverConflicts conflicts) {
        this.conflicts = conflicts;
        this.context = context;
        this.feeds = feeds;
        this.outcomes = outcomes;
        this.settings = settings;
    }

    List<StreamCursor> cursors() {
        if (cursorFeeds.size() != feeds.all().size()) {
            cursorFeeds = feeds.all();
            // The list of feeds only shrinks, when a partition of an earlier partition count is deleted. The other
            // cursors keep their positions.
            cursors = cursors.isEmpty()
                    ? cursorFeeds.stream().map(this::newCursor).toList()
                    : cursors.stream()
                            .filter(cursor -> cursorFeeds.contains(cursor.feed))
                            .toList();
        }
        return cursors;
    }

    private StreamCursor newCursor(PartitionFeed feed) {
        RandomGenerator random = context.runtime().network().random();
        return new StreamCursor(
                feed, BatchHeader.newStreamId(random), settings.get().batch().receipts());
    }

    long waitingMessages() {
        return cursors().stream().mapToLong(StreamCursor::waitingMessages).sum();
    }

    /** Reads until each partition alone could fill a batch. */
    void collect(Predicate<StreamCursor> parked) {
        long now = context.runtime().loop().nanoTime();
        if (waitingMessages() == 0) {
            waitingSince = now;
        }
        long maxHeld = maxHeldWeight();
        for (StreamCursor cursor : cursors()) {
            UnconfirmedMessage unconfirmed = cursor.unconfirmed();
            if (parked.test(cursor) || (unconfirmed != null && unconfirmed.isWaiting(now))) {
                continue;
            }
            long room = Math.min(weightOf(settings.get().batch().maxBytes()), maxHeld - cursor.unsettledWeight());
            if (cursor.needsFollower()) {
                // Only a response to a later batch can show that the receiver skips the unconfirmed message. So one
                // more message is read, even if that one alone uses up both memory bounds.
                room = Math.max(1, room);
                cursor.feed.readNext();
            }
            if (cursor.collect(
                    room, message -> outcomes.published(cursor.feed, message, now, DeliveryRecord.RECEIPT))) {
                collectedAt = now;
            }
            cursor.feed.recordPublished();
            // The feed holds up to twice this number.
            cursor.feed.replenish((int) Math.max(1, Math.min(READ_AHEAD, maxHeld / 4 / cursor.lastWeight())));
        }
    }

    /**
     * Limits the messages of a partition that wait for a receipt, the receiver's confirmation. An overflow cannot drop
     * the messages that the sender holds, so if those could fill the partition, it would drop the newest messages
     * instead.
     */
    private long maxHeldWeight() {
        BridgeSettings current = settings.get();
        return current.batch().receipts() ? Math.max(1, current.queue().maxTotalBytes() / 4) : Long.MAX_VALUE;
    }

    /**
     * Returns a partition whose next message must be sent in a batch of its own; null if there is none.
     *
     * @param othersFirst whether it yields to any other partition that has a message
     */
    @Nullable
    StreamCursor nextAlone(boolean othersFirst) {
        List<StreamCursor> ready =
                cursors().stream().filter(cursor -> cursor.peek() != null).toList();
        List<StreamCursor> alone =
                ready.stream().filter(StreamCursor::mustSendAlone).toList();
        return alone.isEmpty() || (othersFirst && alone.size() < ready.size())
                ? null
                : alone.get(Math.floorMod(rotation, alone.size()));
    }

    /** The number of the last batch. */
    long number() {
        return number;
    }

    private long weightOf(long compressedBytes) {
        return Math.max(1, Math.min(MAX_WEIGHT, (long) (compressedBytes * FILL / ratio)));
    }

    /** Zero or less if a batch is due; {@link Long#MAX_VALUE} if no message can be sent. */
    long nanosUntilDue() {
        long weight = 0;
        long oldest = Long.MAX_VALUE;
        for (StreamCursor cursor : cursors()) {
            StoredMessage first = cursor.peek();
            if (first != null) {
                if (cursor.waitingWeight() >= maxHeldWeight() / 2) {
                    return 0;
                }
                weight += cursor.waitingWeight();
                oldest = Math.min(oldest, first.message().arrivedAtMillis());
            }
        }
        if (weight == 0) {
            return Long.MAX_VALUE;
        }
        BatchSettings batch = settings.get().batch();
        if (weight >= weightOf(batch.maxBytes()) || feeds.any(feed -> feed.isOutOfMemory() || feed.blocksOthers())) {
            return 0;
        }
        long now = context.runtime().loop().nanoTime();
        long age = TimeUnit.MILLISECONDS.toNanos(
                Math.max(0, context.runtime().messageClock().millis() - oldest));
        long maxDelay = batch.maxDelay().toNanos();
        // The time since it was collected counts too. A message that was stamped by a clock that was ahead would
        // otherwise wait too long.
        long overdueIn = maxDelay - Math.max(age, age == 0 ? now - waitingSince : 0);
        boolean reading = feeds.any(PartitionFeed::isBehind);
        return reading
                ? Math.max(
                        overdueIn,
                        Math.min(READ_WAIT - (now - collectedAt), Math.max(maxDelay, READ_WAIT) - (now - waitingSince)))
                : overdueIn;
    }

    /**
     * Packs the next batch, and takes its messages from the cursors. Null if the first messages had to be dropped
     * instead.
     *
     * @param maxBytes only a batch of one message exceeds it
     * @param maxPayload the remote's limit, which no batch exceeds
     * @param only the one partition to use; null for all
     */
    @Nullable
    Packed next(long maxBytes, long maxPayload, @Nullable StreamCursor only) {
        number++;
        // The receiver holds the batch topic once for each message, with up to two bytes per character.
        int topicLength = Objects.requireNonNull(settings.get().batch().topic()).length();
        int maxMessages = (int) (MAX_WEIGHT / (2L * (topicLength + 1)));
        List<StreamCursor> from = only == null
                ? cursors().stream().filter(cursor -> !cursor.mustSendAlone()).toList()
                : List.of(only);
        while (true) {
            List<Share> shares = choose(from, weightOf(maxBytes), maxMessages);
            if (shares.isEmpty()) {
                return null;
            }
            Packed packed = pack(shares);
            int size = packed.payload.length;
            learnRatio(shares, size, maxBytes);
            if (size > maxBytes && packed.messages() > 1) {
                maxMessages = (int) Math.max(
                        1, Math.min(packed.messages() - 1L, (long) (FILL * packed.messages() * maxBytes / size)));
            } else if (size > maxPayload) {
                StreamCursor cursor = shares.get(0).cursor();
                outcomes.drop(
                        cursor.feed,
                        cursor.removeFirst(),
                        DropReason.PACKET_TOO_LARGE,
                        0,
                        "its batch has " + size + " bytes and the remote allows " + maxPayload);
                return null;
            } else {
                packed.sections.forEach(section -> section.cursor().sent(section));
                rotation++;
                return packed;
            }
        }
    }

    /**
     * Updates the estimated compression ratio. A small batch compresses worse than a full one, so it may only lower the
     * estimate.
     */
    private void learnRatio(List<Share> shares, int size, long maxBytes) {
        long weight = shares.stream()
                .flatMap(share -> share.stored.stream())
                .mapToLong(stored -> stored.message().weight())
                .sum();
        double measured = (double) size / weight;
        ratio = size > maxBytes / 4 ? measured : Math.min(ratio, measured);
    }

    /** Takes one message from each partition in turn, and at least one in all. */
    private List<Share> choose(List<StreamCursor> from, long maxWeight, int maxMessages) {
        long nowMillis = context.runtime().messageClock().millis();
        from.forEach(cursor -> dropUndeliverable(cursor, nowMillis));
        List<Share> shares = from.stream().map(Share::new).toList();
        Deque<Share> open = new ArrayDeque<>();
        IntStream.range(0, shares.size())
                .forEach(index -> open.add(shares.get(Math.floorMod(rotation + index, shares.size()))));
        long weight = 0;
        long addedBytes = 0;
        int count = 0;
        while (!open.isEmpty() && count < maxMessages) {
            Share share = open.remove();
            StoredMessage next = share.candidates.hasNext() ? share.candidates.next() : null;
            if (next != null
                    && (count == 0 || weight + next.message().weight() <= maxWeight)
                    && outgoing(share.cursor, next, nowMillis) instanceof Outgoing.Send send) {
                // The arrival field enlarges a payload, and the receiver's limit applies to what is sent.
                int added = send.publish().payload().length - next.message().payload().length;
                if (count > 0 && weight + addedBytes + next.message().weight() + added > MAX_WEIGHT) {
                    break;
                }
                addedBytes += added;
                share.stored.add(next);
                share.mapped.add(send.publish());
                weight += next.message().weight();
                count++;
                open.add(share);
            }
        }
        return shares.stream().filter(share -> !share.stored.isEmpty()).toList();
    }

    /**
     * Drops the messages that cannot be sent. Expired and excluded ones are dropped wherever they wait, so that they do
     * not cut batches short. Any other is dead-lettered only when it is the first.
     */
    private void dropUndeliverable(StreamCursor cursor, long nowMillis) {
        BridgeSettings current = settings.get();
        cursor.removeIf(stored -> {
            Outgoing.Impossible unwanted = Outgoing.excluded();
            if (!context.sending().excluded().test(stored.message().topic())) {
                unwanted = Outgoing.expiry(
                        stored.message().correctedBy(context.runtime().messageClock()), current, nowMillis);
            }
            if (unwanted != null) {
                outcomes.drop(cursor.feed, stored, unwanted.reason(), 0, unwanted.detail());
            }
            return unwanted != null;
        });
        StoredMessage first = cursor.peek();
        if (first != null && outgoing(cursor, first, nowMillis) instanceof Outgoing.Impossible impossible) {
            outcomes.drop(cursor.feed, cursor.removeFirst(), impossible.reason(), 0, impossible.detail());
        }
    }

    private Outgoing outgoing(StreamCursor cursor, StoredMessage stored, long nowMillis) {
        if (context.sending().excluded().test(stored.message().topic())) {
            return Outgoing.excluded();
        }
        ApplicationMessage forwarded = context.forwarded(cursor.feed, stored, settings.get());
        Outgoing outgoing = Outgoing.inBatch(withMaxAge(forwarded, nowMillis), settings.get(), nowMillis)
                .retainedInOrder(stored, context.sending().retainedOrder());
        // The receiver would refuse the whole batch.
        return outgoing instanceof Outgoing.Send send
                        && send.publish().properties().userProperties().size() > BatchCodec.MAX_USER_PROPERTIES
                ? new Outgoing.Impossible(
                        DropReason.PACKET_TOO_LARGE,
                        "a batch allows " + BatchCodec.MAX_USER_PROPERTIES + " user properties per message")
                : outgoing;
    }

    /**
     * Passes the rest of {@code queue.max_age} on to the receiver, as an expiry. A retained message is left unchanged,
     * because the final broker would delete it although it is still the current state.
     */
    private ApplicationMessage withMaxAge(ApplicationMessage message, long nowMillis) {
        Duration maxAge = settings.get().queue().maxAge();
        long leftMillis = maxAge.toMillis() - Math.max(0, nowMillis - message.arrivedAtMillis());
        if (leftMillis <= 0 || settings.get().remoteRetain().apply(message.retain())) {
            return message;
        }
        return message.expiringWithin((leftMillis + 999) / 1000, nowMillis);
    }

    private Packed pack(List<Share> shares) {
        List<StreamCursor.Section> sections = new ArrayList<>();
        List<ApplicationMessage> messages = new ArrayList<>();
        long bytesBefore = 0;
        for (Share share : shares) {
            sections.add(share.cursor.section(share.stored));
            for (int i = 0; i < share.stored.size(); i++) {
                OutboundPublish publish = share.mapped.get(i);
                long arrival = context.arrivalMillis(share.stored.get(i));
                messages.add(new ApplicationMessage(
                        publish.topic(),
                        publish.payload(),
                        publish.qos(),
                        publish.retain(),
                        arrival,
                        publish.properties()));
                bytesBefore += publish.packetSize();
            }
        }
        BatchHeader header = new BatchHeader(
                BatchHeader.VERSION,
                number,
                settings.get().batch().receipts(),
                conflicts.isRecent(context.runtime().loop().nanoTime()),
                sections.stream().map(section -> section.header()).toList());
        boolean expires =
                messages.stream().anyMatch(message -> message.properties().messageExpiry() != null);
        byte[] payload = BatchCodec.encode(new BatchCodec.Batch(header, messages));
        return new Packed(number, sections, payload, bytesBefore, expires);
    }
}
