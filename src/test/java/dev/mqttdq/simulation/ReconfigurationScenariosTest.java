package dev.mqttdq.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes of the settings while the remote refuses a topic, in virtual time. */
class ReconfigurationScenariosTest {

    private static final String UP = """
            bridges.up { remote = cloud, filter_topic = "data/#", remote_topic = "${topic}" }
            """;
    private static final String RESIZED = UP + "bridges.up.buffer_pool_size = 8\n";

    private ScriptedSite site;
    private Restrictions remote;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        remote = new Restrictions(site.scheduler);
        site.cloud.model.policies.add(remote);
    }

    @AfterEach
    void close() {
        site.close();
    }

    private void publish(String... topicsAndPayloads) {
        for (int i = 0; i < topicsAndPayloads.length; i += 2) {
            site.local.publish("data/" + topicsAndPayloads[i], topicsAndPayloads[i + 1]);
        }
        site.run(ofSeconds(10));
    }

    private void publishOthers() {
        IntStream.range(0, 100).forEach(number -> site.local.publish("data/other/" + number, "x"));
        site.run(ofSeconds(15));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRefusedMessageInAFormerPartitionHoldsOnlyItsTopic(boolean closes) {
        if (closes) {
            remote.hangsUpOn = "data/denied"::equals;
        } else {
            remote.denies = "data/denied"::equals;
        }
        site.start(UP + "bridges.up.hang_up_timeout_s = 0");
        publish("denied", "1");

        site.reload(RESIZED + "bridges.up.hang_up_timeout_s = 0");
        publish("denied", "2");
        publishOthers();
        assertThat(site.cloud.values("data/other/#")).hasSize(100);

        site.stop();
        site.start(UP + "bridges.up { hang_up_timeout_s = 0, buffer_pool_size = 3 }");
        publish("denied", "3");
        publishOthers();
        assertThat(site.cloud.values("data/other/#")).hasSize(200);

        remote.denies = topic -> false;
        remote.hangsUpOn = topic -> false;
        site.run();
        assertThat(site.cloud.values("data/denied")).containsExactly("1", "2", "3");
        assertThat(site.bridge("up").buffers()).hasSize(3);
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void aTopicContinuesWhenItsFormerMessagesAreDeliveredAlthoughAnotherStays() {
        remote.denies = topic -> true;
        site.start(UP + "bridges.up.buffer_pool_size = 1");
        publish("a", "1", "b", "1");
        site.reload(RESIZED);
        publish("a", "2", "b", "2");

        remote.denies = "data/a"::equals;
        site.run();

        assertThat(site.cloud.values("data/b")).containsExactly("1", "2");
        assertThat(site.cloud.values("data/a")).isEmpty();
    }

    @Test
    void aCorrectedRemoteTopicEndsTheBackOffAndTheOldStatus() {
        remote.denies = topic -> topic.startsWith("data/");
        site.start(UP);
        publish("a", "1");
        site.run();
        assertThat(site.bridge("up").statusReason()).contains("data/a");

        site.reload(UP + "bridges.up.remote_topic = \"site/${topic}\"");

        assertThat(site.cloud.values("site/data/a")).containsExactly("1");
        assertThat(site.bridge("up").connectors()).allMatch(connector -> connector.problem() == null);
    }
}
