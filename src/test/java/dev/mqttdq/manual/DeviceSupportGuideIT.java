package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.UserShell;
import dev.mqttdq.testkit.WireClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the guide to supporting a device as written, except for port numbers. */
@Tag("slow")
@Tag("ci")
@RequiresPrograms({"bash", "mosquitto_sub"})
class DeviceSupportGuideIT {

    @Test
    void commandsWorkAsWritten(@TempDir Path directory) throws Exception {
        int port = Ports.free();
        int apiPort = Ports.free();
        ManualPage written = ManualPage.read(Path.of("docs/queues/device-support.md"));
        ManualPage page = new ManualPage(written.file(), written.text().replace("1884", "" + port));
        List<String> steps = page.blocks("sh");
        assertThat(steps).hasSize(5);
        Files.writeString(
                directory.resolve("support.conf"), page.blocks("hocon").get(0));
        Map<String, String> environment = Map.of(
                "SPRING_SECURITY_USER_PASSWORD",
                "password",
                "SERVER_PORT",
                "" + apiPort,
                "MANAGEMENT_SERVER_PORT",
                "" + Ports.free());
        try (UserShell shell = new UserShell(directory, environment)) {
            shell.startJobs(steps.get(0));
            await().atMost(Duration.ofMinutes(2)).until(() -> Ports.accepts(apiPort) && Ports.accepts(port));

            shell.run(steps.get(1));
            await().untilAsserted(() -> assertThat(withoutTimes(shell.run(steps.get(2))))
                    .isEqualTo(withoutTimes(page.blocks("text").get(0))));

            try (WireClient hanging = WireClient.connected(
                    port,
                    connect -> connect.clientId("pump-3")
                            .keepAlive(0)
                            .username("pump-3")
                            .password("secret".getBytes(StandardCharsets.UTF_8)))) {
                hanging.subscribe("$queue/commands/devices/pump-3/cmd/#");
                hanging.nextPublish();
                assertThat(shell.run(steps.get(3)))
                        .contains("Deleted 0-2: devices/pump-3/cmd/valve", "may already have", "Disconnected pump-3");
                hanging.awaitClose();
            }
            assertThat(shell.run(steps.get(4))).contains("GROUP", "Resent 0 of 0", "Deleted 0 messages");
        }
    }

    private static String withoutTimes(String text) {
        return text.replaceAll("\\d{4}-\\S+Z", "TIME");
    }
}
