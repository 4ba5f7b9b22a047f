package dev.mqttdq.ingress.session.stored;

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
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SessionOwnersTest {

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

    @ParameterizedTest
    @CsvSource({"PENDING, own", "COPIED, own", "RENAMED, former own"})
    void formatOneKeepsUnusedSessionsOfAnotherSiteFromBeingEnded(
            NameChange.Answer answer, String ended, @TempDir Path data) throws IOException {
        Files.writeString(data.resolve("s"), "#version=3\nown=h:1\\na\nformer=h:1\\nb\noriginal=h:1\\nc\n");
        Files.writeString(data.resolve("s.owners"), "#version=1\n=plant-8\nformer=plant-7\noriginal=\n");
        SessionStore store = new SessionStore(new DiskCatalog(data), "s");

        store.followNodeName(new Renamed(
                ConfigurationSources.hocon("")
                        .property("mqtt-dq.node-name", "plant-8")
                        .load(),
                new NameChange("plant-7", answer, false)));

        assertThat(store.others(List.of(), "h:1")).containsExactly(ended.split(" "));
    }
}
