package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.RequiresPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/** Runs in a copy of the sources, so that the demo's build does not replace the classes under test. */
@Tag("system")
@RequiresPrograms("sh")
@Tag("kafka")
class KafkaDemoIT {
    @TempDir
    Path checkout;

    @Test
    void documentedCommandShowsATakeoverWithoutLoss() throws IOException {
        for (String path : List.of(
                "pom.xml",
                "LICENSE",
                "NOTICE",
                ".mvn",
                "src/main",
                "src/test/java",
                "src/test/resources",
                "src/test/kafka")) {
            FileSystemUtils.copyRecursively(Path.of(path), checkout.resolve(path));
        }
        Files.copy(Path.of("mvnw"), checkout.resolve("mvnw"), StandardCopyOption.COPY_ATTRIBUTES);
        String command = ManualPage.read(Path.of("docs/operations/kafka.md"))
                .blocks("sh")
                .get(0);
        Process demo = new ProcessBuilder("sh", "-c", command)
                .directory(checkout.toFile())
                .redirectErrorStream(true)
                .redirectOutput(checkout.resolve("output").toFile())
                .start();
        try {
            awaitOutput(demo, "arrived [1-9]");
            demo.getOutputStream().write('\n');
            demo.getOutputStream().flush();

            awaitOutput(
                    demo, "(?s)Killed (demo-.).*(?!\\1)demo-. took over.*\\1 is ready.*published (\\d+), arrived \\2,");

            List<ProcessHandle> processes = demo.descendants().toList();
            // The demo's JVM is the parent of Kafka and both instances, and must stop them.
            processes.stream()
                    .filter(process -> process.children().count() == 3)
                    .forEach(ProcessHandle::destroy);
            await("the shutdown").until(() -> processes.stream().noneMatch(ProcessHandle::isAlive));
        } finally {
            demo.descendants().forEach(ProcessHandle::destroyForcibly);
            demo.destroyForcibly().onExit().join();
            System.out.println(Files.readString(checkout.resolve("output")));
        }
    }

    private void awaitOutput(Process demo, String pattern) {
        await().atMost(Duration.ofMinutes(6))
                .failFast("the demo exited", () -> !demo.isAlive())
                .untilAsserted(
                        () -> assertThat(checkout.resolve("output")).content().containsPattern(pattern));
    }
}
