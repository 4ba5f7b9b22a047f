package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoredGapsTest {

    private final BridgeSettings bridge = ConfigurationSources.valid("", "").bridge();
    private StoredGaps gaps;
    private Path document;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        gaps = new StoredGaps(new DiskCatalog(directory), System::nanoTime);
        document = Files.createDirectory(directory.resolve("bridge.gaps")).resolve(bridge.name() + ".properties");
    }

    @Test
    void readsVersion1() throws IOException {
        Files.copy(Path.of("src/test/upgrade/bridge-gaps-1.properties"), document);

        assertThat(gaps.read(bridge)).isEqualTo(1_768_471_200_000L);
    }

    @Test
    void replacesACorruptDocument() throws IOException {
        Files.writeString(document, "#version=1\nmissing_before_ms=" + '\\' + "u12");
        assertThat(gaps.read(bridge)).isEqualTo(Long.MAX_VALUE);

        assertThat(gaps.save(bridge.name(), 7)).isTrue();

        assertThat(gaps.read(bridge)).isEqualTo(7);
    }

    @Test
    void keepsTheDocumentOfANewerRelease() throws IOException {
        Files.writeString(document, "#version=2\nperiods=1-2\n");
        assertThat(gaps.read(bridge)).isEqualTo(Long.MAX_VALUE);

        assertThat(gaps.save(bridge.name(), 7)).isFalse();

        assertThat(document).hasContent("#version=2\nperiods=1-2\n");
    }
}
