package dev.mqttdq.simulation;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.InvalidBatchException;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.TestMessage;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.status.Warning;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** {@code arrival_field}, with the production bridges in virtual time. */
@Tag("slow")
@Tag("ci")
class ArrivalFieldScenariosTest {

    private static final String PLAIN = """
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
            """;
    private static final String STAMPED = PLAIN + "bridges.up { arrival_field = ts, arrival_format = unix_ms }\n";
    private static final String WRAPPED = STAMPED + "bridges.up.arrival_wrap = values\n";

    private ScriptedSite site;

    private long readings;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        // Like those of a real clock, two consecutive readings can differ.
        site.systemClock = () -> site.scheduler.clock().instant().plusMillis(readings++ % 3);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @Test
    void anEditAppliesToTheBacklog() {
        site.start(PLAIN);
        site.pause("up", true);
        long published = now();

        site.local.publish("a/1", "{\"t\":21.50}");
        site.run(ofHours(1));
        site.reload(STAMPED);
        site.pause("up", false);

        assertThat(site.cloud.values("a/1")).singleElement().asString().endsWith(",\"t\":21.50}");
        assertThat(timeOf(site.cloud.values("a/1").get(0))).isBetween(published, published + 100);
    }

    @Test
    void aReplayAfterACrashRepeatsTheSamePayloads() throws IOException {
        String settings = STAMPED + "bridges.up.queue.keep_delivered = 1h";
        site.start(settings);
        for (int i = 0; i < 20; i++) {
            site.local.publish("a/1", "{\"n\":" + i + "}");
            site.run(ofSeconds(1));
        }
        site.run();
        List<String> first = site.cloud.values("a/1");

        site.crash();
        site.start(settings);
        site.replay("up");

        assertThat(first).hasSize(20).allMatch(payload -> payload.startsWith("{\"ts\":"));
        assertThat(site.cloud.values("a/1").stream().skip(20)).containsExactlyElementsOf(first);
    }

    @Test
    void theTimeOfAnEarlierBridgeWinsIfItIsOne() {
        site.start(STAMPED);
        long published = now();

        publishArrivedAt("2020-01-01T00:00:00.123Z");
        publishArrivedAt("yesterday");
        site.run();

        assertThat(timeOf(site.cloud.values("a/1").get(0)))
                .isEqualTo(Instant.parse("2020-01-01T00:00:00.123Z").toEpochMilli());
        assertThat(timeOf(site.cloud.values("a/1").get(1))).isBetween(published, published + 100);
    }

    /** Each quote doubles, so 900 KB of messages would not fit into one batch that every receiver accepts. */
    @Test
    void batchesCarryTheTimeAndStayWithinTheReceiversLimit() throws InvalidBatchException {
        site.start(WRAPPED + "bridges.up.batch { topic = batches, receipts = false, max_bytes = 1MB }");

        site.duringOutage(() -> {
            for (int i = 0; i < 30; i++) {
                site.local.publish("a/1", "\"".repeat(30_000));
            }
        });

        List<ApplicationMessage> unpacked = new ArrayList<>();
        for (Publication batch : site.cloud.published("batches")) {
            List<ApplicationMessage> messages = BatchCodec.decode(batch.payload(), "", 0, BatchCodec.MIN_UNPACKED_BYTES)
                    .messages();
            assertThat(messages.stream().mapToLong(ApplicationMessage::weight).sum())
                    .isLessThanOrEqualTo(1 << 20);
            unpacked.addAll(messages);
        }
        assertThat(unpacked)
                .hasSize(30)
                .allMatch(each -> timeOf(new String(each.payload(), StandardCharsets.UTF_8)) > 0);
    }

    @Test
    void theRemotesSizeLimitSeesTheLongerPayload() {
        site.start(STAMPED + "remotes.cloud { profile = aws-iot-core, profile_limits.max_payload_bytes = 1024 }");

        site.local.publish("a/1", "{\"x\":\"" + "x".repeat(1_010) + "\"}");
        site.run();

        assertThat(site.bridge("up").counts().dropByReason()).containsEntry("packet_too_large", 1L);
    }

    @Test
    void plainValuesAreCountedOnceAndGetAWarningUntilTheyAreWrapped() {
        site.start(STAMPED);
        site.local.publish("a/1", "");
        site.local.publish("a/1", TestMessage.PREFIX + new UUID(1, 1));

        publishValues(20);
        site.run(ofMillis(15));
        site.uplink.cut();
        site.run();

        assertThat(site.bridge("up").counts().arrivalFieldSkipped()).isEqualTo(20);
        assertThat(advice()).singleElement().asString().contains("arrival_wrap");
        site.reload(WRAPPED);
        assertThat(advice()).isEmpty();
    }

    @Test
    void anOwnFieldOfAnotherTypeIsCountedAndGetsTheWarning() {
        site.start(STAMPED);
        String reading = "{\"ts\":\"2026-01-15 10:12:00\",\"t\":21.5}";

        for (int i = 0; i < 20; i++) {
            site.local.publish("a/1", reading);
        }
        site.run();

        assertThat(site.cloud.values("a/1")).hasSize(20).containsOnly(reading);
        assertThat(site.bridge("up").counts().arrivalFieldSkipped()).isEqualTo(20);
        assertThat(advice()).containsExactly("Set arrival_field to a name that no device uses");
    }

    @Test
    void whatTheBrokerHeldDuringARestartGetsDistinctTimes() {
        site.start(STAMPED);
        site.stop();
        for (int i = 0; i < 900; i++) {
            site.local.publish("a/1", "{}");
        }

        long started = now();
        site.start(STAMPED);

        assertThat(timesOf("a/1"))
                .hasSize(900)
                .doesNotHaveDuplicates()
                .isSorted()
                .allMatch(time -> time >= started && time < started + 2_000);
    }

    @Test
    void aLargerBurstGetsNoTimeThatIsOverASecondAheadAndMovesNoOtherTopic() {
        site.start(STAMPED);
        site.pause("up", true);

        for (int i = 0; i < 3_000; i++) {
            site.local.publish("a/1", "{}");
        }
        site.local.publish("a/2", "{}");
        site.runUntil(() -> site.bridge("up").counts().enqueue() == 3_001);
        long stored = now();
        site.pause("up", false);

        assertThat(timesOf("a/1")).hasSize(3_000).allMatch(time -> time <= stored + 1_002);
        assertThat(timesOf("a/2")).singleElement().matches(time -> time <= stored + 2);
    }

    private List<Long> timesOf(String topic) {
        return site.cloud.values(topic).stream()
                .map(ArrivalFieldScenariosTest::timeOf)
                .toList();
    }

    @Test
    void mixedPayloadsGetNoWarning() {
        site.start(STAMPED);

        site.local.publish("a/1", "{}");
        publishValues(100);
        site.run(ofMinutes(1));

        assertThat(advice()).isEmpty();
    }

    private void publishValues(int count) {
        for (int i = 0; i < count; i++) {
            site.local.publish("a/1", "21.5");
        }
    }

    private List<String> advice() {
        return site.bridge("up").sourceReport().warnings().stream()
                .filter(warning -> warning.kind().equals("arrival_field_skipped"))
                .map(Warning::advice)
                .toList();
    }

    private void publishArrivedAt(String time) {
        MqttProperties properties = new MqttProperties();
        properties.add(new MqttProperties.UserProperty(ApplicationMessage.ARRIVED_AT, time));
        site.local.model.route(
                new Publication("a/1", "{}".getBytes(StandardCharsets.UTF_8), 1, false, properties, null), null);
    }

    private long now() {
        return site.scheduler.clock().millis();
    }

    private static long timeOf(String payload) {
        return JsonMapper.shared().readTree(payload).required("ts").longValue();
    }
}
