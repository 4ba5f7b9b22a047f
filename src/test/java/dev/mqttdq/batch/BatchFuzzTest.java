package dev.mqttdq.batch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ApplicationMessage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads seeded mutations of a batch and a receipt in a JVM with a small heap. Each must be read or refused. */
@Tag("slow")
@Tag("ci")
class BatchFuzzTest {

    private static final Pattern VALUE = Pattern.compile("\"[\\w/=-]*\"|\\d+|true|\\[[^\\[\\]]*]|\\{[^{}]*}");
    private static final String HEADER =
            "{\"mqtt_dq_batch\":1,\"number\":1,\"receipts\":true,\"streams\":[{\"id\":\"s\",\"after\":0,\"positions\":[[1,%d]]}],\"later\":0}\n";
    private static final String LINE = """
            {"time":"t","qos":1,"retain":true,"properties":{"content_type":"c","correlation_data":"AA==",\
            "user_properties":[{"key":"k","value":"v"}]},"encoding":"text","topic":"a/b","payload":"x","later":0}
            """;
    private static final String RECEIPT = """
            {"mqtt_dq_receipt":1,"receiver":"r","streams":[{"id":"s","stored":[0,4]},{"id":"t","gap":2},\
            {"id":"u","refused":{"batch":3,"position":0,"cause":"c"}}]}""";
    private static final List<String> ODD_VALUES = List.of(
            "null",
            "[]",
            "{}",
            "[null]",
            "-1",
            "1e99",
            "0.5",
            "true",
            "\"\"",
            "\"#\"",
            "\"base64\"",
            "\"\\ud800\"",
            "9007199254740991",
            "99999999999999999999",
            "[[0,9007199254740991]]");

    @Test
    void noBatchOrReceiptExhaustsASmallHeap(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx44m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        BatchFuzzTest.class.getName(),
                        System.getProperty("fuzz.seeds", "400"))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();

        int exitCode = child.waitFor();

        assertThat(Files.readString(output))
                .containsPattern("[1-9]\\d* batches read, [1-9]\\d* refused, [1-9]\\d* receipts read");
        assertThat(exitCode).isZero();
    }

    public static void main(String[] arguments) throws IOException {
        int seeds = Integer.parseInt(arguments[0]);
        int batches = 0;
        int receipts = 0;
        for (int seed = 0; seed < seeds; seed++) {
            // Neighbouring seeds give java.util.Random similar first values.
            Random random = new Random(new Random(seed).nextLong());
            try {
                batches += readsBatch(random) ? 1 : 0;
                for (int round = 0; round < 10; round++) {
                    receipts += readsReceipt(random) ? 1 : 0;
                }
            } catch (RuntimeException | Error e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
        System.out.printf("%d batches read, %d refused, %d receipts read%n", batches, seeds - batches, receipts);
    }

    private static boolean readsBatch(Random random) throws IOException {
        String topic = "b".repeat(random.nextInt(4) == 0 ? 1 << random.nextInt(16) : 10);
        try {
            BatchCodec.Batch batch = BatchCodec.decode(batch(random), topic + "/", 0, BatchCodec.MIN_UNPACKED_BYTES);
            assertThat(batch.messages().stream()
                            .mapToLong(ApplicationMessage::weight)
                            .sum())
                    .isLessThanOrEqualTo(2 * BatchCodec.MIN_UNPACKED_BYTES);
            assertThat(batch.header().streams().stream()
                            .mapToInt(section -> section.expand().length)
                            .sum())
                    .isEqualTo(batch.messages().size());
            return true;
        } catch (InvalidBatchException e) {
            assertThat(e.getMessage()).hasSizeBetween(1, 300);
            return false;
        }
    }

    private static byte[] batch(Random random) throws IOException {
        int messages = 1 << random.nextInt(14);
        String header = HEADER.formatted(messages);
        boolean inHeader = random.nextInt(4) == 0;
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write((inHeader ? mutated(header, 20, random) : header).getBytes(UTF_8));
            byte[] line = (inHeader ? LINE : mutated(LINE, 23, random)).getBytes(UTF_8);
            // Anything beyond the limit is never read.
            for (long index = 0; index < messages && index * line.length <= BatchCodec.MIN_UNPACKED_BYTES; index++) {
                out.write(line);
            }
        }
        return damaged(bytes.toByteArray(), random);
    }

    private static boolean readsReceipt(Random random) {
        try {
            Receipt receipt =
                    Receipt.decode(damaged(mutated(RECEIPT, 15, random).getBytes(UTF_8), random));
            assertThat(receipt.streams())
                    .allMatch(entry -> entry.id() != null
                            && (entry.refused() == null
                                    || entry.refused().cause().length() <= 200));
            return true;
        } catch (IllegalArgumentException e) {
            assertThat(e.getMessage()).hasSizeBetween(1, 300);
            return false;
        }
    }

    private static byte[] damaged(byte[] bytes, Random random) {
        if (random.nextInt(10) == 0) {
            bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        }
        return bytes;
    }

    /** Replaces one value by an odd one, or by one that is long, deep or repeated. */
    private static String mutated(String json, int sizeBits, Random random) {
        List<MatchResult> values = VALUE.matcher(json).results().toList();
        MatchResult value = values.get(random.nextInt(values.size()));
        int size = 1 << random.nextInt(sizeBits);
        size -= random.nextInt(1 + size / 8);
        String other = switch (random.nextInt(7)) {
            case 0 -> '"' + "A".repeat(size) + '"';
            // One such character doubles the memory of a string.
            case 1 -> "\"\\u20ac" + "A".repeat(size) + '"';
            case 2 -> "9".repeat(size);
            case 3 -> "[".repeat(size / 2) + "]".repeat(size / 2);
            case 4 -> (value.group() + ",").repeat(size / (value.group().length() + 1)) + value.group();
            case 5 -> "[" + "{},".repeat(size / 3) + "{}]";
            default -> ODD_VALUES.get(random.nextInt(ODD_VALUES.size()));
        };
        return json.substring(0, value.start()) + other + json.substring(value.end());
    }
}
