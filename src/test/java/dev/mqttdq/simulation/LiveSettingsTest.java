package dev.mqttdq.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.Live;
import dev.mqttdq.simulation.ModelBroker.Publication;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.lang.reflect.Parameter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A reload of each {@link Live} setting takes effect without a reconnect. A new one fails until it has a case here. */
@Tag("slow")
@Tag("ci")
class LiveSettingsTest {
    private static final String BRIDGE =
            "bridges.b { remote = cloud, filter_topic = \"d/#\", remote_topic = \"${topic}\", pool_size = 1, buffer_pool_size = 1, %s }";

    /** @param effect exercises the bridge, and must return false before the change and true after it */
    private record Case(String base, String change, BooleanSupplier effect) {
        Case(String change, BooleanSupplier effect) {
            this("enable = true", change, effect);
        }
    }

    private final Random random = new Random(1);
    private ScriptedSite site;
    private Restrictions restrictions;

    static Stream<String> liveSettings() {
        return liveSettingsOf(BridgeSettings.class);
    }

    private static Stream<String> liveSettingsOf(Class<?> type) {
        return Stream.of(type.getConstructors())
                .filter(constructor -> constructor.getParameterCount() == type.getRecordComponents().length)
                .flatMap(constructor -> Stream.of(constructor.getParameters()))
                .flatMap(LiveSettingsTest::liveSettingsIn);
    }

    private static Stream<String> liveSettingsIn(Parameter setting) {
        if (setting.isAnnotationPresent(Live.class)) {
            return Stream.of(setting.getName());
        }
        return setting.getType().isRecord() ? liveSettingsOf(setting.getType()) : Stream.empty();
    }

    private Case caseOf(String setting) {
        return switch (setting) {
            case "stripPrefix" ->
                new Case("strip_prefix = d/", () -> forwardOne().topic().equals("1"));
            case "remoteTopic" ->
                new Case("remote_topic = other", () -> forwardOne().topic().equals("other"));
            case "remoteQos" -> new Case("remote_qos = 2", () -> forwardOne().qos() == 2);
            case "remoteRetain" ->
                new Case("remote_retain = true", () -> forwardOne().retain());
            case "arrivalProperty" ->
                new Case(
                        "arrival_property = true",
                        () -> !forwardOne()
                                .properties()
                                .getProperties(MqttProperties.USER_PROPERTY)
                                .isEmpty());
            case "arrivalField" ->
                new Case("arrival_field = t", () -> forwardObject().contains("\"t\":\""));
            case "arrivalFormat" ->
                new Case(
                        "arrival_field = t",
                        "arrival_format = unix",
                        () -> forwardObject().matches("\\{\"t\":\\d+}"));
            case "arrivalWrap" ->
                new Case(
                        "arrival_field = t",
                        "arrival_wrap = v",
                        () -> forwardObject().endsWith("\"v\":{}}"));
            case "maxPublishRate" ->
                new Case("max_publish_rate = 1", () -> forward(20, 1).size() < 10);
            case "liveFirst" ->
                new Case("max_publish_rate = 10", "live_first = true", () -> {
                    long before = site.bridge("b").counts().sentFirst();
                    IntStream.range(0, 200).forEach(index -> site.local.publish("d/1", "old"));
                    site.run(ofSeconds(5));
                    site.local.publish("d/1", "new");
                    site.run();
                    return site.bridge("b").counts().sentFirst() > before;
                });
            case "topicInterval" ->
                new Case("topic_interval_ms = 1000", () -> forward(20, 1).size() == 2);
            case "maxDelay" ->
                new Case(
                        "batch { topic = batches, receipts = false }",
                        "batch.max_delay = 20s",
                        () -> forward(1, 1).isEmpty());
            case "maxBytes" ->
                new Case(
                        "batch { topic = batches, receipts = false }",
                        "batch.max_bytes = 1KB",
                        () -> forward(20, 400).size() > 5);
            case "writtenTotalBytes" -> new Case("queue.max_total_bytes = 512KB", () -> dropsInAnOutage("overflow", 1));
            case "compress" ->
                new Case(
                        "queue { max_total_bytes = 1MB, compress = false }",
                        "queue.compress = true",
                        this::holdsMoreTextThanItsLimit);
            case "keep" -> new Case("queue.keep = latest", () -> dropsInAnOutage("replaced", 1));
            case "maxAge" -> new Case("queue.max_age = 2s", () -> dropsInAnOutage("too_old", 1));
            case "storeQos0" -> new Case("queue.store_qos0 = false", () -> dropsInAnOutage("offline", 0));
            case "maxPublishRetries" -> new Case("max_publish_retries = 2", this::deadLettersAHangUp);
            case "hangUpTimeout" -> new Case("hang_up_timeout_s = 10", this::deadLettersAHangUp);
            case "writtenDeadLetterBytes" ->
                new Case(
                        "max_publish_retries = 1, queue.dead_letter_bytes = 0",
                        "queue.dead_letter_bytes = 1MB",
                        this::deadLettersAHangUp);
            case "enqueueTimeout" ->
                new Case("enqueue_timeout_ms = 100", () -> {
                    site.hangStorage(ofSeconds(3));
                    forwardOne();
                    return site.trace.toString().contains("mqtt_dq_enqueue_timeout");
                });
            default -> throw new AssertionError("no case shows the effect of " + setting);
        };
    }

    @ParameterizedTest
    @MethodSource("liveSettings")
    void aReloadTakesEffect(String setting, @TempDir Path directory) {
        Case which = caseOf(setting);
        try (ScriptedSite started = new ScriptedSite(directory)) {
            site = started;
            restrictions = new Restrictions(site.scheduler);
            site.cloud.model.policies.add(restrictions);
            site.start(BRIDGE.formatted(which.base));
            assertThat(which.effect.getAsBoolean()).as("before the change").isFalse();
            int sessions = site.cloud.model.sessionsCreated;

            site.reload(BRIDGE.formatted(which.base + ", " + which.change));

            assertThat(site.cloud.model.sessionsCreated).isEqualTo(sessions);
            assertThat(which.effect.getAsBoolean()).as("after the change").isTrue();
        }
    }

    private void publish(int count, int bytes, int qos) {
        for (int i = 0; i < count; i++) {
            byte[] payload = new byte[bytes];
            random.nextBytes(payload);
            site.local.model.route(
                    new Publication("d/1", payload, qos, false, MqttProperties.NO_PROPERTIES, null), null);
        }
    }

    /** Returns the packets that reach the remote within five seconds. */
    private List<Publication> forward(int count, int bytes) {
        int before = site.cloud.published("#").size();
        publish(count, bytes, 1);
        site.run(ofSeconds(5));
        return site.cloud.published("#").stream().skip(before).toList();
    }

    private Publication forwardOne() {
        return forward(1, 1).get(0);
    }

    private String forwardObject() {
        site.local.publish("d/1", "{}");
        site.run(ofSeconds(5));
        List<String> all = site.cloud.values("#");
        return all.get(all.size() - 1);
    }

    private boolean dropsInAnOutage(String reason, int qos) {
        site.duringOutage(() -> publish(40, 20_000, qos));
        return site.bridge("b").counts().dropByReason().getOrDefault(reason, 0L) > 0;
    }

    private boolean holdsMoreTextThanItsLimit() {
        long before = site.bridge("b").counts().dropByReason().getOrDefault("overflow", 0L);
        site.duringOutage(() -> {
            for (int i = 0; i < 100; i++) {
                site.local.publish("d/1", "text ".repeat(4_000));
                site.run(Duration.ofMillis(100));
            }
        });
        return site.bridge("b").counts().dropByReason().getOrDefault("overflow", 0L) == before;
    }

    private boolean deadLettersAHangUp() {
        restrictions.hangsUpOn = topic -> true;
        publish(1, 1, 1);
        site.run(ofSeconds(30));
        restrictions.hangsUpOn = topic -> false;
        site.run();
        return site.bridge("b").losses().deadLetters() > 0;
    }
}
