package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.replay.ReplayProgress;
import dev.mqttdq.replay.ReplayProgress.State;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replay knows, across restarts, whether every delivered message of its period has a copy. */
class ReplayScenariosTest {

    private static final String KEEPING = """
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", buffer_pool_size = 2, queue.keep_delivered = 24h }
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

    private void deliverOneMessage(String settings) {
        site.start(settings);
        site.local.retain(1, "a/1", "value");
        site.run();
        assertThat(site.bridge("up").counts().publish()).isOne();
        site.stop();
    }

    private void assertIncomplete() {
        assertThat(site.replay("up"))
                .extracting(ReplayProgress::state, ReplayProgress::reason)
                .containsExactly(State.FAILED, "older messages of this period are not kept");
    }

    @Test
    void isCompleteAfterARestartWithAnotherNumberOfPartitions() {
        deliverOneMessage(KEEPING);

        site.start(KEEPING + "bridges.up.buffer_pool_size = 1");

        assertThat(site.replay("up"))
                .extracting(ReplayProgress::state, ReplayProgress::delivered)
                .containsExactly(State.DONE, 1L);
    }

    @Test
    void isIncompleteIfKeepingBeganWithAnotherNumberOfPartitions() {
        deliverOneMessage(KEEPING + "bridges.up.queue.keep_delivered = 0");

        site.start(KEEPING + "bridges.up.buffer_pool_size = 1");

        assertIncomplete();
    }

    @Test
    void isIncompleteAfterTheBridgeWasDisabled() {
        deliverOneMessage(KEEPING);
        site.start(KEEPING + "bridges.up.enable = false");
        site.stop();

        site.start(KEEPING);

        assertIncomplete();
    }
}
