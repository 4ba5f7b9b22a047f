package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A pause lasts until it is resumed, with the production bridges and queues in virtual time. */
@Tag("slow")
@Tag("ci")
class PauseScenariosTest {

    private static final String CAMERA = "bridges.camera { remote = cloud, filter_topic = \"camera/#\" }\n";
    private static final String RENAMED =
            "bridges.pictures { remote = cloud, filter_topic = \"camera/#\", renamed_from = camera }\n";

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

    private void pauseWithBacklog(String settings) {
        site.start(settings);
        site.pause("camera", true);
        site.local.publish("camera/bow", "1");
        site.run();
    }

    private void assertHeldUntilResumed(String bridge) {
        site.run();
        assertThat(site.cloud.values("camera/#")).isEmpty();
        site.pause(bridge, false);
        assertThat(site.cloud.values("camera/#")).containsExactly("1");
    }

    @Test
    void aPauseAndItsDetailsSurviveAPowerFailure() {
        pauseWithBacklog(CAMERA);
        Pause before = site.bridge("camera").pause();

        site.disk.failPower();
        site.reboot();
        site.start(CAMERA);

        assertThat(site.bridge("camera").pause()).isNotNull().isEqualTo(before);
        assertHeldUntilResumed("camera");
    }

    @Test
    void aResumeSurvivesAPowerFailure() {
        pauseWithBacklog(CAMERA);
        site.pause("camera", false);

        site.disk.failPower();
        site.reboot();
        site.start(CAMERA);

        assertThat(site.bridge("camera").paused()).isFalse();
    }

    @Test
    void aBridgeThatWasRenamedWhileTheServiceWasDownStaysPaused() {
        pauseWithBacklog(CAMERA);

        site.stop();
        site.start(RENAMED);

        assertHeldUntilResumed("pictures");
    }

    @Test
    void aBridgeThatWasRemovedAndAddedAgainStaysPaused() {
        pauseWithBacklog(CAMERA);

        site.reload("");
        site.run();
        site.reload(CAMERA);

        assertHeldUntilResumed("camera");
    }

    @Test
    void aBridgeThatWasDisabledMeanwhileStaysPaused() {
        pauseWithBacklog(CAMERA);

        site.reload(CAMERA + "bridges.camera.enable = false");
        site.stop();
        site.start(CAMERA);

        assertThat(site.bridge("camera").paused()).isTrue();
    }

    @Test
    void aRunningBridgeThatRecoversAPausedOrphanKeepsRunning() {
        String engine = "bridges.engine { remote = cloud, filter_topic = \"engine/#\" }\n";
        pauseWithBacklog(CAMERA + engine);
        site.reload(engine);
        site.run();

        site.reload(engine + "bridges.engine.renamed_from = camera");
        site.run();

        assertThat(site.cloud.values("camera/#")).containsExactly("1");
    }

    @Test
    void aPauseOnAFullDiskSurvivesARestart() {
        site.start(CAMERA);
        site.disk.setExhausted(true);

        site.pause("camera", true);
        site.disk.setExhausted(false);
        site.stop();
        site.start(CAMERA);

        assertThat(site.bridge("camera").paused()).isTrue();
    }

    @Test
    void aPauseThatCannotBeStoredAppliesAndReportsTheFailure() {
        site.start(CAMERA);
        site.disk.failWrites(file -> file.toString().contains(".paused"));

        assertThatThrownBy(() -> site.pause("camera", true)).isInstanceOf(StorageException.class);
        site.local.publish("camera/bow", "1");
        site.disk.failWrites(file -> false);

        assertHeldUntilResumed("camera");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{\"since\":", "null", "{\"version\":2,\"until\":\"later\"}"})
    void anEmptyDamagedOrNewerDocumentStillPauses(String document) throws IOException {
        startWithStoredPause(document);

        assertThat(site.bridge("camera").pause()).isEqualTo(Pause.UNATTRIBUTED);
    }

    @Test
    void readsVersion1OfTheDocument() throws IOException {
        startWithStoredPause("{\"since\":\"2026-01-15T10:00:00Z\",\"by\":\"ann\",\"version\":1}");

        assertThat(site.bridge("camera").pause()).isEqualTo(new Pause(Instant.parse("2026-01-15T10:00:00Z"), "ann"));
    }

    private void startWithStoredPause(String document) throws IOException {
        site.start(CAMERA);
        site.stop();
        Files.writeString(directory.resolve("data-0/bridge.camera.paused"), document);
        site.start(CAMERA);
    }

    @Test
    void aPausedBridgeIsOkUntilItsBacklogNearsTheLimit() {
        pauseWithBacklog(CAMERA + "bridges.camera.queue { max_total_bytes = 4MB, seg_bytes = 1MB, compress = false }");
        assertThat(site.bridge("camera").status()).isEqualTo(BridgeStatus.OK);
        assertThat(site.bridge("camera").sourceReport().warnings())
                .anyMatch(warning -> warning.message().startsWith("Paused by ann since 20"));

        for (int picture = 0; picture < 35; picture++) {
            site.local.publish("camera/bow", "x".repeat(100_000));
        }
        site.run();

        assertThat(site.bridge("camera").counts().drop()).isZero();
        assertThat(site.bridge("camera").statusReason()).contains("the backlog nears its limit");
    }

    @Test
    void aPausedQueueHasNoProblemUntilItNearsItsLimit() {
        String jobs =
                "queues.declare.jobs { topic_filter = \"jobs/#\", is_lastvalue = false, limits.max_message_count = 5 }";
        site.start(jobs);
        site.queues.operations().pause("jobs", Pause.UNATTRIBUTED);
        site.stop();
        site.start(jobs);
        site.local.publish("jobs/a", "1");
        site.run();
        assertThat(jobs().pause()).isNotNull();
        assertThat(jobs().stats().problem()).isNull();

        for (int job = 2; job <= 4; job++) {
            site.local.publish("jobs/a", Integer.toString(job));
        }
        site.run();

        assertThat(jobs().stats().problem()).contains("paused", "nears its limit");
    }

    private QueueView jobs() {
        return site.queues.operations().find("jobs").orElseThrow();
    }
}
