package dev.mqttdq.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.status.Warning;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A {@code max_publish_rate} that is too low for the input. */
@Tag("slow")
@Tag("ci")
class PublishRateScenariosTest {

    private static final String UNLIMITED = """
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
            """;
    private static final String LIMITED = UNLIMITED + "bridges.up.max_publish_rate = 2\n";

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
    @ValueSource(strings = {"", "bridges.up.batch { topic = b, receipts = false, max_bytes = 1KB }"})
    void messagesThatAreTooOldDoNotUseUpTheRate(String more) {
        site.start(UNLIMITED + "bridges.up { max_publish_rate = 0.1, queue.max_age = 5s }\n" + more);

        isAlwaysOk(6, 200);

        assertThat(site.cloud.published("#")).hasSizeBetween(19, 21);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bridges.up.max_publish_rate = 0.01",
                "bridges.up.max_publish_rate = 0.1",
                "bridges.up { max_publish_rate = 0.01, buffer_pool_size = 1 }",
                "bridges.up { max_publish_rate = 0.01, queue.keep = latest }",
                "bridges.up { max_publish_rate = 0.01, batch { topic = b, receipts = false, max_bytes = 1KB } }",
                "remotes.cloud.max_bytes_per_second = 1KB"
            })
    void aBridgeThatWaitsForItsOwnRateDoesNotBlameTheRemote(String limit) {
        site.start(UNLIMITED + limit);

        for (int second = 0; second < 240; second++) {
            if (second % 20 == 0) {
                site.local.publish("a/" + second % 7, "x".repeat(limit.contains("bytes_per") ? 100_000 : 10));
            }
            if (second == 45) {
                site.uplink.cut();
                site.run(ofSeconds(5));
            }
            site.run(ofSeconds(1));
            assertThat(site.bridge("up").statusReason())
                    .as("after %d s", second)
                    .isNull();
            assertThat(String.valueOf(site.bridge("up").advice())).doesNotContain("throughput to the remote");
        }
    }

    @Test
    void aBacklogThatOnlyItsMaximumAgeKeepsFromGrowingIsReported() {
        site.start(LIMITED + "bridges.up.queue.max_age = 20s");

        isAlwaysOk(6, 7 * 60);

        assertThat(warningKinds()).contains("publish_rate_too_low");
    }

    @Test
    void anInputAboveTheRateIsReportedAfterFiveMinutesUntilTheRateIsRaised() {
        site.start(LIMITED);

        assertThat(isAlwaysOk(3, 4 * 60)).isTrue();
        isAlwaysOk(3, 3 * 60);

        assertThat(site.bridge("up").statusReason()).contains("grown for five minutes at max_publish_rate = 2");
        assertThat(site.bridge("up").advice()).startsWith("Raise max_publish_rate");
        site.reload(UNLIMITED + "bridges.up.max_publish_rate = 4");
        assertThat(isAlwaysOk(3, 10 * 60)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aBacklogThatShrinksAtTheRateIsNotReported(int inputPerSecond) {
        site.start(LIMITED);
        isAlwaysOk(inputPerSecond, 4 * 60);

        publish(1_500);

        assertThat(isAlwaysOk(inputPerSecond, 10 * 60)).isTrue();
    }

    @Test
    void aBacklogThatGrowsBehindAByteRateIsNotBlamedOnTheSetting() {
        site.start(UNLIMITED + "bridges.up.max_publish_rate = 20, remotes.cloud.max_bytes_per_second = 1KB");

        for (int second = 0; second < 8 * 60; second++) {
            site.local.publish("a/1", "x".repeat(2_000));
            site.run(ofSeconds(1));
            assertThat(warningKinds()).doesNotContain("publish_rate_too_low");
        }
    }

    /** Publishes steadily, and reads the status each second, as the service does periodically. */
    private boolean isAlwaysOk(int perSecond, int seconds) {
        boolean ok = true;
        for (int second = 0; second < seconds; second++) {
            for (int i = 0; i < perSecond; i++) {
                site.local.publish("a/" + i, "21.5");
            }
            site.run(ofSeconds(1));
            ok &= site.bridge("up").status() == BridgeStatus.OK;
        }
        return ok;
    }

    private void publish(int count) {
        for (int i = 0; i < count; i++) {
            site.local.publish("a/1", "21.5");
        }
        site.run(ofSeconds(10));
    }

    private List<String> warningKinds() {
        return site.bridge("up").sourceReport().warnings().stream()
                .map(Warning::kind)
                .toList();
    }
}
