package dev.mqttdq.store.disk.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.file.Disk;
import dev.mqttdq.message.OrderKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The optional keys of {@code layout.properties}. The Sparkplug fixture and partitions are those of 0.15.0. */
class LayoutFormatTest {

    @TempDir
    Path base;

    private QueueLayout layoutOf(String fixture) throws IOException {
        Path directory = Files.createDirectory(base.resolve("up"));
        Files.copy(Path.of("src/test/upgrade", fixture), directory.resolve("layout.properties"));
        return new QueueLayout(directory, Disk.REAL);
    }

    @Test
    void aLayoutThatIsPartitionedByEdgeNodeNeedsNoNewGeneration() throws IOException {
        assertThat(layoutOf("layout-sparkplug.properties"))
                .returns(true, QueueLayout::exists)
                .returns(4, QueueLayout::partitions)
                .returns(false, QueueLayout::spreadsEdgeNodes);
    }

    @ParameterizedTest
    @CsvSource({
        "spBv1.0/plant/NBIRTH/edge-1, 0",
        "spBv1.0/plant/DDATA/edge-1/pump, 0",
        "spBv1.0/plant/DDATA/edge-2/pump, 51",
        "spBv1.0/ship/NDATA/edge-1, 31",
        "spBv1.0/STATE/scada, 14"
    })
    void anEdgeNodeStaysInItsStoredPartition(String topic, int partition) {
        assertThat(OrderKey.partition(topic, 64)).isEqualTo(partition);
    }

    @Test
    void aRecoveredGenerationStaysMarkedWhenThePartitionCountChanges() throws IOException {
        QueueLayout layout = layoutOf("layout-recovered.properties");
        Files.createDirectory(base.resolve("up/surplus-999-0"));
        Files.createDirectory(base.resolve("up/0"));

        layout.prepare(2);

        assertThat(layout.surplus()).hasSize(2);
        assertThat(layout.recoveredGenerations()).isOne();
    }
}
