package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rates of the AWS IoT Core profile, in virtual time. */
class AwsScenariosTest {

    private static final String UP = """
            remotes.cloud.profile = aws-iot-core
            bridges.up { remote = cloud, filter_topic = "#", remote_topic = "${topic}", pool_size = 1, buffer_pool_size = 1 }
            """;

    @Test
    void retainsOneMessagePerTopicAndSecondWhileOtherTopicsContinue(@TempDir Path directory) {
        try (ScriptedSite site = new ScriptedSite(directory)) {
            site.start(UP);
            for (int i = 0; i < 50; i++) {
                site.local.retain(1, "state", Integer.toString(i));
                site.local.publish("event", "x");
            }

            site.run(Duration.ofSeconds(5));

            assertThat(site.cloud.values("state")).hasSize(5);
            assertThat(site.cloud.values("event")).hasSize(50);
            site.run();
            assertThat(site.cloud.values("state")).isEqualTo(site.local.values("state"));
        }
    }

    @Test
    void sendsAtMost512KilobytesPerSecond(@TempDir Path directory) {
        try (ScriptedSite site = new ScriptedSite(directory)) {
            site.start(UP);
            IntStream.range(0, 30).forEach(i -> site.local.publish("image", "x".repeat(100_000)));

            site.run(Duration.ofSeconds(3));

            assertThat(site.cloud.published("image")).hasSizeBetween(13, 16);
        }
    }
}
