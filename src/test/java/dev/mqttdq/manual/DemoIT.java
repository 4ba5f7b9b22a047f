package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.demo.Demo;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DemoIT {

    @TempDir
    Path directory;

    @Test
    void deliversTheFirstReadingsWithoutAWarning() throws IOException {
        Path output = directory.resolve("output");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process demo = new ProcessBuilder(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Demo.class.getName())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            await().atMost(Duration.ofMinutes(3))
                    .failFast("the demo exited", () -> !demo.isAlive())
                    .untilAsserted(() -> assertThat(output)
                            .content()
                            .containsPattern("(?s)(\"reading\":1,.*){3}")
                            .contains("\"reading\":5,", "pump-3 woke up and ran: rpm 1000"));

            assertThat(output).content().doesNotContain("WARN", "ERROR", "defaults = v2");
        } finally {
            demo.destroyForcibly().onExit().join();
        }
    }
}
