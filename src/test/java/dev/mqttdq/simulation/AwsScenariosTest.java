package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.OrderKey;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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
            assertThat(OrderKey.partition("state", 2)).isEqualTo(OrderKey.partition("event", 2));
            site.start(UP + "bridges.up.buffer_pool_size = 2");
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
    void onOnePartitionNothingOvertakesARetainedMessageThatWaits(@TempDir Path directory) {
        try (ScriptedSite site = new ScriptedSite(directory)) {
            site.start(UP);
            for (int i = 0; i < 10; i++) {
                site.local.retain(1, "state", "state " + i);
                site.local.publish("event", "event " + i);
            }

            site.run(Duration.ofMillis(2_500));

            assertThat(site.bridge("up").connectors().get(0).holds()).containsExactly("retained_interval");
            site.run();
            assertThat(site.cloud.values("#")).isEqualTo(site.local.values("#"));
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

    @Test
    void retainedPoisonMessagesAreFoundAlthoughTheirTopicsArePaced(@TempDir Path directory) {
        try (ScriptedSite site = new ScriptedSite(directory)) {
            site.cloud.maxPayloadBytes = 10;
            site.start(UP + "bridges.up.hang_up_timeout_s = 20");
            List<String> topics = List.of("a", "b", "c");
            topics.forEach(topic -> site.local.retain(1, topic, "larger than the limit"));
            topics.forEach(topic -> site.local.retain(1, topic, "good"));

            site.run(Duration.ofSeconds(15));
            assertThat(site.bridge("up").statusReason()).contains("the connection fails after publishing to");
            site.run(Duration.ofMinutes(2));

            assertThat(site.cloud.values("#")).containsOnly("good");
            assertThat(site.bridge("up").counts().publish()).isEqualTo(3);
        }
    }
}
