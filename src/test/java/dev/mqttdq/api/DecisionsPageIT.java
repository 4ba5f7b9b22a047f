package dev.mqttdq.api;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** In a browser, each screen on which a user decides says what will happen, and exactly that happens. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class DecisionsPageIT {

    @Test
    void doesWhatItSays(@TempDir Path directory) throws Exception {
        Browser.assumeThere();
        try (Mosquitto cloud =
                        Mosquitto.builder().acl("topic readwrite allowed/#").build();
                ServiceProcess service = ServiceProcess.builder("decisions", directory)
                        .config("""
                                local.server = "127.0.0.1:%2$d"
                                remotes.cloud.server = "%1$s"
                                remotes.away.server = "127.0.0.1:%2$d"
                                bridges.to-cloud { source = listener, remote = away, filter_topic = "devices/#" }
                                listener {
                                  address = "127.0.0.1"
                                  port = %3$d
                                  allow_anonymous = true
                                  rules = [{ allow = true, topics = ["$queue/before/#"] }]
                                }
                                """.formatted(cloud.address(), Ports.free(), Ports.free()))
                        .start()
                        .awaitReady()) {
            cloud.start();
            Browser.run(
                    "decisions.mjs", service.port(), StatusApi.USERNAME, StatusApi.PASSWORD, stage -> cloud.address());
        }
    }
}
