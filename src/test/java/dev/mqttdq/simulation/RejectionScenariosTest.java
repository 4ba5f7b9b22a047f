package dev.mqttdq.simulation;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.simulation.ModelBroker.Publication;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the messages that a remote rejects cost the other messages and the link. */
@Tag("slow")
@Tag("ci")
class RejectionScenariosTest {

    private static final String UP = """
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", restore_retained = false }
            """;
    private static final int DENIED_TOPICS = 800;
    private static final String KILOBYTE = "x".repeat(1_000);
    private static final int QUOTA_EXCEEDED = 0x97;

    private ScriptedSite site;
    private Predicate<Publication> rejects = message -> message.topic().startsWith("a/denied/");
    private int rejections;
    private final List<Duration> readingDelays = new ArrayList<>();

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
                if (rejects.test(message)) {
                    rejections++;
                    return Verdict.reject(QUOTA_EXCEEDED);
                }
                if (message.topic().equals("a/reading")) {
                    readingDelays.add(Duration.ofNanos(site.scheduler.nanoTime() - Long.parseLong(message.text())));
                }
                return Verdict.ACCEPT;
            }
        });
    }

    @AfterEach
    void close() {
        site.close();
    }

    private void denyManyTopicsOnASlowLink(String settings) {
        site.uplink.bytesPerSecond = 10_000;
        site.start(UP + settings);
        publishOnDeniedTopics();
    }

    private void publishOnDeniedTopics() {
        IntStream.range(0, DENIED_TOPICS).forEach(index -> site.local.publish("a/denied/" + index, KILOBYTE));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "bridges.up { pool_size = 1, buffer_pool_size = 1 }"})
    void manyDeniedTopicsDelayAHealthyOneByLessThanTwoSeconds(String settings) {
        denyManyTopicsOnASlowLink(settings);
        // The link needs 82 s for the first attempts.
        site.run(ofMinutes(2));

        for (int reading = 0; reading < 200; reading++) {
            site.local.publish("a/reading", Long.toString(site.scheduler.nanoTime()));
            site.run(ofSeconds(2));
        }

        assertThat(readingDelays).hasSize(200).allMatch(delay -> delay.compareTo(ofSeconds(2)) < 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "bridges.up.queue.keep = latest"})
    void theRetriesOfManyDeniedTopicsCostLessThan20MbADay(String settings) {
        denyManyTopicsOnASlowLink(settings);
        site.run(ofMinutes(10));
        int early = rejections - DENIED_TOPICS;
        rejections = 0;

        for (int quarter = 0; quarter < 4; quarter++) {
            publishOnDeniedTopics();
            site.run(ofMinutes(15));
        }

        // Each packet has its topic, and about 100 bytes of headers and acknowledgement.
        assertThat((early + 24L * rejections) * 1_120).isLessThan(20_000_000);
    }

    @Test
    void allDeniedTopicsArriveWithinThreeMinutesOfACorrection() {
        denyManyTopicsOnASlowLink("");
        site.run(ofHours(1));

        rejects = message -> false;
        site.run(ofMinutes(3));

        assertThat(site.cloud.published("a/denied/#")).hasSize(DENIED_TOPICS);
    }

    @Test
    void deniedTopicsWhoseMessagesHaveExpiredUseNoBudget() {
        site.start(UP + "bridges.up.queue.max_age = 2m");
        publishOnDeniedTopics();

        site.run(ofMinutes(10));

        assertThat(site.bridge("up").counts().dropByReason()).containsEntry("too_old", (long) DENIED_TOPICS);
    }

    @Test
    void aTopicThatIsRejectedBrieflyDoesNotQueueBehindTheDeniedOnes() {
        denyManyTopicsOnASlowLink("");
        site.run(ofHours(2));
        Predicate<Publication> denied = rejects;
        rejects = message -> true;
        site.local.publish("a/alarm", "fire");
        site.run(ofSeconds(10));

        rejects = denied;
        site.run(ofMinutes(1));

        assertThat(site.cloud.values("a/alarm")).containsExactly("fire");
    }

    @Test
    void aRetryDoesNotReplaceANewerRetainedValue() {
        site.start(UP);
        rejects = message -> rejections == 0;

        site.local.retain(1, "a/door", "open");
        site.local.retain(1, "a/door", "closed");
        site.run();

        assertThat(site.cloud.values("a/door")).containsExactly("closed", "open");
        assertThat(site.cloud.model.retained.get("a/door").text()).isEqualTo("closed");
    }

    @Test
    void aRetryKeepsItsRetainFlagIfNothingHasOvertakenIt() {
        site.start(UP);
        rejects = message -> rejections < 2;

        site.local.retain(1, "a/door", "open");
        site.local.retain(1, "a/door", "closed");
        site.run();

        assertThat(site.cloud.published("a/door")).hasSize(2).allMatch(Publication::retain);
    }

    /** On the slow link, a retry is sent while the newer messages of its topic are still in flight. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1_000})
    void everyTopicEndsOnItsNewestValueUnderAQuota(int bytesPerSecond) {
        site.uplink.bytesPerSecond = bytesPerSecond;
        site.start(UP);
        long[] publishes = {0};
        rejects = message -> ++publishes[0] % 7 == 0;

        for (int value = 0; value < 20; value++) {
            for (int topic = 0; topic < 40; topic++) {
                site.local.retain(1, "a/state/" + topic, Integer.toString(value));
                site.local.retain(1, "a/state/" + topic, value + ".5");
            }
            site.run(ofMillis(50));
        }
        site.run(ofMinutes(10));

        assertThat(site.cloud.model.retained.values())
                .hasSize(40)
                .map(Publication::text)
                .containsOnly("19.5");
    }

    private void publishRequest(String responseTopic) {
        MqttProperties properties = new MqttProperties();
        properties.add(new MqttProperties.StringProperty(MqttProperties.RESPONSE_TOPIC, responseTopic));
        site.local.model.route(new Publication("a/request", new byte[] {'?'}, 1, false, properties, null), null);
        site.local.publish("a/request", "next");
        site.run(ofSeconds(5));
    }

    @ParameterizedTest
    @ValueSource(strings = {"reply/#", "reply/+/1"})
    void aMessageWithAnInvalidResponseTopicIsDeadLetteredUnsent(String responseTopic) {
        site.start(UP);

        publishRequest(responseTopic);

        assertThat(site.cloud.values("a/request")).containsExactly("next");
        assertThat(site.deadLetters("up")).containsExactly("?");
        assertThat(site.bridge("up").counts().dropByReason()).containsExactly(Map.entry("invalid_topic", 1L));
    }

    @Test
    void anInvalidResponseTopicDoesNotMatterToARemoteWithMqtt3() {
        site.cloud.supportsV5 = false;
        site.start(UP);

        publishRequest("reply/#");

        assertThat(site.cloud.values("a/request")).containsExactly("?", "next");
    }

    @Test
    void anEmptyResponseTopicIsOmitted() {
        site.start(UP);

        publishRequest("");

        assertThat(site.cloud.published("a/request"))
                .hasSize(2)
                .allMatch(message -> message.properties().getProperty(MqttProperties.RESPONSE_TOPIC) == null);
    }
}
