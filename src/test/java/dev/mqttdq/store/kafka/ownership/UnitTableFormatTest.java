package dev.mqttdq.store.kafka.ownership;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.store.kafka.ownership.UnitTable.Generation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class UnitTableFormatTest {

    /** As 0.15.0 writes it. */
    private static final Path FIXTURE = Path.of("src/test/upgrade/kafka-units-sparkplug.json");

    private static final Path VERSION_2 = Path.of("src/test/upgrade/kafka-units-2.json");

    private static String rewritten(String document) {
        return new String(
                UnitTable.decode(Optional.of(document.getBytes(UTF_8))).encode(), UTF_8);
    }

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

        assertThat(rewritten(stored)).isEqualTo(stored);
    }

    @Test
    void readsARecoveredGeneration() throws IOException {
        assertThat(generations(Files.readString(VERSION_2)))
                .extracting(Generation::recovered)
                .containsExactly(true, null);
    }

    @Test
    void writesVersion2OnlyWhileAGenerationIsRecovered() throws IOException {
        String plain = Files.readString(FIXTURE).strip();
        String recovered = Files.readString(VERSION_2).strip();

        assertThat(rewritten(plain.replace("false}", "false,\"recovered\":true}")))
                .isEqualTo(recovered);
        assertThat(rewritten(recovered.replace(",\"recovered\":true", ""))).isEqualTo(plain);
    }

    @Test
    void refusesALaterVersion() throws IOException {
        String later = Files.readString(VERSION_2).replace("\"version\":2", "\"version\":3");

        assertThatThrownBy(() -> generations(later)).hasMessageContaining("written by a newer version");
    }
}
