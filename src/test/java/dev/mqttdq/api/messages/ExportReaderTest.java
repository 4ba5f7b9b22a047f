package dev.mqttdq.api.messages;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.api.messages.ExportReader.InvalidLineException;
import dev.mqttdq.api.rest.MessageJson;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.StoredMessages.Place;
import dev.mqttdq.store.catalog.MessageClock;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

class ExportReaderTest {

    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
    private static final int MAX_RECORD_BYTES = 200_000;
    private static final ExportReader.Format FORMAT = new ExportReader.Format(MAX_RECORD_BYTES);
    private static final MessageJson JSON = MessageJson.forExport(new MessageClock(InstantSource.system()), false);
    private static final int[] CHARACTERS = {
        'a', '/', ' ', '"', '\\', '\n', '\r', 0x7f, 0x85, 0xe9, 0x2028, 0xfeff, 0xfffd, 0x1f600
    };

    /** As version 0.14.0 wrote it. */
    private static final String LINE = """
            {"id":"2-0","topic":"devices/7/temp","time":"2026-01-15T10:12:00.123Z","size":4,"qos":1,"retain":true,\
            "properties":{},"payload":"21.5","encoding":"text","truncated":false}
            """;

    @Test
    void anyExportImportsToTheSameMessages() throws Exception {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            List<ApplicationMessage> messages = Stream.generate(() -> message(random))
                    .limit(random.nextInt(6))
                    .toList();
            StringBuilder file = new StringBuilder(random.nextBoolean() ? "\ufeff\n" : "");
            String lineEnd = random.nextBoolean() ? "\r\n" : "\n";
            messages.forEach(message -> file.append(export(message)).append(lineEnd.repeat(1 + random.nextInt(2))));
            String text = random.nextBoolean() || messages.isEmpty()
                    ? file.toString()
                    : file.toString().stripTrailing();

            assertThat(read(text.getBytes(UTF_8)))
                    .as("seed %d", seed)
                    .map(ExportReaderTest::describe)
                    .isEqualTo(messages.stream().map(ExportReaderTest::describe).toList());
        }
    }

    @Test
    void aFileThatIsCutWithinALineIsRefusedWithThatLine() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            byte[] whole = (LINE + export(message(random))).getBytes(UTF_8);
            byte[] cut = Arrays.copyOf(whole, LINE.length() + 1 + random.nextInt(whole.length - LINE.length() - 1));

            assertThatThrownBy(() -> read(cut), "seed %d", seed)
                    .isInstanceOf(InvalidLineException.class)
                    .hasMessageStartingWith("Line 2: ");
        }
    }

    @ParameterizedTest
    @CsvSource({"reply/#", "reply/+/1"})
    void aResponseTopicWithAWildcardIsRefusedWithItsLine(String topic) {
        String request = LINE.replace("{}", "{\"response_topic\":\"" + topic + "\"}");

        assertThatThrownBy(() -> read((LINE + request).getBytes(UTF_8)))
                .isInstanceOf(InvalidLineException.class)
                .hasMessageStartingWith("Line 2: response_topic must not contain");
    }

    @Test
    void damagedBytesCauseNoOtherFailure() throws IOException {
        int refused = 0;
        for (int seed = 0; seed < 1_000; seed++) {
            Random random = new Random(seed);
            byte[] file = LINE.getBytes(UTF_8);
            for (int changes = 1 + random.nextInt(4); changes > 0; changes--) {
                file[random.nextInt(random.nextBoolean() ? 4 : file.length)] =
                        (byte) (random.nextBoolean() ? 0 : random.nextInt());
            }
            try {
                assertThat(read(file)).hasSize(1);
            } catch (InvalidLineException e) {
                refused++;
            }
        }
        assertThat(refused).isGreaterThan(500);
    }

    @Test
    void readsTheLastReleasesExportAfterAWindowsEditor() throws Exception {
        assertThat(read(("\ufeff" + LINE + " \n" + LINE).replace("\n", "\r\n").getBytes(UTF_8)))
                .hasSize(2)
                .allSatisfy(message -> {
                    assertThat(message.payload()).asString(UTF_8).isEqualTo("21.5");
                    assertThat(message.arrivedAtMillis()).isEqualTo(1_768_471_920_123L);
                    assertThat(message.retain()).isFalse();
                });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            devices/7/temp    | devices/+/temp                   | topic must not
            devices/7/temp    | a\\u0000b                        | topic must not
            "devices/7/temp"  | ""                               | topic must not
            "topic"           | "name"                           | no text field 'topic'
            "qos":1           | "qos":3                          | qos must be
            "qos":1           | "qos":1.5                        | qos must be
            2026-01-15T       | yesterday                        | time must be
            "text"            | "base64"                         | payload must be Base64
            "text"            | "hex"                            | encoding must be
            "truncated":false | "truncated":true                 | truncated
            "truncated":false | "truncated":true,"redacted":true | may not read payloads
            {}                | {"message_expiry_interval":-1}   | message_expiry_interval must be
            {}                | {"user_properties":[{"key":"k"}]} | no text field 'value'
            false}            | false}{}                         | more than one JSON value
            {"id"             | [{"id"                           | it is a JSON array
            "qos":1           | "qos":one                        | not valid JSON
            "size":4          | "size":5                         | payload has 4 bytes, but size is 5
            "truncated":false} | "truncated":false               | does not end on this line
            """)
    void namesTheLineAndItsFault(String from, String to, String problem) {
        assertThatThrownBy(() -> read((LINE + "\n" + LINE.replace(from, to)).getBytes(UTF_8)))
                .hasMessageStartingWith("Line 3: ")
                .hasMessageContaining(problem);
    }

    @ParameterizedTest
    @CsvSource({"200001", "2000000"})
    void refusesAMessageAboveTheLimit(int bytes) {
        assertThatThrownBy(() -> read(LINE.replace("21.5", "x".repeat(bytes)).getBytes(UTF_8)))
                .hasMessageStartingWith("Line 1: the message exceeds");
    }

    @ParameterizedTest
    @CsvSource({"2026-01-15 10:12:00.123Z", "2026-01-15T11:12:00.123+0100", "2026-01-15T11:12:00.123+01:00"})
    void readsATimeAsOtherToolsWriteIt(String time) throws Exception {
        assertThat(read(LINE.replace("2026-01-15T10:12:00.123Z", time).getBytes(UTF_8)))
                .map(ApplicationMessage::arrivedAtMillis)
                .containsExactly(1_768_471_920_123L);
    }

    @Test
    void namesWindows1252() {
        assertThatThrownBy(() -> read(LINE.replace("21.5", "21°C").getBytes(Charset.forName("windows-1252"))))
                .hasMessageStartingWith("Line 1: it is not UTF-8 text");
    }

    @ParameterizedTest
    @ValueSource(strings = {"89504e470d0a1a0a", "ffd8ffe000104a464946", "504b030414000808080085a3", "0000002066747970"})
    void aPictureOrAnArchiveIsNoExport(String start) {
        assertThatThrownBy(() -> read(HexFormat.of().parseHex(start)))
                .hasMessageContaining("the file is no export")
                .hasMessageNotContaining("UTF-8");
    }

    @Test
    void namesGzip() throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(file)) {
            gzip.write(LINE.getBytes(UTF_8));
        }

        assertThatThrownBy(() -> read(file.toByteArray())).hasMessageContaining("compressed with gzip");
    }

    @Test
    void aTopicAndAPayloadAreEnough() throws Exception {
        assertThat(read("{\"topic\":\"t\",\"payload\":\"on\"}".getBytes(UTF_8)))
                .map(message -> List.of(new String(message.payload(), UTF_8), message.qos(), message.arrivedAtMillis()))
                .containsExactly(List.of("on", Qos.AT_LEAST_ONCE, NOW.toEpochMilli()));
    }

    @Test
    void controlCharactersAreExportedInBase64() {
        String line = export(
                new ApplicationMessage("t", new byte[3_000], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE));

        assertThat(line).contains("\"encoding\":\"base64\"").hasSizeLessThan(4_200);
    }

    @Test
    void refusesAnotherEncoding() {
        assertThatThrownBy(() -> read(("\ufeff" + LINE).getBytes(UTF_16LE)))
                .hasMessageStartingWith("Line 1: it is not UTF-8 text");
    }

    private static List<ApplicationMessage> read(byte[] file) throws IOException, InvalidLineException {
        ExportReader reader = new ExportReader(new ByteArrayInputStream(file), 1, FORMAT, NOW);
        List<ApplicationMessage> messages = new ArrayList<>();
        for (ApplicationMessage message = reader.next(); message != null; message = reader.next()) {
            messages.add(message);
        }
        return messages;
    }

    private static String export(ApplicationMessage message) {
        Found found = new Found(new Place(0, 0), new StoredMessage(0, message, null));
        return new String(JsonMapper.shared().writeValueAsBytes(JSON.stored(found, false)), UTF_8);
    }

    /** Everything but the retain flag. */
    private static List<Object> describe(ApplicationMessage message) {
        MessageProperties properties = message.properties();
        byte[] correlation = properties.correlationData();
        return Arrays.asList(
                message.topic(),
                HexFormat.of().formatHex(message.payload()),
                message.qos(),
                message.arrivedAtMillis(),
                properties.payloadFormat(),
                properties.messageExpiry(),
                properties.contentType(),
                properties.responseTopic(),
                correlation == null ? null : HexFormat.of().formatHex(correlation),
                properties.userProperties());
    }

    private static ApplicationMessage message(Random random) {
        byte[] payload = switch (random.nextInt(20)) {
            case 0 -> new byte[random.nextInt(MAX_RECORD_BYTES - 2_000)];
            case 1 -> bytes(random, MAX_RECORD_BYTES - 2_000);
            default -> random.nextBoolean() ? bytes(random, 20) : text(random).getBytes(UTF_8);
        };
        MessageProperties properties = new MessageProperties(
                random.nextBoolean() ? null : random.nextInt(2),
                random.nextBoolean() ? null : random.nextLong(1L << 32),
                random.nextBoolean() ? null : text(random),
                random.nextBoolean() ? null : text(random),
                random.nextBoolean() ? null : bytes(random, 8),
                Stream.generate(() -> new UserProperty(text(random), text(random)))
                        .limit(random.nextInt(3))
                        .toList());
        return new ApplicationMessage(
                "t" + text(random),
                payload,
                Qos.of(random.nextInt(3)),
                random.nextBoolean(),
                random.nextLong(4_000_000_000_000L),
                random.nextBoolean() ? properties : MessageProperties.NONE);
    }

    private static byte[] bytes(Random random, int bound) {
        byte[] bytes = new byte[random.nextInt(bound)];
        random.nextBytes(bytes);
        return bytes;
    }

    private static String text(Random random) {
        int[] characters = IntStream.generate(() -> CHARACTERS[random.nextInt(CHARACTERS.length)])
                .limit(random.nextInt(12))
                .toArray();
        return new String(characters, 0, characters.length);
    }
}
