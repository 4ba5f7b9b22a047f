package dev.mqttdq.message;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ArrivalField.Format;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

@Tag("slow")
@Tag("ci")
class ArrivalFieldTest {

    private static final long TIME = 1_768_471_920_000L;
    private static final String BYTE_ORDER_MARK = "\uFEFF";
    private static final ArrivalField PLAIN = new ArrivalField("time", Format.UNIX_MS, null);
    private static final ArrivalField WRAPPING = new ArrivalField("time", Format.UNIX_MS, "values");

    /** It refuses a repeated field and anything after the value, and allows the level that wrapping adds. */
    private static final JsonMapper STRICT = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNestingDepth(StreamReadConstraints.DEFAULT_MAX_DEPTH + 1)
                            .build())
                    .build())
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    /** The result with T for the time; null if the payload cannot take the field. */
    private static String add(ArrivalField field, String payload) {
        byte[] result = field.addTo(payload.getBytes(UTF_8), TIME);
        return result == null ? null : new String(result, UTF_8).replace(Long.toString(TIME), "T");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {"t":21.50}         | {"time":T,"t":21.50}          | {"time":T,"values":{"t":21.50}}
            { }                 | {"time":T }                   | {"time":T,"values":{ }}
            {"a":{"time":1}}    | {"time":T,"a":{"time":1}}     | {"time":T,"values":{"a":{"time":1}}}
            {"a":1,"time":2}    | {"a":1,"time":2}              | {"a":1,"time":2}
            {"\\u0074ime":2}    | {"\\u0074ime":2}              | {"\\u0074ime":2}
            {"time":"10:12"}    |                               |
            21.5                |                               | {"time":T,"values":21.5}
            [1,2]               |                               | {"time":T,"values":[1,2]}
            "ON"                |                               | {"time":T,"values":"ON"}
            ON                  |                               | {"time":T,"values":"ON"}
            007                 |                               | {"time":T,"values":"007"}
            1 2                 |                               | {"time":T,"values":"1 2"}
            {"t":nan}           |                               | {"time":T,"values":"{\\"t\\":nan}"}
            {"time":1,"t":nan}  |                               | {"time":T,"values":"{\\"time\\":1,\\"t\\":nan}"}
            {"t":1}{}           |                               | {"time":T,"values":"{\\"t\\":1}{}"}
            {"t":1              |                               | {"time":T,"values":"{\\"t\\":1"}
            """)
    void eachShapeOfPayloadGetsItsResult(String payload, String plain, String wrapped) {
        assertThat(add(PLAIN, payload)).isEqualTo(plain);
        assertThat(add(WRAPPING, payload)).isEqualTo(wrapped);
    }

    @ParameterizedTest
    @CsvSource(quoteCharacter = '`', textBlock = """
            ISO8601, "2026-01-15T10:12:00.000Z"
            UNIX_MS, 1768471920000
            UNIX,    1768471920
            """)
    void eachFormatWritesTheTime(Format format, String expected) {
        assertThat(new ArrivalField("a\"ä", format, null).addTo("{}".getBytes(UTF_8), TIME))
                .asString(UTF_8)
                .isEqualTo("{\"a\\\"ä\":" + expected + "}");
    }

    @Test
    void anEmptyPayloadStillClearsARetainedMessage() {
        assertThat(WRAPPING.addTo(new byte[0], TIME)).isEmpty();
    }

    @Test
    void aBinaryPayloadCannotTakeTheField() {
        List<byte[]> payloads = List.of(
                new byte[] {8, 1},
                "{}\0".getBytes(UTF_8),
                "{\"t\":1}".getBytes(UTF_16),
                "{\"t\":1}".getBytes(UTF_16LE),
                "{\"unit\":\"°C\"}".getBytes(ISO_8859_1));

        assertThat(payloads).allMatch(bytes -> PLAIN.addTo(bytes, TIME) == null && WRAPPING.addTo(bytes, TIME) == null);
    }

    @Test
    void whatExceedsTheParsersLimitsIsText() {
        for (String payload : List.of(
                "{\"a\":".repeat(100_000) + 1 + "}".repeat(100_000),
                "{\"" + "n".repeat(1_001) + "\":1}",
                "{\"a\":" + "1".repeat(100_000) + "}")) {
            assertThat(add(PLAIN, payload)).isNull();
            assertThat(parse(WRAPPING, payload).get("values").stringValue()).isEqualTo(payload);
        }
    }

    @Test
    void theDeepestObjectIsSpliced() {
        int depth = StreamReadConstraints.DEFAULT_MAX_DEPTH - 1;

        assertSpliced("", "{\"a\":" + "[".repeat(depth) + "]".repeat(depth) + "}");
    }

    /** The largest with a heap of 384 MB. */
    @Test
    void theLargestMessageIsSpliced() {
        assertSpliced("", "{\"a\":\"" + "x".repeat(16 << 20) + "\"}");
    }

    @Test
    void aRandomObjectKeepsItsBytesAndGetsTheFieldOnce() {
        Random random = new Random(1);
        for (int i = 0; i < 2_000; i++) {
            String prefix = (random.nextInt(4) == 0 ? BYTE_ORDER_MARK : "") + space(random);
            assertSpliced(prefix, object(random, 4) + space(random));
        }
    }

    @Test
    void damagedJsonGivesValidJsonOrStaysUnchanged() {
        Random random = new Random(2);
        for (int i = 0; i < 5_000; i++) {
            byte[] payload = object(random, 3).getBytes(UTF_8);
            payload[random.nextInt(payload.length)] = (byte) random.nextInt(256);
            for (ArrivalField field : List.of(PLAIN, WRAPPING)) {
                byte[] result = field.addTo(payload, TIME);
                if (result != null) {
                    JsonNode parsed = JsonMapper.shared().readTree(result);
                    assertThat(parsed.get("time").longValue()).isEqualTo(TIME);
                }
            }
        }
    }

    @Test
    void randomTextIsWrappedWithoutAChange() {
        Random random = new Random(3);
        for (int i = 0; i < 2_000; i++) {
            String text = "x" + pickSeveral(random, "\"", "\\", "\n", "\r", "\t", "{", "é", "😀", " ", "/", "\u007f");

            assertThat(parse(WRAPPING, text).get("values").stringValue()).isEqualTo(text);
        }
    }

    private static void assertSpliced(String prefix, String object) {
        assertThat(parse(PLAIN, prefix + object).get("time").longValue()).isEqualTo(TIME);
        assertThat(add(PLAIN, prefix + object).endsWith(object.substring(1))).isTrue();
        assertThat(parse(WRAPPING, prefix + object).propertyNames()).containsExactly("time", "values");
        assertThat(add(WRAPPING, prefix + object).endsWith(object + "}")).isTrue();
    }

    /** Parses text, because a parser of bytes would skip a byte order mark. */
    private static JsonNode parse(ArrivalField field, String payload) {
        return STRICT.readTree(new String(field.addTo(payload.getBytes(UTF_8), TIME), UTF_8));
    }

    private static String object(Random random, int depth) {
        return IntStream.range(0, random.nextInt(4))
                .mapToObj(index -> space(random) + "\"k" + index + "\":" + space(random) + value(random, depth))
                .collect(Collectors.joining(",", "{", space(random) + "}"));
    }

    private static String value(Random random, int depth) {
        return switch (random.nextInt(depth == 0 ? 2 : 5)) {
            case 0 -> pick(random, "21.50", "-0.0", "1E+2", "12345678901234567890123", "true", "null");
            case 1 -> '"' + pickSeveral(random, "time", "{", "}", "\\\"", "\\\\", "\\u00e9", "é", "😀", ":") + '"';
            case 2 -> "[" + value(random, depth - 1) + "," + value(random, depth - 1) + "]";
            case 3 -> "{\"time\":" + value(random, depth - 1) + "}";
            default -> object(random, depth - 1);
        };
    }

    private static String space(Random random) {
        return pick(random, "", "", " ", "\r\n", "\t ");
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private static String pickSeveral(Random random, String... choices) {
        return IntStream.range(0, random.nextInt(8))
                .mapToObj(any -> pick(random, choices))
                .collect(Collectors.joining());
    }
}
