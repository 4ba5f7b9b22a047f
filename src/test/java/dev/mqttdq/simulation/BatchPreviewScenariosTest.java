package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.simulation.BatchNetwork.Node;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rare topics overtake the backlog of a batched link, and each message is still stored once and in order. */
@Tag("slow")
@Tag("ci")
class BatchPreviewScenariosTest {

    private static final String RECEIVER = """
            source = cloud, remote = local, unbatch = true, filter_topic = batches, strip_prefix = "batches/"
            max_publish_rate = 0, subscriber_wait_s = 0
            """;
    private static final String ALARM = "d/alarm";
    private static final int SENSORS = 8;
    private static final int BACKLOG = 2_400;

    private final Map<String, List<String>> published = new HashMap<>();
    private final Random noise = new Random(1);
    private BatchNetwork network;
    private Node hub;
    private Node site;
    private String sender;

    @BeforeEach
    void create(@TempDir Path directory) {
        network = new BatchNetwork(directory);
        hub = network.start("hub", RECEIVER);
    }

    @AfterEach
    void close() {
        network.close();
    }

    /** The drain takes about a minute. */
    private void collectBacklog(boolean receipts, String settings) {
        sender = """
                remote = cloud, filter_topic = "d/#", ack_timeout_s = 5
                batch { topic = batches, receipts = %s, max_bytes = 2KB }
                %s
                """.formatted(receipts, settings);
        site = network.start("site", sender);
        site.pause();
        for (int number = 0; number < BACKLOG; number++) {
            publish("d/" + number % SENSORS);
        }
        network.run(ofSeconds(5));
    }

    private void publish(String topic) {
        byte[] bytes = new byte[32];
        noise.nextBytes(bytes);
        String payload = HexFormat.of().formatHex(bytes);
        published.computeIfAbsent(topic, any -> new ArrayList<>()).add(payload);
        site.local.publish(topic, payload);
    }

    private void assertThatAllArriveOnceAndInOrder() {
        int count = published.values().stream().mapToInt(List::size).sum();
        network.runUntil(ofMinutes(10), () -> hub.local.published("#").size() >= count);
        network.run(ofSeconds(30));
        published.forEach((topic, payloads) ->
                assertThat(hub.local.values(topic)).as(topic).isEqualTo(payloads));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theAlarmsOfAnOutageAndNewOnesGoFirst(boolean receipts) {
        collectBacklog(receipts, "max_publish_rate = 1");
        publish(ALARM);
        publish(ALARM);

        site.resume();
        network.run(ofSeconds(3));
        assertThat(hub.local.values(ALARM)).hasSize(2);

        publish(ALARM);
        network.run(ofSeconds(3));
        assertThat(hub.local.values(ALARM)).hasSize(3);
        assertThat(hub.local.values("#")).hasSizeLessThan(BACKLOG / 4);

        assertThatAllArriveOnceAndInOrder();
        assertThat(site.bridge().counts().sentFirst()).isEqualTo(3);
    }

    @Test
    void anAlarmOvertakesABacklogThatOnlyTheLinkLimits() {
        network.uplink.bytesPerSecond = 2_000;
        collectBacklog(true, "");
        publish(ALARM);

        site.resume();
        network.run(ofSeconds(15));

        assertThat(hub.local.values(ALARM)).hasSize(1);
        assertThat(hub.local.values("#")).hasSizeLessThan(BACKLOG / 2);
        assertThatAllArriveOnceAndInOrder();
    }

    @Test
    void aPreviewDoesNotOvertakeALostOneOfItsTopic() {
        collectBacklog(false, "max_publish_rate = 1");
        publish(ALARM);
        network.cloud.loses = (clientId, message) -> BatchRelay.hasPreviews(message.payload());
        site.resume();
        network.run(ofSeconds(5));
        network.cloud.loses = (clientId, message) -> false;

        publish(ALARM);
        network.run(ofSeconds(5));

        assertThat(previewBatches()).isEqualTo(2);
        assertThat(hub.local.values(ALARM)).isEmpty();
        assertThatAllArriveOnceAndInOrder();
    }

    @Test
    void aBacklogOfOnlyRareTopicsIsNotSentTwice() {
        site = network.start(
                "site",
                "remote = cloud, filter_topic = \"d/#\", max_publish_rate = 1, batch { topic = batches, receipts = true, max_bytes = 1KB }");
        site.pause();
        for (int number = 0; number < 800; number++) {
            publish("d/" + number % 40);
        }
        network.run(ofSeconds(5));

        site.resume();
        assertThatAllArriveOnceAndInOrder();

        assertThat(previewBatches()).isZero();
    }

    @Test
    void aSinglePartitionKeepsItsOrder() {
        collectBacklog(true, "max_publish_rate = 1, buffer_pool_size = 1");
        publish(ALARM);

        site.resume();
        assertThatAllArriveOnceAndInOrder();

        assertThat(previewBatches()).isZero();
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("previews.seeds", 4));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void cutsLossAndRestartsCauseNoDuplicateAndNoReordering(long seed) {
        Random random = new Random(seed);
        boolean receipts = seed % 4 != 0;
        collectBacklog(receipts, "max_publish_rate = 1");
        publish(ALARM);
        site.resume();
        network.run(ofSeconds(2));

        for (int step = 0; step < 40; step++) {
            publish("d/alarm/" + random.nextInt(3));
            switch (random.nextInt(12)) {
                case 0, 1 -> network.uplink.cut();
                case 2 -> {
                    site.stop();
                    site.start("bridges.site { " + sender + " }");
                }
                case 3 -> {
                    hub.stop();
                    hub.start("bridges.hub { " + RECEIVER + " }");
                }
                case 4 -> network.cloud.loses = (clientId, message) -> receipts && random.nextBoolean();
                default -> network.cloud.loses = (clientId, message) -> false;
            }
            network.run(ofMillis(random.nextInt(2_000)));
        }
        network.cloud.loses = (clientId, message) -> false;

        assertThatAllArriveOnceAndInOrder();
        assertThat(previewBatches()).isPositive();
    }

    private long previewBatches() {
        return network.cloud.published("batches").stream()
                .filter(batch -> BatchRelay.hasPreviews(batch.payload()))
                .count();
    }
}
