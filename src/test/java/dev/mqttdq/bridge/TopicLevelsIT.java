package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code remote_topic} rearranges levels, and all that reports a remote topic agrees with what arrives. */
@Tag("slow")
@Tag("ci")
@RequiresPrograms("mosquitto")
class TopicLevelsIT {

    private static final String SOURCE = "plant/line2/press7/temp";
    private static final String REWRITTEN = "devices/press7/telemetry/temp";

    @Test
    void rewritesABacklogAndALiveStream(@TempDir Path directory) {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Subscriber cloud = Subscriber.to(remote, "#");
                Publisher device = Publisher.to(local)) {
            String settings = """
                    local.server = "%s"
                    remotes.cloud.server = "%s"
                    bridges.up { remote = cloud, filter_topic = "plant/#", remote_topic = "${topic}" }
                    """.formatted(local.address(), remote.address());
            ServiceProcess.Builder builder =
                    ServiceProcess.builder("levels", directory.resolve("data")).config(settings);
            try (ServiceProcess service = builder.start().awaitReady()) {
                service.status().awaitOk("up");
                Commands.run(service, "pause", "up");
                device.publishEach(50, 1, SOURCE);
                service.status().await("up", stats -> stats.enqueue() == 50);

                builder.config(settings + "bridges.up.remote_topic = \"devices/${topic.3}/telemetry/${topic.4}\"");
                await().until(() -> service.log().contains("up: applied the new settings"));
                assertThat(service.get("/route?topic=" + SOURCE).body()).contains(REWRITTEN);
                Commands.run(service, "resume", "up");
                device.publishEach(50, 1, SOURCE);
                device.publishEach(1, 1, "plant/line2");

                assertThat(cloud.awaitDistinct(100).firstArrivals(REWRITTEN))
                        .hasSize(100)
                        .isSorted();
                await().untilAsserted(() -> assertThat(Commands.run(service, "messages", "export", "up", "--dead"))
                        .contains("invalid_topic", "no level 4"));
                assertThat(Commands.run(service, "verify", "up", SOURCE)).contains(SOURCE + " -> " + REWRITTEN);
            }
        }
    }
}
