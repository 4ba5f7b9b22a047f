package dev.mqttdq.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WarningKindTest {

    private static final Path PAGE = Path.of("docs/reference/health.md");

    /** The kinds with which a table row or a paragraph starts. */
    private static final Pattern LEADING_KINDS =
            Pattern.compile("(?m)^(?:\\| )?(`[a-z_]+`(?:, `[a-z_]+`)*) (?:\\||makes)");

    /** No bridge lists these. The status of an instance or a queue shows their text without the kind. */
    private static final Set<WarningKind> WITHOUT_PUBLIC_LABEL = EnumSet.of(
            WarningKind.PUBLISH_WAITING,
            WarningKind.PUBLISH_WAITING_FOR_BROKER,
            WarningKind.SUBSCRIPTION_MISSING,
            WarningKind.SUBSCRIPTION_REFUSED,
            WarningKind.SUBSCRIPTION_SILENT);

    @Test
    void theHealthPageListsExactlyTheKindsOfABridge() throws IOException {
        String section = Files.readString(PAGE).split("\n## Warnings\n", -1)[1].split("\n## ", -1)[0];
        List<String> documented = LEADING_KINDS
                .matcher(section)
                .results()
                .flatMap(row -> Stream.of(row.group(1).replace("`", "").split(", ", -1)))
                .toList();

        assertThat(documented)
                .containsExactlyInAnyOrderElementsOf(Stream.of(WarningKind.values())
                        .filter(kind -> !WITHOUT_PUBLIC_LABEL.contains(kind))
                        .map(WarningKind::label)
                        .toList());
    }
}
