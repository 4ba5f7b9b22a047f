package dev.mqttdq.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;

/**
 * Adds a message's arrival time to its payload, as a top-level JSON field. The publisher's bytes are copied, and never
 * parsed and printed, which would change their numbers.
 *
 * @param name the name of the time field; neither it nor {@code wrap} has control characters
 * @param wrap the field that holds the original payload; null to add the time to a JSON object instead
 */
public record ArrivalField(
        String name, Format format, @Nullable String wrap) {

    /**
     * Limits the length of field names in a payload. The parser caches thousands of names, so long ones could fill a
     * small heap.
     */
    private static final int MAX_NAME_LENGTH = 1_000;

    /**
     * Charset detection is off, so that a payload in UTF-16 does not count as JSON: the added UTF-8 bytes would corrupt
     * it.
     */
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(TokenStreamFactory.Feature.CHARSET_DETECTION)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNameLength(MAX_NAME_LENGTH)
                    .build())
            .build();

    private static final byte[] BYTE_ORDER_MARK = "\uFEFF".getBytes(UTF_8);

    private static final DateTimeFormatter WITH_MILLISECONDS =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    /** How the time is written. */
    public enum Format {
        ISO8601,
        UNIX_MS,
        UNIX;

        /** @throws IllegalArgumentException if no format has this name */
        public static Format of(String name) {
            return Arrays.stream(values())
                    .filter(format -> format.name().equalsIgnoreCase(name))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("arrival_format must be iso8601, unix_ms or unix"));
        }

        boolean hasType(JsonToken value) {
            return this == ISO8601 ? value == JsonToken.VALUE_STRING : value.isNumeric();
        }

        String toJson(long epochMillis) {
            return switch (this) {
                case ISO8601 -> '"' + WITH_MILLISECONDS.format(Instant.ofEpochMilli(epochMillis)) + '"';
                case UNIX_MS -> Long.toString(epochMillis);
                case UNIX -> Long.toString(Math.floorDiv(epochMillis, 1000));
            };
        }
    }

    private enum Shape {
        OBJECT,
        EMPTY_OBJECT,
        OBJECT_WITH_FIELD,
        /**
         * The object has the field, but with another JSON type than the format's, so a receiver cannot read it as the
         * time.
         */
        OBJECT_WITH_OTHER_TYPE,
        OTHER_JSON,
        NOT_JSON
    }

    /**
     * Returns the payload with the time added. An empty payload, or one that already has the field with the format's
     * type, is returned unchanged.
     *
     * @return null if the field cannot be added to this payload
     */
    public byte @Nullable [] addTo(byte[] payload, long epochMillis) {
        if (payload.length == 0) {
            return payload;
        }
        // Drop a leading byte order mark. Many receivers refuse one, and none accepts one inside a document.
        int start = afterByteOrderMark(payload);
        Shape shape = shapeOf(payload, start);
        if (shape == Shape.OBJECT_WITH_FIELD) {
            return payload;
        }
        if (shape == Shape.OBJECT_WITH_OTHER_TYPE) {
            return null;
        }
        String opening = "{" + quoted(name) + ":" + format.toJson(epochMillis);
        if (wrap == null) {
            return switch (shape) {
                case OBJECT -> join(opening + ",", payload, afterOpeningBrace(payload), "");
                case EMPTY_OBJECT -> join(opening, payload, afterOpeningBrace(payload), "");
                default -> null;
            };
        }
        String beforeValue = opening + "," + quoted(wrap) + ":";
        if (shape != Shape.NOT_JSON) {
            return join(beforeValue, payload, start, "}");
        }
        return isText(payload) ? join(beforeValue + '"', escaped(payload), start, "\"}") : null;
    }

    /** Whether the payload has its own field of this name, with another type than the format's. */
    public boolean conflictsWith(byte[] payload) {
        return shapeOf(payload, afterByteOrderMark(payload)) == Shape.OBJECT_WITH_OTHER_TYPE;
    }

    private static int afterByteOrderMark(byte[] payload) {
        int length = BYTE_ORDER_MARK.length;
        boolean marked = payload.length >= length && Arrays.equals(payload, 0, length, BYTE_ORDER_MARK, 0, length);
        return marked ? length : 0;
    }

    private Shape shapeOf(byte[] payload, int start) {
        try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), payload, start, payload.length - start)) {
            JsonToken first = parser.nextToken();
            if (first == null) {
                return Shape.NOT_JSON;
            }
            Shape shape = Shape.OTHER_JSON;
            if (first == JsonToken.START_OBJECT) {
                shape = readObject(parser);
            } else {
                parser.skipChildren();
            }
            return parser.nextToken() == null ? shape : Shape.NOT_JSON;
        } catch (JacksonException malformedOrBeyondLimits) {
            return Shape.NOT_JSON;
        }
    }

    private Shape readObject(JsonParser parser) {
        Shape shape = Shape.EMPTY_OBJECT;
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
            boolean isField = parser.currentName().equals(name);
            JsonToken value = parser.nextToken();
            if (isField) {
                shape = format.hasType(value) ? Shape.OBJECT_WITH_FIELD : Shape.OBJECT_WITH_OTHER_TYPE;
            } else if (shape == Shape.EMPTY_OBJECT) {
                shape = Shape.OBJECT;
            }
            parser.skipChildren();
        }
        return shape;
    }

    private static int afterOpeningBrace(byte[] object) {
        int index = 0;
        while (object[index] != '{') {
            index++;
        }
        return index + 1;
    }

    private static byte[] join(String before, byte[] middle, int from, String after) {
        byte[] prefix = before.getBytes(UTF_8);
        byte[] suffix = after.getBytes(UTF_8);
        return ByteBuffer.allocate(prefix.length + middle.length - from + suffix.length)
                .put(prefix)
                .put(middle, from, middle.length - from)
                .put(suffix)
                .array();
    }

    /** Whether it is UTF-8 without control characters, other than tabs and line ends. */
    private static boolean isText(byte[] payload) {
        for (byte each : payload) {
            boolean isControl = each >= 0 && each < ' ';
            if (isControl && escapeOf(each) == 0) {
                return false;
            }
        }
        return Utf8.isValid(payload);
    }

    private static String quoted(String text) {
        return '"' + new String(escaped(text.getBytes(UTF_8)), UTF_8) + '"';
    }

    /** The content of a JSON string for this text; the same array if nothing needs an escape. */
    private static byte[] escaped(byte[] text) {
        int escapes = 0;
        for (byte each : text) {
            if (escapeOf(each) != 0) {
                escapes++;
            }
        }
        if (escapes == 0) {
            return text;
        }
        ByteBuffer result = ByteBuffer.allocate(text.length + escapes);
        for (byte each : text) {
            byte escape = escapeOf(each);
            if (escape == 0) {
                result.put(each);
            } else {
                result.put((byte) '\\').put(escape);
            }
        }
        return result.array();
    }

    /** The character that follows the backslash; 0 if there is no escape. */
    private static byte escapeOf(byte character) {
        return switch (character) {
            case '"', '\\' -> character;
            case '\n' -> 'n';
            case '\r' -> 'r';
            case '\t' -> 't';
            default -> 0;
        };
    }
}
