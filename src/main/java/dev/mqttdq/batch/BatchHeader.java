package dev.mqttdq.batch;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The first line of a batch. It lists the batch's messages by stream and position. A <i>stream</i> is the sequence of
 * messages from one partition of the sender, and a <i>position</i> is a message's number in its stream.
 *
 * @param number identifies the batch in a gap report; the sender counts up from 1 at each start
 * @param receipts whether the sender waits for a {@link Receipt}
 * @param multipleReceivers whether the sender has lately had receipts from more than one receiver
 * @param streams one section for each stream, in the order in which their messages follow; empty in a batch that only
 *     tests the connection
 */
@JsonPropertyOrder({"mqtt_dq_batch", "number", "receipts", "multiple_receivers", "streams"})
public record BatchHeader(
        @JsonProperty("mqtt_dq_batch") int version,
        long number,
        boolean receipts,

        @JsonProperty("multiple_receivers") @JsonInclude(JsonInclude.Include.NON_DEFAULT)
        boolean multipleReceivers,

        List<Section> streams) {

    public static final int VERSION = 1;

    /** The maximum number of streams in one batch. */
    public static final int MAX_STREAMS = 32;

    public static final int MAX_MESSAGES = 10_000;

    private static final Pattern STREAM_ID = Pattern.compile("[A-Za-z0-9_-]{1,32}");

    public BatchHeader {
        streams = List.copyOf(Objects.requireNonNull(streams, "streams is missing"));
        if (streams.size() > MAX_STREAMS
                || streams.stream().map(Section::id).distinct().count() < streams.size()) {
            throw new IllegalArgumentException("it must have at most " + MAX_STREAMS + " streams, each once");
        }
        if (streams.stream().mapToLong(Section::size).sum() > MAX_MESSAGES) {
            throw new IllegalArgumentException("it has more than " + MAX_MESSAGES + " messages");
        }
    }

    public BatchHeader(long number, boolean receipts, List<Section> streams) {
        this(VERSION, number, receipts, false, streams);
    }

    /** A random ID, which no earlier stream of the same sender has had. */
    public static String newStreamId(RandomGenerator random) {
        byte[] bytes = new byte[6];
        random.nextBytes(bytes);
        return Base64.getUrlEncoder().encodeToString(bytes);
    }

    /**
     * The messages of one stream in a batch.
     *
     * @param after the last position of the stream's previous batch; null if every earlier message is settled
     * @param positions the positions of the messages, in ascending order. A position that is skipped belongs to a
     *     message that the sender has dropped.
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonPropertyOrder({"id", "after", "positions"})
    public record Section(String id, @Nullable Long after, List<PositionRange> positions) {

        public Section {
            if (id == null || !STREAM_ID.matcher(id).matches()) {
                throw new IllegalArgumentException("a stream ID must match " + STREAM_ID);
            }
            positions = List.copyOf(Objects.requireNonNull(positions, "positions is missing"));
            if (positions.isEmpty() || (after != null && after < 0)) {
                throw new IllegalArgumentException("stream " + id + " has no positions, or a negative one");
            }
            long previous = after == null ? -1 : after;
            for (PositionRange range : positions) {
                if (range.first() <= previous) {
                    throw new IllegalArgumentException("the positions of stream " + id + " do not ascend");
                }
                previous = range.last();
            }
        }

        public long size() {
            return positions.stream()
                    .mapToLong(range -> range.last() - range.first() + 1)
                    .sum();
        }

        /**
         * The positions that this section accounts for, whether it carries their messages or the sender dropped them.
         */
        public PositionRange covered() {
            return new PositionRange(
                    after == null ? positions.get(0).first() : after + 1,
                    positions.get(positions.size() - 1).last());
        }

        /** A section with only this many of the first messages, which must be at least one. */
        public Section first(int messages) {
            PositionSet kept = new PositionSet();
            Arrays.stream(expand(), 0, messages).forEach(kept::add);
            return new Section(id, after, kept.ranges());
        }

        /** The position of each message. */
        public long[] expand() {
            return positions.stream()
                    .flatMapToLong(range -> LongStream.rangeClosed(range.first(), range.last()))
                    .toArray();
        }
    }
}
