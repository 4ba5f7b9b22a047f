package dev.mqttdq.simulation;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A published message and what has become of it. Its payload ends with its ID. */
final class Message {

    /** The last level of the topics on which devices publish with the retain flag. */
    static final String RETAINED_TOPIC = "state";

    private static final int ID_DIGITS = 8;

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
    /** Dead-lettered, or dropped for a documented reason. */
    boolean excused;

    int deliveries;

    Message(int id, String route, String topic, int qos, int bytes, boolean poison, long publishedAt) {
        this.id = id;
        this.route = route;
        this.topic = topic;
        this.qos = qos;
        payload = new byte[Math.max(bytes, ID_DIGITS)];
        Arrays.fill(payload, (byte) id);
        byte[] digits = "%08d".formatted(id).getBytes(StandardCharsets.US_ASCII);
        System.arraycopy(digits, 0, payload, payload.length - ID_DIGITS, ID_DIGITS);
        this.poison = poison;
        this.publishedAt = publishedAt;
    }

    byte[] payload() {
        return payload;
    }

    /** The ID of the payload that ends at this index. */
    static int id(byte[] bytes, int end) {
        return Integer.parseInt(new String(bytes, end - ID_DIGITS, ID_DIGITS, StandardCharsets.US_ASCII));
    }

    boolean isRetained() {
        return topic.endsWith("/" + RETAINED_TOPIC);
    }

    boolean isPending() {
        return guaranteed && deliveries == 0 && !excused;
    }

    @Override
    public String toString() {
        return "#" + id + " (" + topic + ", QoS " + qos + (poison ? ", poison)" : ")");
    }
}
