package dev.mqttdq.egress.batch;

import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.batch.PositionSet;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StreamKeys;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The position of a batching connector in one partition. The receiver identifies a message by its <i>stream</i> ID,
 * which is new each time the partition is opened, and by its offset, the <i>position</i>. It confirms positions with
 * <i>receipts</i>. Messages are sent in offset order and are <i>settled</i>, which removes them from the queue, in that
 * order, so that a batch never skips a message that is still queued. Belongs to the connector's loop.
 */
final class StreamCursor {

    /** The messages of one stream in one batch. */
    record Section(StreamCursor cursor, BatchHeader.Section header, List<StoredMessage> messages) {
        long firstOffset() {
            return messages.get(0).offset();
        }

        private long weight() {
            return messages.stream()
                    .mapToLong(stored -> stored.message().weight())
                    .sum();
        }

        boolean isConfirmedInPart() {
            return cursor.confirmed != null && cursor.confirmed.contains(firstOffset()) && !isConfirmed();
        }

        boolean isConfirmed() {
            PositionRange confirmed = cursor.confirmed;
            return confirmed != null
                    && confirmed.contains(new PositionRange(
                            firstOffset(), messages.get(messages.size() - 1).offset()));
        }
    }

    final PartitionFeed feed;

    /**
     * The stream ID for messages that were stored before batching was switched on. It changes with each process, so a
     * restart may duplicate them.
     */
    private final String fallbackStream;

    private final boolean receipts;
    private final Deque<StoredMessage> waiting = new ArrayDeque<>();
    private long waitingWeight;
    private @Nullable String stream;
    private @Nullable Long lastSent;
    private @Nullable Long lastSettled;
    private @Nullable PositionRange confirmed;
    /** The highest position of the stream that was ever sent. It survives a rewind. */
    private long highestSent = -1;

    private int unsettledSections;
    private long unsettledWeight;

    /** The weight of the last message taken from the feed. Before the first, it assumes a large one. */
    private int lastWeight = 64 << 10;

    private @Nullable UnconfirmedMessage unconfirmed;

    StreamCursor(PartitionFeed feed, String fallbackStream, boolean receipts) {
        this.feed = feed;
        this.fallbackStream = fallbackStream;
        this.receipts = receipts;
    }

    /**
     * Takes messages from the feed until this much is waiting, and returns whether it took any.
     *
     * @param alreadyConfirmed settles a message whose receipt came after its batch was requeued
     */
    boolean collect(long weight, Consumer<StoredMessage> alreadyConfirmed) {
        boolean took = false;
        StoredMessage next;
        while (waitingWeight < weight && (next = feed.next()) != null) {
            lastWeight = next.message().weight();
            if (waiting.isEmpty()
                    && unsettledSections == 0
                    && streamOf(next).equals(stream)
                    && confirmed != null
                    && confirmed.contains(next.offset())) {
                alreadyConfirmed.accept(next);
            } else {
                waiting.add(next);
                waitingWeight += next.message().weight();
                took = true;
            }
        }
        return took;
    }

    private String streamOf(StoredMessage message) {
        return Objects.requireNonNullElse(StreamKeys.stream(message.key()), fallbackStream);
    }

    int waitingMessages() {
        return waiting.size();
    }

    long unsettledWeight() {
        return unsettledWeight;
    }

    int lastWeight() {
        return lastWeight;
    }

    /** Null once the message has been confirmed, or has left the queue in another way. */
    @Nullable
    UnconfirmedMessage unconfirmed() {
        if (unconfirmed != null && unsettledSections == 0) {
            StoredMessage first = waiting.peek();
            // The partition is not read during the back-off, so only the store knows that the message is gone.
            if (first == null ? feed.hasPassed(unconfirmed.offset()) : first.offset() != unconfirmed.offset()) {
                unconfirmed = null;
            }
        }
        return unconfirmed;
    }

    /**
     * Forgets the unconfirmed message, because none is left to confirm, or the receiver has reported why it did not
     * store it.
     */
    void clearUnconfirmed() {
        unconfirmed = null;
    }

    /** Records that a batch with only this section's one message got no receipt. */
    UnconfirmedMessage missed(Section single, int batchBytes) {
        long offset = single.firstOffset();
        if (unconfirmed == null || unconfirmed.offset() != offset) {
            unconfirmed = new UnconfirmedMessage(offset, batchBytes);
        }
        return unconfirmed;
    }

    /** Whether the next message to send is the {@link #unconfirmed} one. */
    boolean mustSendAlone() {
        return unconfirmed() != null && unsettledSections == 0;
    }

    /** Whether only the {@link #unconfirmed} message is in flight, and no message is ready to follow it. */
    boolean needsFollower() {
        return unconfirmed != null && unsettledSections == 1 && waiting.isEmpty();
    }

    @Nullable
    String stream() {
        return stream;
    }

    long highestSent() {
        return highestSent;
    }

    long waitingWeight() {
        return waitingWeight;
    }

    /**
     * The first message that may be sent, or null. A new stream waits until the earlier one is settled, because the
     * receiver knows no order between streams. All wait for a dead letter to be durable, because the next batch
     * declares its position as dropped.
     */
    @Nullable
    StoredMessage peek() {
        StoredMessage first = waiting.peek();
        boolean blocked = first == null
                || feed.isDeadLettering()
                || (unsettledSections > 0 && !streamOf(first).equals(stream));
        return blocked ? null : first;
    }

    /** The messages that may share a batch, in order. */
    Iterator<StoredMessage> candidates() {
        StoredMessage first = peek();
        if (first == null) {
            return Collections.emptyIterator();
        }
        String only = streamOf(first);
        return waiting.stream()
                .takeWhile(message -> streamOf(message).equals(only))
                .iterator();
    }

    StoredMessage removeFirst() {
        StoredMessage first = waiting.remove();
        waitingWeight -= first.message().weight();
        return first;
    }

    void removeIf(Predicate<StoredMessage> dropped) {
        // One pass that tests each message exactly once, because the test has side effects.
        for (int left = waiting.size(); left > 0; left--) {
            StoredMessage next = removeFirst();
            if (!dropped.test(next)) {
                waiting.add(next);
                waitingWeight += next.message().weight();
            }
        }
    }

    /** Describes the first messages, without changing anything. */
    Section section(List<StoredMessage> first) {
        PositionSet positions = new PositionSet();
        first.forEach(message -> positions.add(message.offset()));
        String id = streamOf(first.get(0));
        return new Section(
                this, new BatchHeader.Section(id, id.equals(stream) ? lastSent : null, positions.ranges()), first);
    }

    void sent(Section section) {
        if (!section.header.id().equals(stream)) {
            stream = section.header.id();
            lastSettled = null;
            confirmed = null;
            highestSent = -1;
        }
        section.messages.forEach(message -> removeFirst());
        lastSent = section.header.covered().last();
        highestSent = Math.max(highestSent, lastSent);
        unsettledSections++;
        unsettledWeight += section.weight();
    }

    void settled(Section section) {
        lastSettled = section.header.covered().last();
        unsettledSections--;
        unsettledWeight -= section.weight();
    }

    boolean isEmpty() {
        return waiting.isEmpty() && unsettledSections == 0 && !feed.isBehind();
    }

    boolean isAt(String id) {
        return id.equals(stream);
    }

    /**
     * Records a receipt, and returns whether it confirms more than the earlier ones. It counts only up to the last
     * position sent, because a wrong receipt would otherwise settle future messages. After a restart, a correct one can
     * reach further too; those messages are resent.
     */
    boolean confirm(PositionRange claimed) {
        if (claimed.first() > highestSent) {
            return false;
        }
        PositionRange stored = new PositionRange(claimed.first(), Math.min(claimed.last(), highestSent));
        if (confirmed != null && (confirmed.contains(stored) || stored.last() < confirmed.first())) {
            return false;
        }
        confirmed = stored;
        if (unconfirmed != null && stored.contains(unconfirmed.offset())) {
            unconfirmed = null;
        }
        return true;
    }

    /**
     * Returns all unsettled messages to the store. With receipts, the next batch then names no predecessor, so that a
     * receiver that has lost its state accepts it.
     */
    void rewind() {
        waiting.clear();
        waitingWeight = 0;
        unsettledSections = 0;
        unsettledWeight = 0;
        lastSent = receipts ? null : lastSettled;
        feed.rewind();
    }
}
