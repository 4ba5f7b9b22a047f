package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * One device whose topic {@code remote_topic} does not fit, beyond the limit on gaps, which is 58,254 with this heap.
 */
@Tag("slow")
@RequiresPrograms("mosquitto")
class StrayTopicIT {

    private static final int MESSAGES_PER_TOPIC = 70_000;

    @Test
    void aBacklogDrainsPastTheStrayMessages(@TempDir Path directory) {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Publisher device = Publisher.to(local)) {
            String settings = """
                    local.server = "%s"
                    remotes.cloud.server = "%s"
                    bridges.up {
                      remote = cloud, filter_topic = "p/#", remote_topic = "p/${topic.2}/${topic.3}"
                      pool_size = 1, buffer_pool_size = 1, queue.dead_letter_bytes = 64KB, max_publish_rate = 0
                    }
                    """.formatted(local.address(), remote.address());
            try (ServiceProcess service = ServiceProcess.builder("stray", directory.resolve("data"))
                    .config(settings)
                    .jvmOption("-Xmx64m")
                    .start()
                    .awaitReady()) {
                service.status().awaitOk("up");
                Commands.run(service, "pause", "up");
                device.publishEach(MESSAGES_PER_TOPIC, 1, "p/stray", "p/fits/well");
                service.status().await("up", stats -> stats.enqueue() == 2 * MESSAGES_PER_TOPIC);

                Commands.run(service, "resume", "up");

                await().atMost(Duration.ofMinutes(2))
                        .untilAsserted(() -> assertThat(
                                        service.bridge("up").path("publish").asLong())
                                .isEqualTo(MESSAGES_PER_TOPIC));
            }
        }
    }
}
