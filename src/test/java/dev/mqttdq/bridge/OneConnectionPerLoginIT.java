package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A mosquitto with {@code use_username_as_clientid}, at which each new connection displaces the other and replaces its
 * session.
 */
@RequiresPrograms("mosquitto")
@Tag("slow")
@Tag("ci")
class OneConnectionPerLoginIT {

    @Test
    void bridgesAndStatusMessagesShareOneConnectionAlsoAfterARestart(@TempDir Path directory) {
        int port = Ports.free();
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.builder()
                        .lines("listener " + port + " 127.0.0.1", "use_username_as_clientid true")
                        .build()) {
            remote.start();
            ServiceProcess.Builder builder = ServiceProcess.builder("one-login", directory.resolve("data"))
                    .config("""
                            local.server = "%s"
                            remotes.cloud { server = "127.0.0.1:%d", username = site, max_reconnect_delay_s = 2 }
                            bridges.up { remote = cloud, filter_topic = "data/#", remote_topic = "${topic}" }
                            bridges.down { source = cloud, remote = local, filter_topic = "cmd/#", remote_topic = "${topic}" }
                            notify.at = [cloud]
                            """.formatted(local.address(), port))
                    .inside();
            try (Subscriber commands = Subscriber.to(local, "cmd/#");
                    Subscriber readings = Subscriber.to(remote, "data/#")) {
                try (ServiceProcess service = builder.start().awaitReady()) {
                    await("the limit is stored")
                            .until(() -> Files.exists(directory.resolve("data/local-sessions.properties.exclusive")));
                    assertThat(service.json("/bridges").toString()).contains("single_connection");
                    service.status().awaitOk("up");
                    await("the session is subscribed again").until(() -> {
                        Publisher.publishAll(remote, 1, 1, "cmd/first");
                        return commands.log().size() > 0;
                    });
                }
                Publisher.publishAll(remote, 40, 1, "cmd/queued");
                Publisher.publishAll(local, 40, 1, "data/queued");

                try (ServiceProcess service = builder.start().awaitReady()) {
                    readings.awaitDistinct(40);
                    await().until(() ->
                            commands.log().firstArrivals("cmd/queued").size() == 40);
                    // The first run has lost a session, which stays among the doubts.
                    assertThat(service.json("/bridges").findValuesAsString("kind"))
                            .contains("single_connection")
                            .doesNotContain("session_lost");
                }
            }
        }
    }
}
