package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restoring the file from before a rename is a rename too, with the production bridges in virtual time. */
@Tag("slow")
@Tag("ci")
class RenameScenariosTest {

    private static final String BEFORE = "bridges.a { remote = cloud, filter_topic = \"x/#\" }\n";
    private static final String AFTER = "bridges.b { renamed_from = a, remote = cloud, filter_topic = \"x/#\" }\n";

    @TempDir
    Path directory;

    private ScriptedSite site;

    @BeforeEach
    void create() {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    private void renameWithPausedBacklog() {
        site.start(BEFORE);
        site.pause("a", true);
        publish("1");
        site.reload(AFTER);
        publish("2");
    }

    private void publish(String value) {
        site.local.publish("x/1", value);
        site.run();
    }

    private void assertHeldUntilResumed(String bridge, String... values) {
        site.run();
        assertThat(site.cloud.values("x/#")).isEmpty();
        site.pause(bridge, false);
        assertThat(site.cloud.values("x/#")).containsExactly(values);
    }

    @Test
    void aReloadTakesTheBacklogAndThePauseBack() {
        renameWithPausedBacklog();

        site.reload(BEFORE);
        publish("3");

        assertHeldUntilResumed("a", "1", "2", "3");
    }

    @Test
    void aRestartTakesTheBrokerSessionBackToo() {
        renameWithPausedBacklog();

        site.stop();
        publish("3");
        site.start(BEFORE);

        assertHeldUntilResumed("a", "1", "2", "3");
    }

    @Test
    void theRenameCanBeRepeated() {
        renameWithPausedBacklog();
        site.reload(BEFORE);
        publish("3");

        site.reload(AFTER);

        assertHeldUntilResumed("b", "1", "2", "3");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aNewBridgeUnderTheFormerNameDoesNotTakeTheBacklogOfTheRenamedOne(boolean restart) {
        renameWithPausedBacklog();
        String other = "bridges.a { remote = cloud, filter_topic = \"y/#\" }\n";
        site.reload(other + AFTER.replace("renamed_from = a,", ""));
        site.run();

        if (restart) {
            site.stop();
            site.start(other);
        } else {
            site.reload(other);
            site.run();
        }

        assertThat(site.bridge("a").paused()).isFalse();
        assertThat(site.cloud.values("x/#")).isEmpty();
    }
}
