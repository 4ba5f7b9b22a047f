package dev.mqttdq.batch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Computes the manual's table of bytes per message. The tolerance is for other builds of zlib. */
class BatchOverheadTest {

    private static final int MESSAGES = 200;

    private final Random random = new Random(1);

    @Test
    void theManualStatesTheBytesPerMessage() {
        check("A number of 4 characters", () -> number().getBytes(UTF_8));
        check(
                "JSON with 10 numbers",
                () -> IntStream.range(0, 10)
                        .mapToObj(index -> "\"sensor_" + index + "\":" + number())
                        .collect(Collectors.joining(",", "{", "}"))
                        .getBytes(UTF_8));
        check("256 random bytes", () -> {
            byte[] noise = new byte[256];
            random.nextBytes(noise);
            return noise;
        });
    }

    private String number() {
        return (10 + random.nextInt(90)) + "." + random.nextInt(10);
    }

    private void check(String row, Supplier<byte[]> payloads) {
        List<ApplicationMessage> messages = IntStream.range(0, MESSAGES)
                .mapToObj(index -> new ApplicationMessage(
                        "devices/" + index % 10 + "/state",
                        payloads.get(),
                        Qos.AT_LEAST_ONCE,
                        false,
                        1_767_607_200_250L + 1_000L * index + random.nextInt(1_000),
                        MessageProperties.NONE))
                .toList();
        List<Long> computed = new ArrayList<>();
        computed.add(messages.stream()
                        .mapToLong(message -> packetSize(message.topic(), message.payload()))
                        .sum()
                / MESSAGES);
        Stream.of(1, 10, 100).forEach(size -> computed.add(batched(messages, size) / MESSAGES));

        String line = ManualPage.read(Path.of("docs/performance.md"))
                .text()
                .lines()
                .filter(each -> each.startsWith("| " + row + " |"))
                .findFirst()
                .orElseThrow(() -> new AssertionError("missing: " + row + " " + computed));
        String[] cells = line.split("\\|");
        for (int column = 0; column < computed.size(); column++) {
            assertThat(Long.parseLong(cells[column + 2].strip()))
                    .as("%s: %s", row, computed)
                    .isCloseTo(computed.get(column), withinPercentage(10));
        }
    }

    private static long batched(List<ApplicationMessage> messages, int size) {
        long bytes = 0;
        for (int from = 0; from < MESSAGES; from += size) {
            long first = 10_000L + from;
            BatchHeader.Section section =
                    new BatchHeader.Section("kq3Zx0_b", first - 1, List.of(new PositionRange(first, first + size - 1)));
            bytes += packetSize(
                    "batches/site-1",
                    BatchCodec.encode(new BatchCodec.Batch(
                            new BatchHeader(1 + from / size, true, List.of(section)),
                            messages.subList(from, from + size))));
        }
        return bytes;
    }

    private static long packetSize(String topic, byte[] payload) {
        return new OutboundPublish(topic, payload, Qos.AT_LEAST_ONCE, false, MessageProperties.NONE).packetSize();
    }
}
