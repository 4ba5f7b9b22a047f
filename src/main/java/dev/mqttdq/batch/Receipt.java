package dev.mqttdq.batch;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What the receiver of batches reports back to the senders of one batch topic: which messages it has stored, and which
 * batches it could not use. Messages are identified by their <i>stream</i>, which is one partition of a sender, and
 * their <i>position</i> in it.
 *
 * @param receiver a random ID that the receiver generates at each start; optional in the format, so null if it sends
 *     none
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonPropertyOrder({"mqtt_dq_receipt", "receiver", "streams"})
public record Receipt(
        @JsonProperty("mqtt_dq_receipt") int version,
        @Nullable String receiver,
        List<StreamReport> streams) {

    public static final int VERSION = 1;

    /** The maximum number of stream reports in one receipt, which keeps it within {@link #MAX_BYTES}. */
    public static final int MAX_ENTRIES = 100;

    public static final int MAX_BYTES = 16 << 10;

    private static final String TOPIC_SUFFIX = "/mqtt-dq-receipts";

    public Receipt {
        if (version != VERSION) {
            throw new IllegalArgumentException(
                    "it has receipt format " + version + ", and this release reads format " + VERSION);
        }
        streams = List.copyOf(Objects.requireNonNull(streams, "streams is missing"));
    }

    public Receipt(List<StreamReport> streams) {
        this(VERSION, null, streams);
    }

    /**
     * @param stored the positions that are durable at the receiver, or that the sender dropped
     * @param gap the number of a batch that was not stored whole, because its predecessor is missing or the queue is
     *     full
     * @param refused a batch that starts with this stream, and that the receiver cannot unpack
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonPropertyOrder({"id", "stored", "gap", "refused"})
    public record StreamReport(
            String id,
            @Nullable PositionRange stored,
            @Nullable Long gap,
            @Nullable Refusal refused) {

        public StreamReport {
            Objects.requireNonNull(id, "id is missing");
        }

        public StreamReport(String id, @Nullable PositionRange stored, @Nullable Long gap) {
            this(id, stored, gap, null);
        }
    }

    /**
     * A batch that the receiver cannot unpack.
     *
     * @param batch the number of the batch
     * @param position the position of its first message, which is needed because batch numbers repeat after the sender
     *     restarts
     */
    @JsonPropertyOrder({"batch", "position", "cause"})
    public record Refusal(long batch, long position, String cause) {

        private static final int MAX_CAUSE = 200;

        public Refusal {
            Objects.requireNonNull(cause, "cause is missing");
            cause = cause.substring(0, Math.min(cause.length(), MAX_CAUSE));
        }
    }

    public static String topic(String batchTopic) {
        return batchTopic + TOPIC_SUFFIX;
    }

    public static boolean isTopic(String topic) {
        return topic.endsWith(TOPIC_SUFFIX);
    }

    /** @throws IllegalArgumentException if the payload is no receipt of this version */
    public static Receipt decode(byte[] payload) {
        return BatchCodec.read(payload, Receipt.class);
    }

    public byte[] encode() {
        return BatchCodec.JSON.writeValueAsBytes(this);
    }
}
