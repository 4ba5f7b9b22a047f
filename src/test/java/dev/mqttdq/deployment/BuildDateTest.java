package dev.mqttdq.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Programs;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BuildDateTest {

    @ParameterizedTest
    @CsvSource({"2026-06-30, 0", "2026-06-01, 0", "2026-05-30, 1", "2026-07-01, 1"})
    void aReleaseNeedsABuildDateShortlyBeforeItsCommit(String date, int exitCode, @TempDir Path checkout)
            throws Exception {
        Programs.require("git");
        Files.writeString(
                checkout.resolve("pom.xml"),
                "<project.build.outputTimestamp>" + date + "T00:00:00Z</project.build.outputTimestamp>\n");
        String script = """
    export GIT_CONFIG_GLOBAL=/dev/null GIT_COMMITTER_DATE=2026-06-30T12:00:00Z
    git init -q
    git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m release
    "$0"
    """;

        Process check = new ProcessBuilder(
                        "sh",
                        "-ec",
                        script,
                        Path.of("packaging/check-build-date").toAbsolutePath().toString())
                .directory(checkout.toFile())
                .redirectErrorStream(true)
                .start();

        String output = new String(check.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(check.waitFor()).as(output).isEqualTo(exitCode);
        assertThat(output.contains("Set project.build.outputTimestamp")).isEqualTo(exitCode != 0);
    }
}
