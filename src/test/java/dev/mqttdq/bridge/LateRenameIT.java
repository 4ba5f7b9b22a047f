package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RequiresPrograms("mosquitto")
@Tag("slow")
@Tag("ci")
class LateRenameIT {

    @Test
    void addingRenamedFromLateRecoversTheMessagesThatTheBrokerHeld(@TempDir Path directory) {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Subscriber cloud = Subscriber.to(remote, "#")) {
            String bridge =
                    "bridges.%s { remote = cloud, filter_topic = \"a/#\", exclude_topic = a/private, remote_topic = \"${topic}\", %s }";
            ServiceProcess.Builder builder = ServiceProcess.builder("late-rename", directory.resolve("data"))
                    .property("mqtt-dq.local.server", local.address())
                    .property("mqtt-dq.remotes.cloud.server", remote.address());
            try (ServiceProcess before = builder.packaged()
                    .config(bridge.formatted("old", ""))
                    .start()
                    .awaitReady()) {
                before.status().awaitOk("old");
            }
            Publisher.publishAll(local, 100, 1, "a/private", "a/b");

            try (ServiceProcess after =
                    builder.config(bridge.formatted("new", "")).start().awaitReady()) {
                await().until(() -> !Files.readString(directory.resolve("data/local-sessions.properties"))
                        .contains("-old"));
                builder.config(bridge.formatted("new", "renamed_from = old"));

                assertThat(cloud.awaitDistinct(100).firstArrivals("a/b"))
                        .hasSize(100)
                        .isSorted();
                assertThat(after.status().awaitClosed("new").publish()).isEqualTo(100);
            }
        }
    }
}
