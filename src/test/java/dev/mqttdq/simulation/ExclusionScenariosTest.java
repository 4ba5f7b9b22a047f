package dev.mqttdq.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.replay.ReplayProgress;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An exclusion that is added while messages of its topics are stored. */
class ExclusionScenariosTest {

    private static final String PLAIN = """
            remotes.other.server = "127.0.0.1:1999"
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", queue.keep_delivered = 24h }
            """;

    private static final String EXCLUDING = PLAIN + "bridges.up.exclude_topic = \"a/private/#\"\n";

    private static final String SUCCESSOR = """
            bridges.private { filter_topic = "a/private/#", remote_topic = "${topic}" }
            """;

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
    @ValueSource(strings = {"", "bridges.up.batch { topic = b, receipts = false }"})
    void queuedMessagesBecomeDeadLetters(String more) {
        editDuringOutage(PLAIN + more, EXCLUDING + more);

        assertThat(site.deadLetters("up")).hasSize(100).containsOnly("private");
        assertThat(site.bridge("up").counts().dropByReason()).containsEntry("excluded", 100L);
        assertThat(site.bridge("up").counts().publish()).isEqualTo(100);
    }

    @Test
    void topicsThatMoveToABridgeOfTheSameRemoteAreDelivered() {
        editDuringOutage(PLAIN, EXCLUDING + SUCCESSOR + "bridges.private.remote = cloud");

        assertThat(site.cloud.values("a/private/#")).hasSize(100);
    }

    @Test
    void topicsThatMoveToAnotherRemoteAreNotDelivered() {
        editDuringOutage(PLAIN, EXCLUDING + SUCCESSOR + "bridges.private.remote = other");

        assertThat(site.cloud.values("#")).hasSize(100).containsOnly("public");
    }

    @Test
    void aReplayLeavesThemOut() {
        site.start(PLAIN);
        publish();
        site.reload(EXCLUDING);
        site.run();

        ReplayProgress replay = site.replay("up");

        assertThat(replay.state()).isEqualTo(ReplayProgress.State.DONE);
        assertThat(replay.messages()).isEqualTo(100);
        assertThat(site.cloud.values("a/private/#")).hasSize(100);
        assertThat(site.cloud.values("a/public")).hasSize(200);
    }

    private void editDuringOutage(String before, String after) {
        site.start(before);
        site.duringOutage(() -> {
            publish();
            site.reload(after);
        });
    }

    private void publish() {
        for (int i = 0; i < 100; i++) {
            site.local.publish("a/private/" + i % 5, "private");
            site.local.publish("a/public", "public");
        }
        site.run(ofSeconds(1));
    }
}
