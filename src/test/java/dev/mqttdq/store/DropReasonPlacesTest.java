package dev.mqttdq.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The places that no compiler checks. {@code DropReasonsPageTest} covers the web UI, and OpenAPI is generated. */
class DropReasonPlacesTest {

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
    void theAlertOnDropsIgnoresTheIntendedReasons() throws IOException {
        Stream<DropReason> intended = DropReason.ofBridges().stream()
                .filter(reason -> reason.isIntended() && !ALERTED_ALTHOUGH_INTENDED.contains(reason));
        // Overflow has an alert of its own.
        List<String> ignored = Stream.concat(Stream.of(DropReason.OVERFLOW), intended)
                .map(DropReason::label)
                .toList();

        List<String> patterns = Pattern.compile("drop_reason_total\\{reason!~\"([^\"]*)\"")
                .matcher(Files.readString(Path.of("grafana/alerts.yaml")))
                .results()
                .map(match -> match.group(1))
                .toList();

        assertThat(patterns)
                .isNotEmpty()
                .allSatisfy(pattern -> assertThat(pattern.split("\\|"))
                        .as("reasons that grafana/alerts.yaml ignores")
                        .containsExactlyInAnyOrderElementsOf(ignored));
    }
}
