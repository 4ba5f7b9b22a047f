package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExpiredCopiesScenariosTest {

    private static final String SETTINGS = """
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", queue.keep_delivered = 1m }
            """;

    @TempDir
    Path directory;

    /** A small payload is only in the journal, a large one in the active segment. */
    @ParameterizedTest
    @ValueSource(ints = {1, 10_000})
    void anIdleBridgeErasesItsExpiredCopiesAndKeepsLaterOnes(int repeats) throws IOException {
        try (ScriptedSite site = new ScriptedSite(directory)) {
            site.start(SETTINGS);
            for (int round = 0; round < 2; round++) {
                site.local.retain(1, "a/1", "secret".repeat(repeats));
                site.run(Duration.ofSeconds(10));
                assertThat(copiesContain("secret")).isTrue();

                site.run(Duration.ofSeconds(55));

                assertThat(copiesContain("secret")).isFalse();
            }
            site.local.retain(1, "a/1", "later");
            site.run(Duration.ofSeconds(5));
            site.stop();
            site.start(SETTINGS + "bridges.up.queue.keep_delivered = 1h");

            assertThat(site.replay("up").delivered()).isOne();
        }
    }

    private boolean copiesContain(String text) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file :
                    files.filter(path -> path.getParent().endsWith("delivered")).toList()) {
                if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(text)) {
                    return true;
                }
            }
        }
        return false;
    }
}
