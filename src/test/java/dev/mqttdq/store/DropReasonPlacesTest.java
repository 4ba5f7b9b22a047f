package dev.mqttdq.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Generated;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The places that no compiler checks. A new reason needs its constant and the manual; {@code -Ddocuments.write=true}
 * updates the rest. {@code ApiDocumentsTest} does so for OpenAPI, and {@code ChartFilesTest} for the chart's alerts.
 */
class DropReasonPlacesTest {

    private static final Path ALERTS = Path.of("grafana/alerts.yaml");
    private static final Path WEB_UI = Path.of("src/main/resources/ui/drops.js");

    /** They are intended, but usually show a link that is too slow, or an edit that went wrong. */
    private static final Set<DropReason> ALERTED_ALTHOUGH_INTENDED =
            Set.of(DropReason.EXPIRED, DropReason.FILTER_REMOVED);

    @Test
    void theManualExplainsEveryReasonOfABridge() throws IOException {
        String page = Files.readString(Path.of("docs/reference/loss-and-duplicates.md"));

        assertThat(DropReason.ofBridges().stream().map(DropReason::label))
                .as("reasons in docs/reference/loss-and-duplicates.md")
                .allMatch(label -> page.contains("`" + label + "`"));
    }

    @Test
    void theManualExplainsEveryReasonOfABridgesDeadLetters() throws IOException {
        assertThat(Files.readString(Path.of("docs/bridges/dead-letters.md")))
                .as("docs/bridges/dead-letters.md")
                .contains(labels(DropReason::makesDeadLetter)
                        .map(label -> "`" + label + "`")
                        .toList());
    }

    @Test
    void theAlertOnDropsIgnoresTheIntendedReasons() throws IOException {
        // Overflow has an alert of its own.
        Stream<String> ignored = labels(reason ->
                reason == DropReason.OVERFLOW || (reason.isIntended() && !ALERTED_ALTHOUGH_INTENDED.contains(reason)));

        String place = "(?<=drop_reason_total\\{reason!~\")[^\"]*";
        Matcher written = Pattern.compile(place).matcher(Files.readString(ALERTS));
        // The order does not matter, so the file keeps its own.
        List<String> order = written.find() ? List.of(written.group().split("\\|")) : List.of();

        Generated.expect(
                ALERTS,
                place,
                ignored.sorted(Comparator.comparingInt(order::indexOf)).collect(joining("|")));
    }

    @Test
    void theWebUiClassifiesReasonsAsTheServiceDoes() throws IOException {
        Generated.expect(WEB_UI, "(?<=DEAD_LETTER_REASONS = ).*", array(DropReason::makesDeadLetter));
        Generated.expect(WEB_UI, "(?<=INTENDED_REASONS = ).*", array(DropReason::isIntended));
    }

    /** A further list would miss the next reason. Give the enum a trait instead, or generate the list here. */
    @Test
    void noOtherFileListsReasons() throws IOException {
        Pattern list = Pattern.compile("(?:(?:DropReason\\.(?:%s)|\\b(?:%s))\\b[\\s'\",|]+){3}"
                .formatted(
                        Stream.of(DropReason.values()).map(DropReason::name).collect(joining("|")),
                        Stream.of(DropReason.values()).map(DropReason::label).collect(joining("|"))));
        List<Path> listing = new ArrayList<>();
        for (String root : List.of("src/main", "grafana", "helm")) {
            try (Stream<Path> files = Files.walk(Path.of(root))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    String text = Files.readString(file, ISO_8859_1);
                    boolean namesReasons = !file.toString().endsWith(".java") || text.contains("DropReason");
                    if (namesReasons && list.matcher(text).find()) {
                        listing.add(file);
                    }
                }
            }
        }

        assertThat(listing)
                .containsExactlyInAnyOrder(
                        ALERTS,
                        WEB_UI,
                        Path.of("helm/mqtt-dq/files/alerts.yaml"),
                        Path.of("src/main/resources/api/openapi.json"));
    }

    private static Stream<String> labels(Predicate<DropReason> which) {
        return DropReason.ofBridges().stream().filter(which).map(DropReason::label);
    }

    private static String array(Predicate<DropReason> which) {
        return labels(which).collect(joining("', '", "['", "'];"));
    }
}
