package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.MqttDqApplication;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.RequiresPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * What the documents say about {@code curl} works as it stands there: each block is given to a shell, after those of
 * its document that only set variables. A {@code .curlrc} alone leads the ports of the documents to those of the test,
 * and makes an error of each answer from 400 on.
 */
@RequiresPrograms({"bash", "curl", "jq", "openssl"})
@Tag("slow")
@Tag("ci")
class DocumentedCommandsIT {

    private static final Pattern ASSIGNMENTS = Pattern.compile("(?m)(\\w+=.*\\n)+");

    private static final String KEPT = """
            remotes { cloud { server = "127.0.0.1:1" } }
            bridges { to-cloud { remote = cloud, filter_topic = "devices/#", remote_topic = "up/${topic}" } }
            """;

    /** Its second bridge is removed after startup, which leaves an orphan. */
    private static final String REPLACED = KEPT + KEPT.replace("to-cloud", "old-bridge");

    @TempDir
    static Path directory;

    private static ConfigurableApplicationContext service;

    @BeforeAll
    static void start() throws Exception {
        Files.writeString(directory.resolve("bridges.conf"), KEPT);
        service = new SpringApplicationBuilder(MqttDqApplication.class)
                .run(
                        "--server.port=0",
                        "--management.server.port=0",
                        "--mqtt-dq.data-dir=" + directory.resolve("data"),
                        "--mqtt-dq.config-file=" + Files.writeString(directory.resolve("service.conf"), REPLACED),
                        "--mqtt-dq.local.server=127.0.0.1:1",
                        "--mqtt-dq.queues.listener.enabled=false",
                        "--spring.security.user.name=user",
                        "--spring.security.user.password=password");
        Files.writeString(
                directory.resolve(".curlrc"), """
                        connect-to = "localhost:8080:127.0.0.1:%s"
                        connect-to = "localhost:8081:127.0.0.1:%s"
                        fail-with-body
                        no-progress-meter
                        """.formatted(port("local.server.port"), port("local.management.port")));
        BridgeOperations bridges = service.getBean(BridgeOperations.class);
        await().ignoreExceptions()
                .untilAsserted(() -> assertThat(bridges.contents("old-bridge")).isNotNull());
        Files.writeString(directory.resolve("service.conf"), KEPT);
        await().until(() -> !bridges.orphans().isEmpty());
    }

    @AfterAll
    static void stop() {
        service.close();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource
    void documentedCommandsSucceed(Commands commands) throws Exception {

        Path output = directory.resolve("output");
        ProcessBuilder shell = new ProcessBuilder("bash", "-e", "-c", commands.script)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        shell.environment().put("CURL_HOME", directory.toString());
        shell.environment().put("SPRING_SECURITY_USER_PASSWORD", "password");

        Process process = shell.start();
        boolean ended = process.waitFor(1, TimeUnit.MINUTES);
        process.destroy();

        assertThat(ended && process.exitValue() == 0)
                .as(Files.readString(output))
                .isTrue();
    }

    static List<Commands> documentedCommandsSucceed() throws IOException {
        List<Commands> found = ManualPage.all().stream()
                .flatMap(DocumentedCommandsIT::commands)
                .toList();
        assertThat(found).isNotEmpty();
        return found;
    }

    private static Stream<Commands> commands(ManualPage document) {
        List<String> blocks = document.blocks("\\w*");
        String variables = String.join(
                "",
                blocks.stream()
                        .filter(block -> ASSIGNMENTS.matcher(block).matches())
                        .toList());
        return blocks.stream()
                // Other openssl commands need the earlier steps of their tutorial, whose own test runs them.
                .filter(block -> block.contains("curl ") || block.startsWith("openssl req "))
                .map(block ->
                        new Commands(document + ": " + block.lines().findFirst().orElseThrow(), variables + block));
    }

    private static String port(String property) {
        return service.getEnvironment().getRequiredProperty(property);
    }

    private record Commands(String name, String script) {

        @Override
        public String toString() {
            return name;
        }
    }
}
