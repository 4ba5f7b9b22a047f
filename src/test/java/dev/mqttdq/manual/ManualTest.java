package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ManualTest {

    private static final Pattern PAGE_REFERENCE = Pattern.compile("\\bdocs/[\\w/-]+\\.md(#[\\w-]+)?");

    @Test
    void linksAndAnchorsResolve() throws IOException {
        List<ManualPage> pages = new ArrayList<>(ManualPage.all());
        pages.add(ManualPage.read(Path.of("helm/mqtt-dq/README.md")));

        assertThat(pages.stream().flatMap(page -> broken(page, page.links().stream())))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"grafana", "helm", "k8s", "systemd", "bench", "packaging", "compose.yaml", "src/main"})
    void referencesToTheManualResolve(String directory) throws IOException {
        try (Stream<Path> files = Files.walk(Path.of(directory))) {
            assertThat(files.filter(Files::isRegularFile)
                            .map(ManualPage::read)
                            .flatMap(file -> broken(
                                    file,
                                    PAGE_REFERENCE
                                            .matcher(file.text())
                                            .results()
                                            .map(match -> match.group()))))
                    .isEmpty();
        }
    }

    @Test
    void detectsMissingPagesAndAnchors() {
        ManualPage page =
                new ManualPage(Path.of("README.md"), "[a](#license) [b](#absent) [c](absent.md) [d](LICENSE)");

        assertThat(broken(page, page.links().stream()))
                .containsExactly("README.md -> README.md#absent", "README.md -> absent.md");
    }

    @Test
    void readmeAndIndexListEveryPage() throws IOException {
        List<String> listed = Stream.of("README.md", "docs/README.md", "CONTRIBUTING.md")
                .flatMap(page -> ManualPage.read(Path.of(page)).links().stream())
                .toList();

        assertThat(ManualPage.all().stream().map(ManualPage::toString).filter(page -> !listed.contains(page)))
                .containsExactly("README.md");
    }

    @Test
    void userPagesDoNotLinkToTheInternalsWhichThePackagesOmit() throws IOException {
        assertThat(ManualPage.all().stream()
                        .filter(page -> !page.toString().matches("CONTRIBUTING.md|docs/internals/.*"))
                        .flatMap(page -> page.links().stream()
                                .filter(link -> link.startsWith("docs/internals/"))
                                .map(link -> page + " -> " + link)))
                .as("only the README's link, which says that it needs the repository")
                .containsExactly("README.md -> docs/internals/spring.md");
    }

    @Test
    void theLossTablesExplainEveryDropReason() {
        String page = ManualPage.read(Path.of("docs/reference/loss-and-duplicates.md"))
                .text();

        assertThat(EnumSet.complementOf(EnumSet.of(DropReason.LIMIT, DropReason.KEY_FAILED)))
                .as("reasons other than those that queues only count as dropped")
                .map(DropReason::label)
                .filteredOn(label -> !page.contains("`" + label + "`"))
                .isEmpty();
    }

    @Test
    void configurationExamplesAreValid(@TempDir Path directory) throws IOException {
        KeyPairFiles keys = CertificateAuthority.create(directory, "example").selfSigned("site");
        Path token = Files.writeString(directory.resolve("token"), "secret");

        assertThat(ManualPage.all())
                .allSatisfy(page -> assertThat(page.blocks("hocon")).allSatisfy(example -> {
                    String text = example.replaceAll(
                                    "/etc/[\\w/-]+\\.crt", keys.certificate().toString())
                            .replaceAll("/etc/[\\w/-]+\\.key", keys.key().toString())
                            .replaceAll("/run/secrets/[\\w-]+", token.toString());
                    Path file = Files.writeString(directory.resolve("example.conf"), text);
                    assertThatCode(() -> ConfigurationLoader.ofFile(file, null, variable -> "{noop}secret"))
                            .doesNotThrowAnyException();
                }));
    }

    private static Stream<String> broken(ManualPage page, Stream<String> targets) {
        return targets.filter(target -> !resolves(target)).map(target -> page + " -> " + target);
    }

    private static boolean resolves(String target) {
        String[] parts = target.split("#", 2);
        Path file = Path.of(parts[0]);
        return Files.exists(file)
                && (parts.length == 1 || ManualPage.read(file).anchors().contains(parts[1]));
    }
}
