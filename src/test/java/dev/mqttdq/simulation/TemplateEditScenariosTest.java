package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.simulation.ModelBroker.Publication;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Edits that leave a backlog without valid topics, amid outages and crashes. Each message must arrive or remain a dead
 * letter. {@code -Dtemplates.seeds} sets the number of seeds.
 */
@Tag("slow")
@Tag("ci")
class TemplateEditScenariosTest {

    private static final String RIGHT = """
            bridges.up { remote = cloud, filter_topic = "p/#", remote_topic = "${topic}", queue.dead_letter_bytes = 64KB }
            """;
    private static final String NEEDS_LEVEL_3 = "bridges.up.remote_topic = \"p/${topic.2}/${topic.3}\"\n";
    private static final String WRONG = RIGHT + NEEDS_LEVEL_3;

    private final List<String> published = new ArrayList<>();
    private ScriptedSite site;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                NEEDS_LEVEL_3,
                "bridges.up.remote_topic = \"${topic.3..}\"",
                "remotes.cloud.profile = aws-iot-core, bridges.up.remote_topic = \"1/2/3/4/5/6/7/${topic}\""
            })
    void undoingAnEditDeliversWhatIsNoDeadLetter(String edit) {
        site.start(RIGHT);
        site.duringOutage(() -> {
            publish(1_000, "p/a", "p/b");
            site.reload(RIGHT + edit);
        });
        assertThat(site.cloud.published("#")).isEmpty();

        site.reload(RIGHT);
        site.run();

        assertNothingIsLost();
        assertThat(site.cloud.published("#")).hasSizeGreaterThan(1_500);
    }

    @Test
    void theStatusNamesTheLevelForAsLongAsMessagesWait() {
        site.start(WRONG);
        publish(1_000, "p/a");

        site.run(ofSeconds(5));
        assertThat(site.bridge("up").statusReason()).contains("stay queued", "no level 3");
        site.run(ofSeconds(1_000));
        assertThat(site.bridge("up").statusReason()).contains("stay queued", "no level 3");

        site.reload(RIGHT);
        site.run(ofSeconds(400));
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void parkedTopicsLeaveTheRateLimitToTheOthers() {
        site.start(WRONG + "bridges.up { pool_size = 1, buffer_pool_size = 1 }");
        IntStream.range(0, 1_000).forEach(index -> publish(1, "p/" + index));
        site.run();
        site.reload(WRONG + "bridges.up { pool_size = 1, buffer_pool_size = 1, max_publish_rate = 1 }");

        publish(10, "p/fits/well");
        site.run(ofSeconds(15));

        assertThat(site.cloud.published("p/fits/well")).hasSize(10);
    }

    @Test
    void aFewStrayTopicsBecomeDeadLetters() {
        site.start(WRONG);

        publish(5, "p/a");
        site.run();

        assertThat(site.bridge("up").losses().deadLetters()).isEqualTo(5);
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("templates.seeds", 4));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void randomEditsAmidFaultsLoseNothing(long seed) throws IOException {
        Random random = new Random(seed * 7_919);
        String settings = RIGHT;
        site.start(settings);
        for (int step = 0; step < 20; step++) {
            publish(random.nextInt(60), "p/a", "p/b" + random.nextInt(20), "p/fits/" + random.nextInt(3));
            site.run(ofMillis(random.nextInt(random.nextBoolean() ? 100 : 70_000)));
            switch (random.nextInt(6)) {
                case 0 -> site.uplink.setState(random.nextBoolean() ? Link.State.UP : Link.State.REFUSING);
                case 1 -> site.uplink.cut();
                case 2 -> {
                    site.crash();
                    site.begin(settings);
                }
                default -> {
                    settings = (random.nextInt(3) == 0 ? RIGHT : WRONG) + "bridges.up.max_inflight = "
                            + (1 + random.nextInt(2) * 99);
                    site.reload(settings);
                }
            }
        }
        site.uplink.setState(Link.State.UP);
        site.run();
        assertThat(site.cloud.values("p/fits/#"))
                .as("topics that fit wait for no other")
                .containsAll(published.stream()
                        .filter(payload -> payload.contains("fits"))
                        .toList());

        site.reload(RIGHT);
        site.run();

        assertNothingIsLost();
    }

    private void publish(int count, String... topics) {
        for (int i = 0; i < count; i++) {
            for (String topic : topics) {
                String payload = "%06d %s %s".formatted(published.size(), topic, "x".repeat(100));
                published.add(payload);
                site.local.publish(topic, payload);
            }
        }
    }

    private void assertNothingIsLost() {
        List<String> missing = new ArrayList<>(published);
        missing.removeAll(site.cloud.values("#").stream().collect(Collectors.toSet()));
        missing.removeAll(site.deadLetters("up"));
        assertThat(missing).isEmpty();
        site.cloud.published("#").stream()
                .collect(Collectors.groupingBy(Publication::topic))
                .forEach((topic, arrivals) -> assertThat(
                                arrivals.stream().map(Publication::text).distinct())
                        .as("the first deliveries on %s", topic)
                        .isSorted());
    }
}
