package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.TestBroker;
import dev.mqttdq.testkit.WireClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sets up direct publishing and device commands in a browser. */
@Tag("slow")
@RequiresPrograms("mosquitto_pub")
class DevicesPageIT {

    @Test
    void setsUpDevicesAndListsThem(@TempDir Path directory) throws Exception {
        Browser.assumeThere();
        int port = Ports.free();
        Path file = Files.writeString(
                directory.resolve("site.conf"), "defaults = v2\n# Stays.\nlistener { port = " + port + " }\n");
        List<WireClient> clients = new ArrayList<>();
        try (TestBroker remote = TestBroker.started();
                ServiceProcess service = ServiceProcess.builder("devices-page", directory.resolve("data"))
                        .property("mqtt-dq.config-file", file.toString())
                        .start()
                        .awaitReady()) {
            Browser.run("devices.mjs", service.port(), StatusApi.USERNAME, StatusApi.PASSWORD, stage -> {
                if (stage.equals("crowd")) {
                    IntStream.range(0, 2_000).forEach(index -> clients.add(device(port, index)));
                }
                return port + "|127.0.0.1:" + remote.port() + "|" + file;
            });

            assertThat(service.log() + service.get("/audit").body()).doesNotContain("s3cret");
        } finally {
            clients.forEach(WireClient::close);
        }
    }

    @Test
    @RequiresPrograms("mosquitto_sub")
    void leadsFromAnEmptyInstanceToADeliveredCommand(@TempDir Path directory) throws Exception {
        Browser.assumeThere();
        Path file = Files.writeString(directory.resolve("site.conf"), "listener.port = " + Ports.free() + "\n");
        try (ServiceProcess service = ServiceProcess.builder("commands-page", directory.resolve("data"))
                .property("mqtt-dq.config-file", file.toString())
                .start()
                .awaitReady()) {
            Browser.run("commands.mjs", service.port(), StatusApi.USERNAME, StatusApi.PASSWORD, stage -> "");

            assertThat(service.queues()
                            .await("commands", counts -> counts.acked() == 1)
                            .dropped())
                    .isZero();
        }
    }

    private static WireClient device(int port, int index) {
        return WireClient.connected(
                port,
                connect -> connect.clientId("fan-" + index)
                        .keepAlive(0)
                        .username("fan.2")
                        .password("s3cret-fan.2".getBytes(StandardCharsets.UTF_8)));
    }
}
