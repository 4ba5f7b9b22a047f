package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.UserShell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Python 3.13 verifies strictly by default, and a CA certificate stays on the devices for years. */
@RequiresPrograms({"bash", "openssl"})
@Tag("slow")
@Tag("ci")
class CertificateRecipesIT {

    static List<Path> pagesWithRecipes() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("docs"))) {
            return files.filter(file ->
                            file.toString().endsWith(".md") && !recipe(file).isEmpty())
                    .toList();
        }
    }

    private static String recipe(Path page) {
        return ManualPage.read(page).blocks("sh").stream()
                .filter(block -> block.contains("openssl req"))
                .collect(Collectors.joining());
    }

    @ParameterizedTest
    @MethodSource("pagesWithRecipes")
    void everyCertificatePassesStrictVerification(Path page, @TempDir Path directory) throws Exception {
        try (UserShell shell = new UserShell(directory, Map.of())) {
            shell.run(recipe(page));

            assertThat(shell.run("openssl verify -x509_strict -CAfile ca.crt *.crt")
                            .lines())
                    .hasSizeGreaterThan(2)
                    .allMatch(line -> line.endsWith(": OK"));
        }
    }
}
