package dev.mqttdq.simulation;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.status.Warning;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

/** Boots a gateway without a clock battery, whose uplink is down until the end of each scenario. */
@Tag("slow")
@Tag("ci")
class ClockScenariosTest {

    private static final String SETTINGS = """
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", proto_ver = v5, arrival_property = true }
            bridges.aged { remote = cloud, filter_topic = "a/#", remote_topic = "aged/${topic}", queue.max_age = 7d }
            queues.declare.q { topic_filter = "a/#", is_lastvalue = false }
            """;

    private static final String STAMPED = """
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", arrival_field = ts }
            """;

    private ScriptedSite site;
    private Duration error = Duration.ZERO;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        site.systemClock = () -> now().plus(error);
        site.uplink.setState(Link.State.REFUSING);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aBacklogFromABootInThePastSurvivesABootWithTheRightTime(boolean ranBefore, boolean crash) throws IOException {
        if (ranBefore) {
            site.start(SETTINGS);
            publish("a/old", 1);
            site.stop();
            site.run(ofDays(10));
        }
        error = ofDays(-400);
        site.start(SETTINGS);
        Instant published = publish("a/fresh", 1);
        if (crash) {
            site.crash();
        } else {
            site.stop();
        }

        error = Duration.ZERO;
        site.start(SETTINGS);

        assertOnlyFreshIsDelivered(published);
    }

    @Test
    void aStepAfterALongPowerFailureWithholdsOnlyTheExpiredCommands() {
        site.start(SETTINGS);
        publish("a/old", 1);
        Instant lasting = publish("a/lasting", 30);
        site.stop();
        site.run(ofDays(10));

        error = ofDays(-10);
        site.start(SETTINGS);
        Instant published = publish("a/fresh", 1);
        error = Duration.ZERO;
        site.run();

        site.uplink.setState(Link.State.UP);
        site.run();
        assertThat(site.cloud.values("a/old")).isEmpty();
        assertThat(site.cloud.values("aged/#")).containsExactlyInAnyOrder("a/lasting", "a/fresh");
        assertThat(arrivalOf("a/fresh")).isCloseTo(published, within(ofSeconds(1)));
        assertThat(arrivalOf("a/lasting")).isCloseTo(lasting, within(ofSeconds(1)));
        assertThat(site.bridge("up").losses().deadLetters()).isOne();
        assertThat(site.bridge("up").statusReason()).contains("dead letters", "the system clock stepped");
    }

    @ParameterizedTest
    @CsvSource({"-10, 0", "0, 365"})
    void aStepAfterARestartDropsNothing(int daysBefore, int daysAfter) {
        site.run(ofDays(10));
        error = ofDays(daysBefore);
        site.start(SETTINGS);
        publish("a/fresh", 1_000);
        site.stop();
        site.start(SETTINGS);

        error = ofDays(daysAfter);
        site.run(ofSeconds(75));
        error = Duration.ZERO;
        site.uplink.setState(Link.State.UP);
        site.run();

        assertThat(site.cloud.values("aged/#")).containsExactly("a/fresh");
        assertThat(site.queues.operations().find("q").orElseThrow().stats().messages())
                .isOne();
    }

    /** The clock restarts at a time that was saved before the last readings, or even before the service started. */
    @ParameterizedTest
    @CsvSource({"20, false", "20, true", "600, false", "600, true", "600000, false", "600000, true"})
    void readingsKeepTheirTimesThroughAPowerFailure(int minutesBack, boolean clockIsSet) throws IOException {
        site.start(STAMPED);
        List<Instant> published = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            published.add(now());
            site.local.publish("a/1", "{}");
            site.run(Duration.ofMinutes(4));
        }
        site.crash();
        site.uplink.setState(Link.State.REFUSING);
        site.run(ofDays(2));

        error = ofDays(-2).minusMinutes(minutesBack);
        site.start(STAMPED);
        assertThat(warningKinds()).contains("clock_behind");
        if (clockIsSet) {
            published.add(now());
            site.local.publish("a/1", "{}");
            site.run();
            error = Duration.ZERO;
        }
        site.uplink.setState(Link.State.UP);
        site.run();

        assertThat(site.cloud.values("a/1"))
                .map(payload -> Instant.parse(
                        JsonMapper.shared().readTree(payload).required("ts").asString()))
                .zipSatisfy(published, (sent, truth) -> assertThat(sent).isCloseTo(truth, within(ofSeconds(1))));
        assertThat(warningKinds().contains("clock_behind")).isEqualTo(!clockIsSet);
    }

    @Test
    void aCrashUnderARightClockGivesNoWarning() throws IOException {
        site.start(STAMPED);
        site.crash();

        site.start(STAMPED);

        assertThat(warningKinds()).doesNotContain("clock_behind");
    }

    private List<String> warningKinds() {
        return site.bridge("up").sourceReport().warnings().stream()
                .map(Warning::kind)
                .toList();
    }

    private void assertOnlyFreshIsDelivered(Instant published) {
        site.uplink.setState(Link.State.UP);
        site.run();
        assertThat(site.cloud.values("a/old")).isEmpty();
        assertThat(site.cloud.values("aged/#")).containsExactly("a/fresh");
        assertThat(arrivalOf("a/fresh")).isCloseTo(published, within(ofSeconds(30)));
        assertThat(site.queues.operations().find("q").orElseThrow().stats().messages())
                .isOne();
    }

    private Instant now() {
        return site.scheduler.clock().instant();
    }

    private Instant publish(String topic, int expiryDays) {
        Instant published = now();
        MqttProperties properties = new MqttProperties();
        properties.add(new MqttProperties.IntegerProperty(MqttProperties.PUBLICATION_EXPIRY_INTERVAL, (int)
                ofDays(expiryDays).toSeconds()));
        site.local.model.route(
                new Publication(topic, topic.getBytes(StandardCharsets.UTF_8), 1, false, properties, null), null);
        site.run(ofSeconds(1));
        return published;
    }

    private Instant arrivalOf(String topic) {
        List<Publication> delivered = site.cloud.published(topic);
        assertThat(delivered).hasSize(1);
        MqttProperties.UserProperties properties =
                (MqttProperties.UserProperties) delivered.get(0).properties().getProperty(MqttProperties.USER_PROPERTY);
        return properties.value().stream()
                .filter(pair -> pair.key.equals(ApplicationMessage.ARRIVED_AT))
                .map(pair -> Instant.parse(pair.value))
                .findFirst()
                .orElseThrow();
    }
}
