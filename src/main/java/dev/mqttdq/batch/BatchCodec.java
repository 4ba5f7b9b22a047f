package dev.mqttdq.batch;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.mqttdq.message.ApplicationMessage;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.exc.ValueInstantiationException;
import tools.jackson.databind.json.JsonMapper;

/** Writes and reads batches: a {@link BatchHeader} and the messages, as gzip-compressed JSON Lines. Thread-safe. */
public final class BatchCodec {

    /** Every receiver can unpack a batch of at least this size, so a sender may rely on it. */
    public static final long MIN_UNPACKED_BYTES = 4L << 20;

    /** The maximum number of user properties of one message. */
    public static final int MAX_USER_PROPERTIES = 10_000;

    /**
     * How much more memory than the limit for the unpacked text the decoded messages may take. They are larger than
     * their lines, because each is an object and repeats the batch topic.
     */
    private static final long MEMORY_OVERHEAD = 4L << 20;

    /**
     * Stops the parser before a line has become millions of objects. A user property has six tokens, and a range four.
     */
    private static final long MAX_TOKENS_PER_LINE = 10L * MAX_USER_PROPERTIES;

    /** The maximum length of a JSON string other than the payload. It is twice the longest string that MQTT allows. */
    private static final int MAX_STRING_LENGTH = 128 << 10;

    /**
     * The maximum size of the header line. It is enough even if no two positions are adjacent, so that each needs a
     * range of its own.
     */
    private static final int MAX_HEADER_BYTES = 512 << 10;

    private static final int BUFFER_BYTES = 8 << 10;

    /** Absent fields get their defaults, and later versions may add fields. */
    static final JsonMapper JSON = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxTokenCount(MAX_TOKENS_PER_LINE)
                            // The parser has no limit for strings, because payloads can be large. requireShortStrings
                            // limits all others.
                            .maxStringLength(Integer.MAX_VALUE)
                            .build())
                    .build())
            .disable(
                    DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES,
                    DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    /** @param messages in the order of the header's positions */
    public record Batch(BatchHeader header, List<ApplicationMessage> messages) {}

    private record Version(
            @JsonProperty("mqtt_dq_batch") @Nullable Integer version) {}

    private BatchCodec() {}

    public static byte[] encode(Batch batch) {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream out =
                new BufferedOutputStream(new GZIPOutputStream(compressed, BUFFER_BYTES), BUFFER_BYTES)) {
            out.write(JSON.writeValueAsBytes(batch.header()));
            out.write('\n');
            for (ApplicationMessage message : batch.messages()) {
                out.write(JSON.writeValueAsBytes(MessageLine.of(message)));
                out.write('\n');
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot compress in memory", e);
        }
        return compressed.toByteArray();
    }

    /**
     * Unpacks a batch line by line. It fails as soon as the unpacked text or the messages in memory exceed their limit.
     * It returns no message unless the whole batch is valid, including its gzip checksum.
     *
     * @param topicPrefix precedes the topic of each message
     * @param arrivedAtMillis the arrival time that the messages get
     */
    public static Batch decode(byte[] payload, String topicPrefix, long arrivedAtMillis, long maxUnpackedBytes)
            throws InvalidBatchException {
        Lines lines = new Lines(maxUnpackedBytes);
        BatchHeader header = null;
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(payload), BUFFER_BYTES)) {
            header = header(lines.next(in));
            long expected = header.streams().stream()
                    .mapToLong(BatchHeader.Section::size)
                    .sum();
            List<ApplicationMessage> messages = new ArrayList<>();
            long maxWeight = maxUnpackedBytes + MEMORY_OVERHEAD;
            long weight = 0;
            for (byte[] next = lines.next(in); next != null; next = lines.next(in)) {
                if (messages.size() == expected) {
                    throw new Fault("it has more messages than the " + expected + " in its header");
                }
                ApplicationMessage message = read(next, MessageLine.class).toMessage(topicPrefix, arrivedAtMillis);
                weight += message.weight();
                if (weight > maxWeight) {
                    throw new Fault("its messages need more than " + maxWeight
                            + " bytes of memory; shorten the batch topic, or raise the source's max_packet_size");
                }
                messages.add(message);
            }
            if (messages.size() < expected) {
                throw new Fault("it has " + messages.size() + " of the " + expected + " messages in its header");
            }
            return new Batch(header, messages);
        } catch (IOException e) {
            String cause = Objects.requireNonNullElse(e.getMessage(), "it is truncated");
            throw new InvalidBatchException("it is not intact gzip data: " + cause, null, lines.total, e);
        } catch (IllegalArgumentException e) {
            throw new InvalidBatchException(
                    "line " + lines.number + " is invalid: " + e.getMessage(), header, lines.total, e);
        } catch (Fault e) {
            throw new InvalidBatchException(String.valueOf(e.getMessage()), header, lines.total, e);
        }
    }

    private static BatchHeader header(byte @Nullable [] line) throws Fault {
        Integer version = line == null || line.length > MAX_HEADER_BYTES
                ? null
                : read(line, Version.class).version();
        if (line == null || version == null) {
            throw new Fault("its first line is not a batch header");
        }
        if (version != BatchHeader.VERSION) {
            throw new Fault("it has batch format " + version + ", and this release reads format " + BatchHeader.VERSION
                    + "; upgrade mqtt-dq and resend the dead letter");
        }
        return read(line, BatchHeader.class);
    }

    /**
     * Parses one line of JSON.
     *
     * @throws IllegalArgumentException if it is invalid; the text omits the parser's message, which would quote the
     *     payload
     */
    static <T> T read(byte[] json, Class<T> type) {
        T value;
        try {
            if (json.length > MAX_STRING_LENGTH) {
                requireShortStrings(json);
            }
            value = JSON.readValue(json, type);
        } catch (ValueInstantiationException e) {
            throw new IllegalArgumentException(
                    Objects.requireNonNullElse(
                            NestedExceptionUtils.getMostSpecificCause(e).getMessage(), "a value is null"),
                    e);
        } catch (StreamConstraintsException e) {
            throw new IllegalArgumentException("it has too many JSON values, or one that is too large", e);
        } catch (JacksonException e) {
            throw new IllegalArgumentException("it is not a JSON object with the documented fields", e);
        }
        if (value == null) {
            throw new IllegalArgumentException("it is not a JSON object");
        }
        return value;
    }

    /**
     * Rejects a line with an overlong string other than the payload, because reading a string into an object takes up
     * to eight times its size. The parser's own limit cannot be used, because it would also apply to the payload, which
     * is streamed.
     */
    private static void requireShortStrings(byte[] json) {
        try (JsonParser parser = JSON.createParser(json)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                boolean payload =
                        parser.streamReadContext().getNestingDepth() == 1 && "payload".equals(parser.currentName());
                if (token == JsonToken.VALUE_STRING
                        && !payload
                        && parser.readString(Writer.nullWriter()) > MAX_STRING_LENGTH) {
                    throw new StreamConstraintsException("a string is too long");
                }
            }
        }
    }

    /** A fault of the batch as a whole. */
    private static final class Fault extends Exception {

        private static final long serialVersionUID = 1L;

        Fault(String cause) {
            super(cause);
        }
    }

    /** Splits a stream of bounded length into lines. */
    private static final class Lines {

        private final long limit;
        private final byte[] buffer = new byte[BUFFER_BYTES];
        private int start;
        private int end;
        private long total;
        private int number;

        Lines(long limit) {
            this.limit = limit;
        }

        /** The next line; null at the end of the stream. */
        byte @Nullable [] next(InputStream in) throws IOException, Fault {
            number++;
            ByteArrayOutputStream line = new ByteArrayOutputStream(512);
            while (start < end || fill(in)) {
                int stop = start;
                while (stop < end && buffer[stop] != '\n') {
                    stop++;
                }
                line.write(buffer, start, stop - start);
                start = stop + 1;
                if (stop < end) {
                    return line.toByteArray();
                }
            }
            return line.size() == 0 ? null : line.toByteArray();
        }

        private boolean fill(InputStream in) throws IOException, Fault {
            start = 0;
            end = Math.max(0, in.read(buffer));
            total += end;
            if (total > limit) {
                throw new Fault("it unpacks to more than " + limit + " bytes; raise the source's max_packet_size");
            }
            return end > 0;
        }
    }
}
