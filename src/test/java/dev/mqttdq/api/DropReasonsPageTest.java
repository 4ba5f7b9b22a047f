package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.DropReason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class DropReasonsPageTest {

    @Test
    void theWebUiClassifiesDropReasonsAsTheServiceDoes() throws IOException {
        assertThat(Files.readString(Path.of("src/main/resources/ui/drops.js")))
                .contains("DEAD_LETTER_REASONS = " + array(DropReason::makesDeadLetter))
                .contains("INTENDED_REASONS = " + array(DropReason::isIntended));
    }

    private static String array(Predicate<DropReason> which) {
        return DropReason.ofBridges().stream()
                .filter(which)
                .map(DropReason::label)
                .collect(Collectors.joining("', '", "['", "'];"));
    }
}
