package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.UserShell;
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
@RequiresPrograms({"bash", "mosquitto", "mosquitto_passwd", "mosquitto_sub"})
class DeviceSupportGuideIT {

    @Test
    void commandsWorkAsWritten(@TempDir Path directory) throws Exception {
        int port = Ports.free();
        int apiPort = Ports.free();
        ManualPage guide = withPort("docs/queues/device-commands.md", port);
        ManualPage page = guide.section("Supporting a device");
        List<String> steps = page.blocks("sh");
        assertThat(steps).hasSize(6);
        Map<String, String> environment = Map.of(
                "SPRING_SECURITY_USER_PASSWORD",
                "password",
                "SERVER_PORT",
                "" + apiPort,
                "MANAGEMENT_SERVER_PORT",
                "" + Ports.free());
        try (Mosquitto broker = Mosquitto.started();
                UserShell shell = new UserShell(directory, environment)) {
            Files.writeString(
                    directory.resolve("support.conf"),
                    guide.blocks("hocon").get(0).replace("localhost:1883", broker.address())
                            + page.blocks("conf").get(0));
            shell.startJobs(steps.get(0));
            await().atMost(Duration.ofMinutes(2)).until(() -> Ports.accepts(apiPort) && Ports.accepts(port));

            assertThat(shell.run("until mqtt-dq status > /dev/null; do sleep 1; done; mqtt-dq status"))
                    .doesNotContain("Warning");
            shell.run(steps.get(1));
            await().untilAsserted(() -> assertThat(withoutTimes(shell.run(steps.get(2))))
                    .isEqualTo(withoutTimes(page.blocks("text").get(0))));

            assertThat(shell.run(steps.get(3) + steps.get(4)))
                    .contains("Deleted 0-3: devices/pump-3/cmd/motor", "may already have", "Disconnected pump-3");
            assertThat(shell.run(steps.get(5))).contains("GROUP", "Resent 0 of 0", "Deleted 0 messages");
        }
    }

    private static String withoutTimes(String text) {
        return text.replaceAll("\\d{4}-\\S+Z", "TIME");
    }

    private static ManualPage withPort(String file, int port) {
        ManualPage written = ManualPage.read(Path.of(file));
        return new ManualPage(written.file(), written.text().replace("1884", "" + port));
    }
}
