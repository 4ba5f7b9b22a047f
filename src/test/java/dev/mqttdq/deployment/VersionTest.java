package dev.mqttdq.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The version in {@code pom.xml} is the only source. Helm, Kustomize and the manual cannot read it, so they hold
 * copies, which {@code -Ddocuments.write=true} updates.
 */
class VersionTest {

    private static final Pattern COPY = Pattern.compile(
            "((?:version|appVersion|newTag): \"?|mqtt-dq[:_ -])\\d+\\.\\d+\\.\\d+(?:-SNAPSHOT|-rc\\d+)?");

    static String projectVersion() throws IOException {
        return Pattern.compile("<artifactId>mqtt-dq</artifactId>(?s:.*?)<version>([^<]+)<")
                .matcher(Files.readString(Path.of("pom.xml")))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"helm/mqtt-dq/Chart.yaml", "k8s", "Dockerfile", "compose.yaml", "docs/install"})
    void copiesMatchTheProjectVersion(String root) throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.walk(Path.of(root))) {
            files = all.filter(Files::isRegularFile).toList();
        }
        String version = projectVersion();
        long copies = 0;
        for (Path file : files) {
            String text = Files.readString(file);
            String expected = COPY.matcher(text).replaceAll(copy -> copy.group(1) + version);
            if (Boolean.getBoolean("documents.write")) {
                Files.writeString(file, expected);
            }
            assertThat(file).content().isEqualTo(expected);
            copies += COPY.matcher(text).results().count();
        }
        assertThat(copies).isPositive();
    }

    @Test
    void changelogHasASectionForTheProjectVersion() throws IOException {
        assertThat(Path.of("CHANGELOG.md"))
                .content()
                .contains("\n## " + projectVersion().replaceFirst("-.*", "") + "\n");
    }
}
