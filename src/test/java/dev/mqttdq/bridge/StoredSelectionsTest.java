package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoredSelectionsTest {

    @Test
    void version3HoldsAMoveAndEndsWithIt(@TempDir Path directory) throws IOException {
        Path file = Files.createDirectory(directory.resolve("bridge.filters")).resolve("east.properties");
        Files.copy(Path.of("src/test/upgrade/bridge-filters-3.properties"), file);
        StoredSelections selections = new StoredSelections(new DiskCatalog(directory));

        SelectionHistory history = selections.history("east").orElseThrow();

        assertThat(history.current().filter().matches("a/west/1")).isFalse();
        assertThat(history.previous()).singleElement().matches(former -> former.takes("a/west/1", "a/west/1"));
        selections.save("east", history.finished());
        assertThat(file).content().startsWith("#version=3").doesNotContain("moving");
        selections.save("east", history);
        assertThat(file).content().contains("moving");
    }
}
