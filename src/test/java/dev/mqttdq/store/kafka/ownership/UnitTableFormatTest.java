package dev.mqttdq.store.kafka.ownership;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.kafka.ownership.UnitTable.Generation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The fixture is as 0.15.0 writes it. */
class UnitTableFormatTest {

    private static final Path FIXTURE = Path.of("src/test/upgrade/kafka-units-sparkplug.json");

    private static List<Generation> generations(String document) {
        return UnitTable.decode(Optional.of(document.getBytes(UTF_8)))
                .units()
                .get("bridge/up")
                .generations();
    }

    @Test
    void readsWhichGenerationIsPartitionedByEdgeNode() throws IOException {
        assertThat(generations(Files.readString(FIXTURE)))
                .extracting(Generation::byEdgeNode)
                .containsExactly(false, true);
    }

    @Test
    void writesATableWithoutRecoveredGenerationsAsBefore() throws IOException {
        String stored = Files.readString(FIXTURE).strip();

        assertThat(UnitTable.decode(Optional.of(stored.getBytes(UTF_8))).encode())
                .asString(UTF_8)
                .isEqualTo(stored);
    }

    @Test
    void readsARecoveredGeneration() throws IOException {
        String stored = Files.readString(FIXTURE).replace("false}", "false,\"recovered\":true}");

        assertThat(generations(stored)).extracting(Generation::recovered).containsExactly(true, null);
    }
}
