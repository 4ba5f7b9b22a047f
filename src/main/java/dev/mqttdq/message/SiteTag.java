package dev.mqttdq.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * What a site records about a message that it forwards, as the value of {@link Hops#DIGEST}: up to four big-endian
 * 32-bit numbers in URL-safe Base64.
 *
 * @param content the CRC-32C of the payload and the Response Topic, which no broker may change
 * @param topic the CRC-32C of the topic that the message was published to
 * @param run the process that forwarded the message; null if several instances share the site
 */
public record SiteTag(int content, int topic, @Nullable Run run) {

    private static final int SHORT_BYTES = 2 * Integer.BYTES;
    private static final int LONG_BYTES = 4 * Integer.BYTES;
    private static final int MAX_CHARACTERS = 22;

    /**
     * The process that forwarded a message.
     *
     * @param epochSecond when it did, by its system clock
     */
    public record Run(int id, long epochSecond) {}

    static SiteTag of(String topic, MessageProperties properties, byte[] payload, @Nullable Run run) {
        return new SiteTag(contentOf(properties, payload), checksum(topic), run);
    }

    static int contentOf(MessageProperties properties, byte[] payload) {
        CRC32C crc = new CRC32C();
        crc.update(payload);
        if (properties.responseTopic() != null) {
            crc.update(properties.responseTopic().getBytes(UTF_8));
        }
        return (int) crc.getValue();
    }

    private static int checksum(String topic) {
        CRC32C crc = new CRC32C();
        crc.update(topic.getBytes(UTF_8));
        return (int) crc.getValue();
    }

    public boolean isForTopic(String name) {
        return topic == checksum(name);
    }

    /** Null if the value is not a tag. */
    static @Nullable SiteTag parse(String value) {
        if (value.length() > MAX_CHARACTERS) {
            return null;
        }
        ByteBuffer bytes;
        try {
            bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(value));
        } catch (IllegalArgumentException notBase64) {
            return null;
        }
        if (bytes.remaining() != SHORT_BYTES && bytes.remaining() != LONG_BYTES) {
            return null;
        }
        return new SiteTag(
                bytes.getInt(),
                bytes.getInt(),
                bytes.hasRemaining() ? new Run(bytes.getInt(), Integer.toUnsignedLong(bytes.getInt())) : null);
    }

    String encode() {
        ByteBuffer bytes = ByteBuffer.allocate(run == null ? SHORT_BYTES : LONG_BYTES)
                .putInt(content)
                .putInt(topic);
        if (run != null) {
            bytes.putInt(run.id).putInt((int) run.epochSecond);
        }
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }
}
