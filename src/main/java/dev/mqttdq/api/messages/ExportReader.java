package dev.mqttdq.api.messages;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.RecordSize;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads an export: one JSON object on each line, in UTF-8. Blank lines, CRLF, a byte order mark and unknown fields are
 * ignored. Only the topic and the payload are required. It holds one message in memory. Not thread-safe.
 */
final class ExportReader {

    private static final long MAX_EXPIRY_SECONDS = 0xFFFF_FFFFL;
    private static final DateTimeFormatter TIME = new DateTimeFormatterBuilder()
            .parseCaseInsensitive()
            .append(DateTimeFormatter.ISO_LOCAL_DATE_TIME)
            .appendPattern("[XXX][XX]")
            .toFormatter(Locale.ROOT);
    private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");

    /**
     * The factor by which a line can be larger than its message, because JSON escapes a control character in six bytes.
     */
    private static final int MAX_EXPANSION = 6;

    private static final int MAX_TOKENS = 500_000;

    /**
     * A stand-in for the longest record key that the store can add to an imported message, for the size check. The 40
     * characters leave room for the stream ID of a bridge that sends batches.
     */
    private static final String LONGEST_KEY = new Origin.Replayed(Long.MIN_VALUE).key() + " ".repeat(40);

    /** Thrown if a line is not a complete and valid message of an export. */
    static final class InvalidLineException extends Exception {
        private static final long serialVersionUID = 1L;

        InvalidLineException(long line, String problem, @Nullable Throwable cause) {
            super("Line " + line + ": " + problem, cause);
        }
    }

    /** The JSON parser and the size limit of a message, which are the same for every file. Thread-safe. */
    static final class Format {
        private final long maxRecordBytes;
        private final JsonMapper json;

        Format(long maxRecordBytes) {
            this.maxRecordBytes = maxRecordBytes;
            StreamReadConstraints limits = StreamReadConstraints.builder()
                    .maxStringLength(Math.toIntExact(maxRecordBytes / 3 * 4 + 4))
                    .maxDocumentLength(MAX_EXPANSION * maxRecordBytes)
                    .maxTokenCount(MAX_TOKENS)
                    .build();
            json = JsonMapper.builder(JsonFactory.builder()
                            .streamReadConstraints(limits)
                            .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
                            .build())
                    .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .build();
        }
    }

    private final Format format;
    private final Lines lines;
    private final Instant now;
    private long line;
    private ExportOrigin origin = ExportOrigin.UNKNOWN;
    private boolean delivered;

    /**
     * @param firstLine the number of the input's first line in its file
     * @param now the arrival time for a message whose line has no time
     */
    ExportReader(InputStream input, long firstLine, Format format, Instant now) {
        this.now = now;
        this.format = format;
        lines = new Lines(input);
        line = firstLine - 1;
    }

    /** The line number of the message that was last read. */
    long line() {
        return line;
    }

    /** The site and the bridge or queue from which the last message was exported. */
    ExportOrigin origin() {
        return origin;
    }

    /** Whether the last message is the copy of a delivered one. */
    boolean wasDelivered() {
        return delivered;
    }

    /** The number of input bytes before the line of the last message. */
    long bytesBeforeLine() {
        return lines.lineStart;
    }

    /**
     * Reads the next message; null at the end. Its arrival time is a system time, not yet a stamp of the message clock.
     */
    @Nullable
    ApplicationMessage next() throws IOException, InvalidLineException {
        while (lines.nextLine()) {
            line++;
            JsonNode object = parseLine();
            if (object != null) {
                origin = ExportOrigin.of(object);
                delivered = object.hasNonNull("delivered_at");
                return message(object);
            }
        }
        return null;
    }

    /** Parses the current line as JSON; null for a blank line. */
    private @Nullable JsonNode parseLine() throws IOException, InvalidLineException {
        if (lines.startsWith(0x1f, 0x8b)) {
            throw invalid("the file is compressed with gzip; give it a name that ends in .gz, or decompress it");
        }
        // The parser reports a picture or an archive as a wrong encoding too, but saving that as UTF-8 would not help.
        String notUtf8 = lines.startsLikeJson()
                ? "it is not UTF-8 text; save the file as UTF-8"
                : "it is not JSON text, so the file is no export; if it is an archive such as ZIP, extract it first";
        try (JsonParser parser = format.json.createParser(lines)) {
            // Jackson uses a Reader only if it has detected an encoding other than UTF-8. That is rejected, because the
            // lines are split by bytes.
            if (parser.streamReadInputSource() instanceof Reader) {
                throw invalid(notUtf8);
            }
            if (parser.nextToken() == JsonToken.START_ARRAY) {
                throw invalid(
                        "it is a JSON array, but an export has one object on each line; convert it with jq -c '.[]'");
            }
            if (!parser.hasCurrentToken()) {
                return null;
            }
            JsonNode object = format.json.readTree(parser);
            if (parser.nextToken() != null) {
                throw invalid("it has more than one JSON value; end each object with a line feed");
            }
            return object;
        } catch (StreamConstraintsException e) {
            throw new InvalidLineException(line, tooLarge(), e);
        } catch (JacksonException e) {
            if (e instanceof JacksonIOException && lines.failure != null) {
                throw lines.failure;
            }
            throw new InvalidLineException(line, cause(e, notUtf8), e);
        }
    }

    /** Describes a parse failure in our own words, because the parser's message would quote the payload. */
    private String cause(JacksonException failure, String notUtf8) {
        if (failure instanceof JacksonIOException
                || String.valueOf(failure.getOriginalMessage()).startsWith("Invalid UTF-8")) {
            return notUtf8;
        }
        if (!String.valueOf(failure.getOriginalMessage()).startsWith("Unexpected end-of-input")) {
            return "it is not valid JSON; the line is damaged, or the file is no export";
        }
        if (lines.lineEnded) {
            return "its JSON object does not end on this line; the line is cut off, or the JSON is indented, which jq -c undoes";
        }
        return "the file is truncated within this line";
    }

    private ApplicationMessage message(JsonNode object) throws InvalidLineException {
        if (object.path("redacted").booleanValue(false)) {
            throw invalid("it was exported by an account that may not read payloads");
        }
        if (object.path("truncated").booleanValue(false)) {
            throw invalid("its payload is truncated; use an export, not a list");
        }
        String topic = mqttString(object, "topic");
        if (topic.isEmpty() || topic.chars().anyMatch(c -> c == '+' || c == '#' || c == 0)) {
            throw invalid("topic must not be empty, or contain +, # or U+0000");
        }
        ApplicationMessage message = new ApplicationMessage(
                topic,
                payload(object),
                object.hasNonNull("qos") ? Qos.of((int) number(object, "qos", 2)) : Qos.AT_LEAST_ONCE,
                false,
                object.hasNonNull("time") ? time(object) : now.toEpochMilli(),
                properties(object.path("properties")));
        if (RecordSize.HEADER_BYTES + RecordSize.bound(message, LONGEST_KEY) > format.maxRecordBytes) {
            throw invalid(tooLarge());
        }
        int bytes = message.payload().length;
        long size = object.hasNonNull("size") ? number(object, "size", Integer.MAX_VALUE) : bytes;
        if (size != bytes) {
            throw invalid("its payload has " + bytes + " bytes, but size is " + size
                    + "; the file was changed. Remove size if that was intended");
        }
        return message;
    }

    private String tooLarge() {
        return "the message exceeds this service's limit of " + format.maxRecordBytes + " bytes; raise its -Xmx";
    }

    private long time(JsonNode object) throws InvalidLineException {
        String problem = "time must be a date and time with a zone, from 1970 on, such as 2026-01-15T10:00:00Z";
        try {
            Instant time = TIME.parse(object.path("time").stringValue("").replace(' ', 'T'), Instant::from);
            if (time.isBefore(Instant.EPOCH) || time.isAfter(LATEST)) {
                throw invalid(problem);
            }
            return time.toEpochMilli();
        } catch (DateTimeException e) {
            throw new InvalidLineException(line, problem, e);
        }
    }

    private byte[] payload(JsonNode object) throws InvalidLineException {
        return switch (object.hasNonNull("encoding") ? object.path("encoding").asString("") : "text") {
            case "text" -> string(object, "payload").getBytes(StandardCharsets.UTF_8);
            case "base64" -> base64(object, "payload");
            default -> throw invalid("encoding must be text or base64");
        };
    }

    private MessageProperties properties(JsonNode given) throws InvalidLineException {
        if (!given.isMissingNode() && !given.isObject()) {
            throw invalid("properties must be an object");
        }
        if (given.isEmpty()) {
            return MessageProperties.NONE;
        }
        if (given.has("user_properties") && !given.path("user_properties").isArray()) {
            throw invalid("user_properties must be a list");
        }
        List<UserProperty> user = new ArrayList<>();
        for (JsonNode property : given.path("user_properties")) {
            user.add(new UserProperty(mqttString(property, "key"), mqttString(property, "value")));
        }
        byte[] correlation = given.has("correlation_data") ? base64(given, "correlation_data") : null;
        if (correlation != null && correlation.length > TopicFilter.MAX_BYTES) {
            throw invalid("correlation_data exceeds 65535 bytes");
        }
        String indicator = "payload_format_indicator";
        String expiry = "message_expiry_interval";
        MessageProperties properties = new MessageProperties(
                given.has(indicator) ? Integer.valueOf((int) number(given, indicator, 255)) : null,
                given.has(expiry) ? Long.valueOf(number(given, expiry, MAX_EXPIRY_SECONDS)) : null,
                given.has("content_type") ? mqttString(given, "content_type") : null,
                given.has("response_topic") ? mqttString(given, "response_topic") : null,
                correlation,
                user);
        if (properties.hasInvalidResponseTopic()) {
            throw invalid("response_topic must not contain +, # or U+0000");
        }
        return properties;
    }

    private long number(JsonNode object, String field, long max) throws InvalidLineException {
        long value = object.path(field).longValue(-1);
        if (value < 0 || value > max) {
            throw invalid(field + " must be a number from 0 to " + max
                    + (object.path(field).isString() ? ", without quotes" : ""));
        }
        return value;
    }

    private byte[] base64(JsonNode object, String field) throws InvalidLineException {
        try {
            return Base64.getDecoder().decode(string(object, field));
        } catch (IllegalArgumentException e) {
            throw new InvalidLineException(line, field + " must be Base64", e);
        }
    }

    private String mqttString(JsonNode object, String field) throws InvalidLineException {
        String value = string(object, field);
        if (value.getBytes(StandardCharsets.UTF_8).length > TopicFilter.MAX_BYTES) {
            throw invalid(field + " exceeds 65535 bytes");
        }
        return value;
    }

    private String string(JsonNode object, String field) throws InvalidLineException {
        if (!object.path(field).isString()) {
            throw invalid("it has no text field '" + field + "', so it is no message of an export");
        }
        return object.path(field).stringValue();
    }

    private InvalidLineException invalid(String problem) {
        return new InvalidLineException(line, problem, null);
    }

    /** Presents each line, with its line feed, as a stream that ends there. */
    private static final class Lines extends InputStream {
        /** The bytes of white space and of byte order marks, and the zero bytes of UTF-16 and UTF-32. */
        private static final String BEFORE_JSON = " \t\r\n\0\u00ef\u00bb\u00bf\u00fe\u00ff";

        private final InputStream input;
        private final byte[] buffer = new byte[16 << 10];
        private int position;
        private int limit;
        private long consumed;
        private long lineStart;
        private boolean lineEnded;

        /**
         * The last failure of the input stream. It distinguishes such a failure from the I/O errors that the parser
         * itself raises for an invalid encoding.
         */
        private @Nullable IOException failure;

        Lines(InputStream input) {
            this.input = input;
        }

        /**
         * Advances to the next line; false at the end of the input. The previous line must have been read to its end.
         */
        boolean nextLine() throws IOException {
            lineEnded = false;
            lineStart = consumed;
            return fill();
        }

        /** Whether the line starts with these two bytes. It is false if they are not both in the buffer yet. */
        boolean startsWith(int first, int second) {
            return limit - position >= 2 && buffer[position] == (byte) first && buffer[position + 1] == (byte) second;
        }

        /**
         * Whether the line starts with a JSON object or array in any encoding of Unicode, as far as it is in the
         * buffer.
         */
        boolean startsLikeJson() {
            for (int index = position; index < limit; index++) {
                int next = Byte.toUnsignedInt(buffer[index]);
                if (BEFORE_JSON.indexOf(next) < 0) {
                    return next == '{' || next == '[';
                }
            }
            return true;
        }

        private boolean fill() throws IOException {
            if (position == limit) {
                position = 0;
                try {
                    limit = input.readNBytes(buffer, 0, buffer.length);
                } catch (IOException e) {
                    failure = e;
                    throw e;
                }
            }
            return position < limit;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (lineEnded || !fill()) {
                return -1;
            }
            int count = 0;
            while (count < Math.min(length, limit - position) && !lineEnded) {
                lineEnded = buffer[position + count++] == '\n';
            }
            System.arraycopy(buffer, position, target, offset, count);
            position += count;
            consumed += count;
            return count;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }
    }
}
