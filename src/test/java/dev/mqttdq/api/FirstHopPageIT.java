package dev.mqttdq.api;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The web UI's test of a source broker, in a real browser. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class FirstHopPageIT {

    @Test
    void namesTheSettingThatTheBrokerLacksUntilATestPasses(@TempDir Path directory) throws Exception {
        Browser.assumeThere();
        try (Mosquitto broker = Mosquitto.started();
                ServiceProcess service = ServiceProcess.builder("first-hop-page", directory.resolve("data"))
                        .config("""
                        local.server = "%s"
                        remotes.cloud.server = "%1$s"
                        bridges.up { remote = cloud, filter_topic = "devices/#", remote_topic = "cloud/${topic}" }
                        """.formatted(broker.address()))
                        .start()
                        .awaitReady()) {
            Browser.run("first-hop.mjs", service.port(), StatusApi.USERNAME, StatusApi.PASSWORD, stage -> "");
        }
    }
}
