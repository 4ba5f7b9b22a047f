package dev.mqttdq.api;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * In a browser, each screen on which a user decides says what will happen, and exactly that happens. Each scenario has
 * a new browser. {@code -Ddecisions=REGEX} selects scenarios by name.
 */
@Tag("slow")
@RequiresPrograms("mosquitto")
class DecisionsPageIT {

    private static final String SCRIPT = "decisions.mjs";
    private static final Pattern SCENARIO = Pattern.compile("(?m)^  async (\\w+)\\(");

    private static Mosquitto cloud;
    private static ServiceProcess service;

    @BeforeAll
    static void start(@TempDir Path directory) {
        Browser.assumeThere();
        cloud = Mosquitto.builder().acl("topic readwrite mqtt-dq/#").build();
        cloud.start();
        service = ServiceProcess.builder("decisions", directory.resolve("data"))
                .config("""
                        remotes.cloud.server = "%1$s"
                        remotes.away.server = "127.0.0.1:%2$d"
                        listener { address = "127.0.0.1", port = %3$d, allow_anonymous = true }
                        """.formatted(cloud.address(), Ports.free(), Ports.free()))
                .property("mqtt-dq.local.server", "127.0.0.1:" + Ports.free())
                .property("mqtt-dq.viewer.username", "guest")
                .property("mqtt-dq.viewer.password", "only looking")
                .start()
                .awaitReady();
    }

    @AfterAll
    static void stop() {
        if (service != null) {
            service.close();
        }
        if (cloud != null) {
            cloud.close();
        }
    }

    static Stream<String> scenarios() throws IOException {
        return SCENARIO.matcher(Files.readString(Path.of("src/test/ui", SCRIPT)))
                .results()
                .map(match -> match.group(1))
                .filter(name -> name.matches(System.getProperty("decisions", ".*")));
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void doesWhatItSays(String scenario) throws Exception {
        Browser.run(
                SCRIPT,
                service.port(),
                StatusApi.USERNAME,
                StatusApi.PASSWORD,
                stage -> scenario + " " + cloud.address());
    }
}
