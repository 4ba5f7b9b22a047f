package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.simulation.ModelBroker.Queueing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Splits and merges bridges while devices publish, with crashes, outages and refused filters. No message may be lost,
 * and none may reach a remote from which it is excluded. Each seed chooses how the broker queues
 * ({@link ModelBroker.Queueing}). {@code -Dmoves.seeds} sets their number.
 */
class TopicMoveScenariosTest {

    private static final String EXCLUDE_WEST = "exclude_topic = \"a/west/#\"";
    private static final String WHOLE = bridge("one", "a/#", "");
    private static final String WEST = bridge("two", "a/west/#", "");
    private static final String SPLIT = bridge("one", "a/east/#", "") + WEST;
    private static final String EXCLUDED = bridge("one", "a/#", EXCLUDE_WEST) + WEST;
    private static final String MERGED = bridge("one", "a/#", "renamed_from = two");

    private static final String VAULT = """
            remotes.vault = ${remotes.cloud} { username = vault }
            bridges.vault { remote = vault, filter_topic = "a/+/private", remote_topic = "vault/${topic}" }
            """;

    private final List<String> published = new ArrayList<>();
    private ScriptedSite site;

    private static String bridge(String name, String filter, String more) {
        return """
                bridges.%s { remote = cloud, filter_topic = "%s", remote_topic = "${topic}"
                  pool_size = 1, buffer_pool_size = 1, %s }
                """.formatted(name, filter, more);
    }

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @CsvSource({"one, a/east/#, ''", "one, a/#, " + EXCLUDE_WEST, "new, a/east/#, renamed_from = one"})
    @Tag("slow")
    @Tag("ci")
    void aSplitWhileStoppedForwardsTheBacklogOfTheSession(String name, String filter, String more) {
        site.start(WHOLE);
        site.stop();
        publish();

        site.start(bridge(name, filter, more) + WEST);

        assertAllDeliveredAndNoMoreDuplicates();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void theStatusNamesAMoveThatCannotFinishAlsoAfterACrash() throws IOException {
        site.start(WHOLE);
        site.local.refused.add("a/west/#");
        site.reload(SPLIT);
        site.crash();
        site.start(SPLIT);
        publish();
        site.run();

        assertThat(site.cloud.values("#")).containsAll(published);
        assertThat(site.bridge("one").statusReason()).contains("A move of topics cannot finish", "subscribed by two");

        site.local.refused.clear();
        assertAllDeliveredAndNoMoreDuplicates();
        assertThat(site.bridge("one").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void anExclusionAppliesAfterHalfAMinuteOfSteadyTrafficAndAfterARestart() {
        site.start(WHOLE);
        site.reload(EXCLUDED);
        for (int second = 0; second < 35; second++) {
            publish();
            site.run(ofSeconds(1));
        }
        site.stop();
        site.local.publish("a/west/late", "once");
        site.start(EXCLUDED);

        assertThat(site.cloud.values("a/west/late")).containsExactly("once");
    }

    @ParameterizedTest
    @ValueSource(ints = {8, 20, 45, 900})
    @Tag("slow")
    @Tag("ci")
    void aStalledBrokerDoesNotEndTheMoveOfAnExclusion(int stallSeconds) {
        site.local.maxInflight = 1;
        site.start(WHOLE);
        site.stop();
        IntStream.range(0, 200).forEach(i -> publish());
        site.begin(EXCLUDED);
        site.runUntil(() -> !site.cloud.values("a/west/#").isEmpty());

        site.loopback.stall(ofSeconds(stallSeconds));

        assertAllDeliveredAndNoMoreDuplicates();
    }

    @ParameterizedTest
    @CsvSource({"true, 10", "false, 150"})
    @Tag("slow")
    @Tag("ci")
    void repeatedStallsDoNotUseUpTheTimeLimitOfAMove(boolean byReload, int stalls) {
        site.local.maxInflight = 1;
        site.start(WHOLE);
        IntStream.range(0, 2_000).forEach(i -> publish());
        if (byReload) {
            site.reload(EXCLUDED);
        } else {
            site.stop();
            site.begin(EXCLUDED);
        }

        for (int stall = 0; stall < stalls; stall++) {
            long stored = site.bridge("one").counts().enqueue();
            site.runUntil(() -> site.bridge("one").counts().enqueue() > stored + 1);
            site.loopback.stall(ofSeconds(8));
            site.run(ofSeconds(8));
        }

        assertAllDeliveredAndNoMoreDuplicates();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void anExclusionAppliesSoonIfTheBrokerRespondsAndSendsNothing() {
        site.start(WHOLE);
        site.stop();
        site.begin(EXCLUDED);
        site.run(ofSeconds(15));

        site.local.publish("a/west/late", "once");
        site.run();

        assertThat(site.cloud.values("a/west/late")).containsExactly("once");
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aRemovedBridgeStaysSubscribedUntilTheWidenedOneIs() {
        site.start(SPLIT);
        site.local.refused.add("a/#");
        site.reload(WHOLE);
        site.run();
        publish();
        site.local.refused.clear();
        site.run(Duration.ofMinutes(10));
        assertThat(site.local.clientIds()).noneMatch(id -> id.contains("two"));

        site.reload(MERGED);

        assertAllDeliveredAndNoMoreDuplicates();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aTopicThatMovesNowhereStopsAtOnceAndIsCounted() {
        String archive = "remotes.archive.server = \"127.0.0.1:1\"\n"
                + bridge("archive", "a/#", "remote = archive, remote_topic = \"archive/${topic}\"");
        site.start(WHOLE + archive);
        site.stop();
        publish();
        site.local.publish("a/east/secret", "excluded");

        site.start(bridge("one", "a/east/#", "exclude_topic = \"a/east/secret\"") + archive);

        assertThat(site.cloud.values("a/#")).containsExactly("east0");
        assertThat(site.bridge("one").counts().dropByReason()).containsEntry("filter_removed", 1L);
    }

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("moves.seeds", 20));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    @Tag("simulation")
    void randomEditsWithCrashesOutagesAndRefusalsNeitherLoseNorLeak(int seed) throws IOException {
        Random random = new Random(new Random(seed).nextLong());
        List<String> layouts = List.of(
                SPLIT,
                EXCLUDED,
                MERGED,
                bridge("one", "a/west/#", "") + bridge("two", "a/east/#", ""),
                bridge("one", "a/west/#", "") + bridge("two", "a/#", EXCLUDE_WEST),
                WHOLE + bridge("two", "b/#", ""));
        site.local.supportsV5 = random.nextBoolean();
        site.clustered = site.local.supportsV5 && random.nextInt(3) == 0;
        Stream.of(Queueing.values()).filter(any -> random.nextBoolean()).forEach(site.local.model.queueing::add);
        if (site.local.model.queueing.isEmpty()) {
            site.local.identifyAsMosquitto();
        }
        site.local.maxInflight = 1 + random.nextInt(3);
        int firstPrivateEdit = random.nextInt(8);
        site.start(WHOLE);
        site.reload(WHOLE + VAULT);
        for (int edit = 0; edit < 8; edit++) {
            String layout = layouts.get(random.nextInt(layouts.size())) + VAULT;
            if (edit >= firstPrivateEdit) {
                layout = withPrivateTopics(layout);
            }
            if (edit >= 4 && seed % 3 == 0) {
                layout += "local.clientid_prefix = new-";
            }
            site.local.refused.clear();
            site.local.refused.add(List.of("a/west/#", "a/#", "none", "none").get(random.nextInt(4)));
            site.loopback.setState(random.nextInt(5) == 0 ? Link.State.REFUSING : Link.State.UP);
            publish();
            int kind = random.nextInt(3);
            if (kind == 0) {
                site.reload(layout);
            } else {
                if (kind == 1) {
                    site.stop();
                } else {
                    site.crash();
                }
                IntStream.range(0, 20).forEach(i -> publish());
                site.begin(layout);
            }
            // From a millisecond to half a minute, so that the next edit meets each stage of a move.
            for (int step = 0, steps = random.nextInt(16); step < steps; step++) {
                publish();
                if (edit >= firstPrivateEdit) {
                    site.local.publish("a/east/private", "secret");
                }
                site.run(ofMillis(1L << step));
            }
        }
        site.local.refused.clear();
        site.loopback.setState(Link.State.UP);

        assertAllDeliveredAndNoMoreDuplicates();
        assertThat(site.cloud.values("a/+/private")).as("leaked").isEmpty();
    }

    /** Excludes them from each bridge to the cloud that can receive them. */
    private static String withPrivateTopics(String layout) {
        return layout.replace(EXCLUDE_WEST, "exclude_topic += \"a/west/#\"")
                .replace(
                        "remote = cloud, filter_topic = \"a/",
                        "remote = cloud, exclude_topic = [\"a/+/private\"], filter_topic = \"a/");
    }

    private void publish() {
        for (String side : List.of("east", "west")) {
            String value = side + published.size();
            published.add(value);
            site.local.publish("a/" + side + "/x", value);
        }
    }

    private void assertAllDeliveredAndNoMoreDuplicates() {
        site.run(Duration.ofMinutes(10));
        Set<String> missing = new HashSet<>(published);
        site.cloud.values("#").forEach(missing::remove);
        assertThat(missing).isEmpty();

        site.local.publish("a/east/last", "east");
        site.local.publish("a/west/last", "west");
        site.run();
        assertThat(site.cloud.values("a/+/last")).containsExactlyInAnyOrder("east", "west");
    }
}
