package dev.mqttdq.simulation;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A published message and what has become of it. Its payload ends with its ID, or is JSON whose last string does. */
final class Message {

    /** The last level of the topics on which devices publish with the retain flag. */
    static final String RETAINED_TOPIC = "state";

    static final String TIME_FIELD = "time";
    static final String WRAP_FIELD = "values";

    private static final int ID_DIGITS = 8;

    private static final String OBJECT = "{\"n\":\"%s%08d\"}";
    private static final int MIN_OBJECT_BYTES = OBJECT.formatted("", 0).length();

    final int id;
    final String route;
    final String topic;
    final int qos;
    private final byte[] payload;
    /** The destination closes the connection when it receives this message. */
    final boolean poison;

    final long publishedAt;

    /** The guarantees cover it: the source holds it with QoS 1 or 2, or the service has stored it. */
    boolean guaranteed;

    /** Its append has begun. */
    boolean written;

    boolean stored;
    /** The source has received its acknowledgement. */
    boolean acknowledged;

    /** Why it need not be delivered; null if it must. */
    @Nullable
    String excuse;

    /** How often the service has written it to a connection. */
    int attempts;

    /** When it was first in flight; 0 until then. */
    long firstSentAt;

    /** When the destination last refused it; 0 if it never did. */
    long rejectedAt;

    /** The destination has named its defect, such as its size, in a response to it alone. */
    boolean provenDefective;

    /** Whether a broker has closed the connection on it, or lost its batch. */
    boolean hungUp;

    /** It has reached the destination while that had no subscriber. */
    boolean unheard;

    int rejections;
    int replays;

    /** The times with which its route has stored it. */
    final List<Long> arrivals = new ArrayList<>();

    /** The same at the receiver of a batched link. */
    final List<Long> receiverArrivals = new ArrayList<>();

    /** A batch has carried it without its arrival time. */
    boolean batchedWithoutTime;

    /** A broker has sent it over MQTT 3.1.1, which has no Retain As Published. */
    boolean sentOverMqtt3;

    boolean retainedAtDestination;
    int deliveries;

    /** How often its route has begun to append it. */
    int writes;

    /** How often the receiver of a batched link has begun, and completed, its append. */
    int receiverWrites;

    int receptions;

    /** Why it may be missing from the messages for a replay; null if it may not. */
    @Nullable
    String mayLackCopy;

    /** An append of unknown outcome has replaced it, so a newer message of its topic must arrive. */
    boolean needsSuccessor;

    /** How often its route has settled it. */
    int settlements;

    /**
     * A sender with receipts has settled one copy twice. If it dropped that first, the receiver confirms it as a
     * duplicate.
     */
    boolean dropUndone;

    /** Its bridge has stored a copy for a replay. */
    boolean copied;

    /** Its queue has exceeded the limit while it waited there. */
    boolean overLimit;

    /**
     * When an older value of its topic left a partition that was over its limit. A drop first settles such values in
     * flight, which can bring the partition below the limit.
     */
    long overflowingAt = -1;
    /** Its settlement may have waited for the disk, long after the acknowledgement. */
    boolean settledLate;
    /** A copy of it was in a batch without receipts that later ones may have passed. */
    boolean inDelayedBatch;

    /** The broker has held back or repeated a batch with it. */
    boolean batchDelayed;

    /** With queue.sync = os, older messages may be delivered again without it. */
    boolean mayBeLostFromLog;

    /** When it was first settled after a delivery; 0 until then. */
    long completedAt;

    /** The receiver has it or, without receipts, the broker has accepted its batch. */
    boolean handedOver;

    /**
     * When it began to wait for its current link. On a batched link, the sender and the receiver each need time to
     * notice an outage.
     */
    long waitingSince;

    /** When it last waited at its source behind an oversized message, which uses the link but is never delivered. */
    long behindOversizedAt;

    /** What a batch carries; empty for a receipt, and null for an application message. */
    final @Nullable List<Message> contents;

    Message(int id, String route, String topic, int qos, int bytes, boolean poison, long publishedAt) {
        this.id = id;
        this.route = route;
        this.topic = topic;
        this.qos = qos;
        payload = id % 3 == 2 && bytes >= MIN_OBJECT_BYTES ? object(id, bytes) : plain(id, bytes);
        this.poison = poison;
        this.publishedAt = publishedAt;
        waitingSince = publishedAt;
        contents = null;
    }

    private static byte[] object(int id, int bytes) {
        return OBJECT.formatted("x".repeat(bytes - MIN_OBJECT_BYTES), id).getBytes(StandardCharsets.US_ASCII);
    }

    /** Binary or text, depending on the ID. */
    private static byte[] plain(int id, int bytes) {
        byte[] payload = new byte[Math.max(bytes, ID_DIGITS)];
        Arrays.fill(payload, (byte) id);
        byte[] digits = "%08d".formatted(id).getBytes(StandardCharsets.US_ASCII);
        System.arraycopy(digits, 0, payload, payload.length - ID_DIGITS, ID_DIGITS);
        return payload;
    }

    /** A batch or a receipt. The second level of its topic names the sender. */
    Message(String topic, int qos, byte[] payload, List<Message> contents) {
        id = -1;
        route = topic.split("/", -1)[1];
        this.topic = topic;
        this.qos = qos;
        this.payload = payload;
        poison = false;
        publishedAt = 0;
        this.contents = contents;
    }

    byte[] payload() {
        return payload;
    }

    /** The ID of the payload that ends at this index. */
    static int id(byte[] bytes, int end) {
        return Integer.parseInt(digitsBefore(bytes, end));
    }

    static boolean endsWithId(byte[] bytes) {
        return bytes.length >= ID_DIGITS + 2
                && digitsBefore(bytes, bytes.length).matches("\\d+");
    }

    private static String digitsBefore(byte[] bytes, int end) {
        int last = end;
        while (last > ID_DIGITS && (bytes[last - 1] == '}' || bytes[last - 1] == '"')) {
            last--;
        }
        return new String(bytes, last - ID_DIGITS, ID_DIGITS, StandardCharsets.US_ASCII);
    }

    void excuse(String reason) {
        excuse = excuse == null ? reason : excuse;
    }

    boolean isPassedOn() {
        return deliveries > 0 || handedOver;
    }

    boolean isRetained() {
        return topic.endsWith("/" + RETAINED_TOPIC);
    }

    boolean isPending() {
        return guaranteed && deliveries == 0 && excuse == null;
    }

    @Override
    public String toString() {
        if (contents != null) {
            return topic + " "
                    + contents.stream().map(message -> "#" + message.id).toList();
        }
        return "#" + id + " (" + topic + ", QoS " + qos + (poison ? ", poison)" : ")");
    }
}
