package dev.mqttdq.bridge.names;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.NameChange;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationListener;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InheritedBacklogTest {

    private record Renamed(Configuration current, NameChange nameChange) implements ActiveConfiguration {
        @Override
        public boolean isComplete() {
            return true;
        }

        @Override
        public void whenComplete(Runnable task) {
            task.run();
        }

        @Override
        public void addListener(ConfigurationListener listener) {}
    }

    @Test
    void readsVersion1(@TempDir Path data) throws IOException {
        Files.copy(
                Path.of("src/test/upgrade/bridge-inherited-1.properties"),
                Files.createDirectory(data.resolve("bridge.inherited")).resolve("up.properties"));
        ActiveConfiguration renamed = new Renamed(
                ConfigurationSources.hocon("").load(), new NameChange("plant-7", NameChange.Answer.PENDING, false));

        InheritedBacklog backlog = new InheritedBacklog("up", new DiskCatalog(data), renamed, true);

        assertThat(backlog.queue()).isEqualTo("up-disabled-20270109-100000");
    }
}
