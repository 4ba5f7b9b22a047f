package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.MessageCounts;
import dev.mqttdq.simulation.ModelBroker.Publication;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Disabling a bridge sets its messages aside, and {@code renamed_from} recovers them. */
@Tag("slow")
@Tag("ci")
class DisableScenariosTest {

    private static final String UP =
            "bridges.up { remote = cloud, filter_topic = \"d/#\", remote_topic = \"${topic}\" }\n";
    private static final String DISABLED = "bridges.up.enable = false\n";
    private static final String KEEPING = "bridges.up.queue.keep_delivered = 1h\n";

    private Path directory;
    private ScriptedSite site;

    @BeforeEach
    void create(@TempDir Path temporary) {
        directory = temporary;
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    private List<String> setAsideQueues() throws IOException {
        try (Stream<Path> files = Files.walk(directory.resolve("data-0"), 2)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.matches("up-disabled-[-0-9]+"))
                    .toList();
        }
    }

    private String recovering() throws IOException {
        assertThat(setAsideQueues()).hasSize(1);
        return "bridges.up.renamed_from = " + setAsideQueues().get(0);
    }

    private void disableWithBacklog(Runnable publish) {
        site.start(UP);
        site.duringOutage(() -> {
            publish.run();
            site.run();
            site.reload(UP + DISABLED);
        });
    }

    private String retainedAtCloud() {
        List<String> values = site.cloud.values("d/state");
        List<Publication> published = site.cloud.published("d/state");
        return IntStream.range(0, values.size())
                .filter(index -> published.get(index).retain())
                .mapToObj(values::get)
                .reduce("", (earlier, later) -> later);
    }

    private void publishTwo() {
        site.local.publish("d/1", "first");
        site.local.publish("d/1", "second");
    }

    @Test
    void aBacklogThatIsSetAsideIsNoDrop() {
        disableWithBacklog(this::publishTwo);

        assertThat(site.bridge("up").counts().drop()).isZero();
        assertThat(site.bridge("up").statusReason()).isEqualTo("Disabled; 2 messages set aside");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recoveredMessagesCountOnce(boolean hasRunMeanwhile) throws IOException {
        disableWithBacklog(this::publishTwo);
        if (hasRunMeanwhile) {
            site.reload(UP);
            site.run();
            assertCounted("up", 0);
        }

        site.reload(UP + recovering());
        site.run();

        assertCounted("up", 2);
    }

    @Test
    void messagesThatAnotherBridgeRecoversCountOnlyThere() throws IOException {
        String rescue = "bridges.rescue { remote = cloud, filter_topic = \"other/#\" }\n";
        disableWithBacklog(this::publishTwo);

        site.reload(UP + rescue + recovering().replace("bridges.up.", "bridges.rescue."));
        site.run();

        assertCounted("up", 0);
        assertCounted("rescue", 2);
    }

    @Test
    void aBacklogInAFormerDirectoryLeavesTheCounters() {
        site.start(UP);

        site.duringOutage(() -> {
            publishTwo();
            site.run();
            site.reload(UP + "bridges.up.queue.base_dir = elsewhere");
        });

        assertCounted("up", 0);
    }

    private void assertCounted(String bridge, long delivered) {
        MessageCounts counts = site.bridge(bridge).counts();
        assertThat(List.of(counts.enqueue(), counts.dequeue(), counts.publish()))
                .containsOnly(delivered);
        assertThat(counts.drop()).isZero();
    }

    @Test
    void theCountOutlastsARestartAndEnabling() {
        disableWithBacklog(this::publishTwo);
        site.stop();

        site.start(UP);

        assertThat(site.bridge("up").counts().setAside()).isEqualTo(2);
    }

    @Test
    void theBacklogOfTheBrokerSessionIsSetAsideToo() throws IOException {
        site.start(UP);
        site.stop();
        publishTwo();

        site.start(UP + DISABLED);
        assertThat(site.local.clientIds()).doesNotContain("mqtt-dq-up");
        site.reload(UP + recovering());
        site.run();

        assertThat(site.cloud.values("d/1")).containsExactly("first", "second");
    }

    @Test
    void aSessionAtAnUnreachableBrokerIsDrainedAfterARestart() {
        site.start(UP);
        site.stop();
        publishTwo();
        site.loopback.setState(Link.State.REFUSING);
        site.start(UP + DISABLED);
        site.stop();
        site.loopback.setState(Link.State.UP);

        site.start(UP + DISABLED);

        assertThat(site.bridge("up").counts().setAside()).isEqualTo(2);
    }

    @Test
    void theSessionEndsAlsoIfTheFilterIsEditedToo() {
        site.start(UP + "bridges.up.filter_topic = earlier");
        site.reload(UP);
        site.run();
        site.stop();
        publishTwo();

        site.start(UP + DISABLED + "bridges.up.filter_topic = later");

        assertThat(site.local.clientIds()).doesNotContain("mqtt-dq-up");
        assertThat(site.bridge("up").counts().setAside()).isEqualTo(2);
    }

    @Test
    void anIdleBridgeLeavesNoOrphan() throws IOException {
        site.start(UP);

        site.reload(UP + DISABLED);
        site.run();

        assertThat(setAsideQueues()).isEmpty();
    }

    @Test
    void anIdleBridgeKeepsItsCopiesForAReplay() throws IOException {
        site.start(UP + KEEPING);
        site.local.publish("d/1", "value");
        site.run();
        site.reload(UP + KEEPING + DISABLED);
        site.run();

        site.reload(UP + KEEPING + recovering());
        site.run();
        site.replay("up");

        assertThat(site.cloud.values("d/1")).containsExactly("value", "value");
        assertCounted("up", 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecoveredQueueLeavesNewerRetainedStateAlone(boolean restarted) throws IOException {
        disableWithBacklog(() -> site.local.retain(1, "d/state", "OLD"));
        site.reload(UP);
        site.run();
        site.local.retain(1, "d/state", "NEW");
        site.run();

        if (restarted) {
            site.stop();
            site.start(UP + recovering());
        } else {
            site.reload(UP + recovering());
            site.run();
        }

        assertThat(site.cloud.values("d/state")).endsWith("NEW", "OLD");
        assertThat(retainedAtCloud()).isEqualTo("NEW");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aQueueThatAnotherBridgeRecoversLeavesNewerRetainedStateAlone(boolean hasRun) throws IOException {
        String rescue = "bridges.rescue { remote = cloud, filter_topic = \"other/#\", remote_topic = \"${topic}\" }\n";
        disableWithBacklog(() -> site.local.retain(1, "d/state", "OLD"));
        site.reload(hasRun ? UP + rescue : UP);
        site.run();
        site.local.retain(1, "d/state", "NEW");
        site.run();

        site.reload(UP + rescue + recovering().replace("bridges.up.", "bridges.rescue."));
        site.run();

        assertThat(site.cloud.values("d/state")).endsWith("NEW", "OLD");
        assertThat(retainedAtCloud()).isEqualTo("NEW");
    }

    @Test
    void aRecoveredQueueSetsRetainedStateThatNothingHasReplaced() throws IOException {
        String withoutStoredValues = UP + "local.retain_handling = 2\n";
        site.start(withoutStoredValues);
        site.duringOutage(() -> {
            site.local.retain(1, "d/state", "ONLY");
            site.run();
            site.reload(withoutStoredValues + DISABLED);
        });
        site.reload(withoutStoredValues);
        site.run();

        site.reload(withoutStoredValues + recovering());
        site.run();

        assertThat(retainedAtCloud()).isEqualTo("ONLY");
    }
}
