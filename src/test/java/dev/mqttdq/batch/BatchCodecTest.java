package dev.mqttdq.batch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
@Tag("ci")
class BatchCodecTest {

    private static final long LIMIT = 100_000;
    private static final String HEADER = "{\"mqtt_dq_batch\":1,\"streams\":[{\"id\":\"s\",\"positions\":[[0,0]]}]}\n";
    private static final String LINE = "{\"topic\":\"a\",\"payload\":\"x\"}\n";

    private static byte[] gzip(String text) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write(text.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static BatchCodec.Batch batch(List<ApplicationMessage> messages) {
        BatchHeader.Section section =
                new BatchHeader.Section("s", 4L, List.of(new PositionRange(7, 6L + messages.size())));
        return new BatchCodec.Batch(new BatchHeader(3, true, List.of(section)), messages);
    }

    private static String text(Random random) {
        String[] parts = {"a", "\"", "\\", "\n", "\r", "ü", "😀", " ", "\u2028", "{"};
        return random.ints(1 + random.nextInt(8), 0, parts.length)
                .mapToObj(index -> parts[index])
                .collect(Collectors.joining());
    }

    private static byte[] bytes(Random random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    @SuppressWarnings("NullAway") // It cannot read the annotation of an array component from a class file.
    private static ApplicationMessage message(Random random) {
        MessageProperties properties = new MessageProperties(
                random.nextBoolean() ? null : 1,
                random.nextBoolean() ? null : random.nextLong(1L << 32),
                random.nextBoolean() ? null : text(random),
                random.nextBoolean() ? null : text(random),
                random.nextBoolean() ? null : bytes(random, random.nextInt(5)),
                Stream.generate(() -> new UserProperty(text(random), text(random)))
                        .limit(random.nextInt(3))
                        .toList());
        byte[] payload = random.nextBoolean()
                ? bytes(random, random.nextInt(6))
                : text(random).getBytes(StandardCharsets.UTF_8);
        return new ApplicationMessage(
                text(random), payload, Qos.of(random.nextInt(3)), random.nextBoolean(), 5, properties);
    }

    @Test
    void restoresEveryMessageExactly() throws InvalidBatchException {
        Random random = new Random(1);
        for (int round = 0; round < 50; round++) {
            BatchCodec.Batch batch = batch(Stream.generate(() -> message(random))
                    .limit(1 + random.nextInt(20))
                    .toList());

            assertThat(BatchCodec.decode(BatchCodec.encode(batch), "", 5, LIMIT))
                    .usingRecursiveComparison()
                    .isEqualTo(batch);
        }
    }

    @Test
    void aDamagedBatchIsRefusedOrUnchanged() {
        Random random = new Random(2);
        BatchCodec.Batch batch =
                batch(Stream.generate(() -> message(random)).limit(5).toList());
        byte[] intact = BatchCodec.encode(batch);
        for (int at = 0; at < intact.length; at++) {
            byte[] truncated = Arrays.copyOf(intact, at);
            assertThatThrownBy(() -> BatchCodec.decode(truncated, "", 5, LIMIT))
                    .isInstanceOf(InvalidBatchException.class);

            byte[] flipped = intact.clone();
            flipped[at] ^= (byte) (1 << random.nextInt(8));
            try {
                // No checksum covers the time and system fields of the gzip header.
                assertThat(BatchCodec.decode(flipped, "", 5, LIMIT))
                        .usingRecursiveComparison()
                        .isEqualTo(batch);
            } catch (InvalidBatchException e) {
                assertThat(e).message().isNotBlank();
            }
        }
    }

    @Test
    void anyEditedTextIsDecodedOrRefused() {
        Random random = new Random(3);
        String valid = HEADER
                + "{\"qos\":1,\"retain\":true,\"properties\":{\"user_properties\":[{\"key\":\"k\",\"value\":\"v\"}]},\"topic\":\"a\",\"payload\":\"x\"}";
        List<MatchResult> values = Pattern.compile("\"\\w*\"|\\d+|true|\\[[^\\[\\]]*]|\\{[^{}]*}")
                .matcher(valid)
                .results()
                .toList();
        String[] others = {
            "null", "[]", "{}", "[null]", "-1", "1e99", "\"\"", "\"+\"", "99999999999999999999", "[[null,1]]"
        };
        for (int round = 0; round < 500; round++) {
            MatchResult value = values.get(random.nextInt(values.size()));
            String edited = valid.substring(0, value.start())
                    + others[random.nextInt(others.length)]
                    + valid.substring(value.end());
            try {
                assertThat(BatchCodec.decode(gzip(edited), "p/", 0, LIMIT).messages())
                        .allMatch(message -> message.topic().matches("p/[^+#]+"));
            } catch (InvalidBatchException e) {
                assertThat(e).message().as(edited).isNotBlank();
            }
        }
    }

    @Test
    void aLargeTextWithManyQuotesFitsTheLimitOfAReceiverThatAcceptsItsSize() throws InvalidBatchException {
        byte[] csv = "\"1\",\"2\"\n".repeat(500_000).getBytes(StandardCharsets.UTF_8);
        byte[] batch = BatchCodec.encode(
                batch(List.of(new ApplicationMessage("t", csv, Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE))));

        assertThat(BatchCodec.decode(batch, "", 0, csv.length * 3L / 2)
                        .messages()
                        .get(0)
                        .payload())
                .isEqualTo(csv);
    }

    @Test
    void refusesASmallBatchThatItsTopicMultipliesInMemory() {
        byte[] batch = gzip(HEADER.replace("[0,0]", "[0,999]") + LINE.repeat(1_000));

        assertThatThrownBy(() -> BatchCodec.decode(batch, "b".repeat(30_000), 0, BatchCodec.MIN_UNPACKED_BYTES))
                .isInstanceOf(InvalidBatchException.class)
                .hasMessageContaining("bytes of memory");
    }

    @ParameterizedTest
    @CsvSource({"10001, more than 10000 user properties", "150000, too many JSON values"})
    void refusesAMessageWithTooManyUserProperties(int count, String cause) {
        byte[] batch = gzip(HEADER + lineWith(1, count));

        assertThatThrownBy(() -> BatchCodec.decode(batch, "", 0, BatchCodec.MIN_UNPACKED_BYTES))
                .isInstanceOf(InvalidBatchException.class)
                .hasMessageContaining(cause);
    }

    @Test
    void acceptsTheLargestHeaderAndTheMostUserProperties() throws InvalidBatchException {
        String positions = IntStream.range(0, BatchHeader.MAX_MESSAGES)
                .mapToObj(index -> "[" + 2 * index + "," + 2 * index + "]")
                .collect(Collectors.joining(","));
        byte[] batch = gzip(HEADER.replace("[0,0]", positions) + lineWith(1, 10_000) + LINE.repeat(9_999));

        assertThat(BatchCodec.decode(batch, "batches/site/", 0, BatchCodec.MIN_UNPACKED_BYTES)
                        .messages())
                .hasSize(BatchHeader.MAX_MESSAGES);
    }

    @Test
    void noShapeOfBatchExceedsTheMemoryLimit() {
        Random random = new Random(6);
        int accepted = 0;
        for (int round = 0; round < 100; round++) {
            int messages = 1 << random.nextInt(11);
            String line = lineWith(1 << random.nextInt(7), (1 << random.nextInt(4)) - 1);
            byte[] batch = gzip(HEADER.replace("[0,0]", "[1," + messages + "]") + line.repeat(messages));
            try {
                List<ApplicationMessage> unpacked = BatchCodec.decode(
                                batch, "b".repeat(256 << random.nextInt(8)), 0, LIMIT)
                        .messages();
                assertThat(unpacked.stream()
                                .mapToLong(ApplicationMessage::weight)
                                .sum())
                        .isLessThanOrEqualTo(LIMIT + (4 << 20));
                accepted++;
            } catch (InvalidBatchException e) {
                assertThat(e).hasMessageContaining("more than");
            }
        }
        assertThat(accepted).isBetween(20, 99);
    }

    /** The parser hands a long string over in pieces, which may end within a surrogate pair. */
    @Test
    void keepsEveryCharacterOfALongText() throws InvalidBatchException {
        for (String start : List.of("", "a")) {
            byte[] payload = (start + "\uD83D\uDE00".repeat(5_000) + "\u20ac\"\\\n").getBytes(UTF_8);
            String escaped = start + "\\uD83D\\uDE00".repeat(5_000) + "\\u20ac\\\"\\\\\\n";
            BatchCodec.Batch read = BatchCodec.decode(gzip(HEADER + LINE.replace("x", escaped)), "", 0, LIMIT);

            assertThat(read.messages().get(0).payload()).isEqualTo(payload);
            assertThat(BatchCodec.decode(BatchCodec.encode(read), "", 0, LIMIT)
                            .messages()
                            .get(0)
                            .payload())
                    .isEqualTo(payload);
        }
    }

    private static String lineWith(int topicLength, int userProperties) {
        return "{\"topic\":\"%s\",\"payload\":\"\",\"properties\":{\"user_properties\":[%s]}}\n"
                .formatted(
                        "t".repeat(topicLength),
                        String.join(",", Collections.nCopies(userProperties, "{\"key\":\"\",\"value\":\"\"}")));
    }

    static Stream<Arguments> invalid() {
        return Stream.of(
                Arguments.of("", "not a batch header"),
                Arguments.of(LINE, "not a batch header"),
                Arguments.of("{\"mqtt_dq_batch\":2,\"streams\":\"other\"}", "batch format 2"),
                Arguments.of(HEADER, "0 of the 1 messages"),
                Arguments.of(HEADER + LINE + LINE, "more messages than the 1"),
                Arguments.of(HEADER + "secret", "line 2 is invalid: it is not a JSON object"),
                Arguments.of(HEADER + LINE.replace("\"a\"", "\"a/#\""), "contains +, # or NUL"),
                Arguments.of(HEADER.replace("[0,0]", "[0,10000]"), "more than 10000 messages"),
                Arguments.of(HEADER.replace("[0,0]", "[2,2],[1,1]"), "do not ascend"),
                Arguments.of(HEADER + " ".repeat(10_000_000), "unpacks to more than 100000 bytes"));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("invalid")
    void namesTheCauseWithoutQuotingThePayload(String text, String cause) {
        assertThatThrownBy(() -> BatchCodec.decode(gzip(text), "", 0, LIMIT))
                .isInstanceOf(InvalidBatchException.class)
                .hasMessageContaining(cause)
                .hasMessageNotContaining("secret");
    }

    @ParameterizedTest
    @CsvSource({"100, 500", "10000, 6", "60000, 1"})
    void incompressiblePayloadsGrowByAtMostFivePercent(int bytes, int count) {
        Random random = new Random(4);
        List<ApplicationMessage> messages = IntStream.range(0, count)
                .mapToObj(index -> new ApplicationMessage(
                        "devices/" + index % 16,
                        bytes(random, bytes),
                        Qos.AT_LEAST_ONCE,
                        false,
                        index,
                        MessageProperties.NONE))
                .toList();
        long plain = messages.stream()
                .mapToLong(message -> new OutboundPublish(
                                message.topic(), message.payload(), message.qos(), false, message.properties())
                        .packetSize())
                .sum();

        assertThat((double) BatchCodec.encode(batch(messages)).length).isLessThan(1.05 * plain);
    }

    @Test
    void theDocumentedBatchAndReceiptAreFormat1() throws InvalidBatchException {
        List<String> examples =
                ManualPage.read(Path.of("docs/reference/batch-format.md")).blocks("jsonl");

        BatchCodec.Batch batch = BatchCodec.decode(
                gzip(examples.get(0)),
                "",
                Instant.parse("2026-01-05T10:00:00.250Z").toEpochMilli(),
                LIMIT);

        assertThat(batch.messages())
                .extracting(ApplicationMessage::topic)
                .containsExactly("devices/7/temp", "devices/7/raw");
        assertThat(BatchCodec.encode(batch)).isEqualTo(gzip(examples.get(0)));
        assertThat(new String(
                        Receipt.decode(examples.get(1).getBytes(StandardCharsets.UTF_8))
                                .encode(),
                        StandardCharsets.UTF_8))
                .isEqualTo(examples.get(1).strip());
    }

    @Test
    void thePreviewsOfRelease016AreIgnored() throws InvalidBatchException {
        String header = """
                {"mqtt_dq_batch":1,"number":12,"receipts":false,"streams":[],"previews":[{"at":{"id":"kq3Zx0_b","position":9120},\
                "message":{"time":"2026-01-05T18:00:00Z","qos":1,"retain":false,"encoding":"text","topic":"alarm","payload":"hot"}}]}
                """;

        BatchCodec.Batch batch = BatchCodec.decode(gzip(header), "site/", 0, LIMIT);

        assertThat(batch.header().number()).isEqualTo(12);
        assertThat(batch.messages()).isEmpty();
    }

    @Test
    void theFixtureOfFormat1StillOpens() throws IOException, InvalidBatchException {
        BatchCodec.Batch batch = BatchCodec.decode(
                Files.readAllBytes(Path.of("src/test/upgrade/batch-format-1.jsonl.gz")), "site/", 0, LIMIT);

        assertThat(batch.header().streams())
                .containsExactly(new BatchHeader.Section(
                        "kq3Zx0_b", 40L, List.of(new PositionRange(41, 41), new PositionRange(43, 43))));
        assertThat(batch.messages())
                .usingRecursiveComparison()
                .isEqualTo(List.of(
                        new ApplicationMessage(
                                "site/devices/7/temp",
                                "{\"c\":21.5}".getBytes(StandardCharsets.UTF_8),
                                Qos.AT_LEAST_ONCE,
                                true,
                                0,
                                MessageProperties.NONE),
                        new ApplicationMessage(
                                "site/devices/7/raw",
                                new byte[] {0, 1, -1},
                                Qos.EXACTLY_ONCE,
                                false,
                                0,
                                MessageProperties.NONE
                                        .withMessageExpiry(3_540)
                                        .withUserProperties(List.of(new UserProperty("unit", "mV"))))));
    }

    @Test
    void aPositionSetEqualsASetOfNumbers() {
        Random random = new Random(5);
        for (int round = 0; round < 100; round++) {
            PositionSet set = new PositionSet();
            BitSet model = new BitSet();
            for (int step = 0; step < 12; step++) {
                int first = random.nextInt(60);
                int last = first + random.nextInt(6);
                set.add(new PositionRange(first, last));
                model.set(first, last + 1);
            }
            List<PositionRange> expected = new ArrayList<>();
            for (int first = model.nextSetBit(0); first >= 0; first = model.nextSetBit(model.nextClearBit(first))) {
                expected.add(new PositionRange(first, model.nextClearBit(first) - 1L));
            }

            assertThat(set.ranges()).isEqualTo(expected);
            assertThat(IntStream.range(0, 70).filter(set::contains))
                    .containsExactlyElementsOf(model.stream().boxed().toList());
        }
    }
}
