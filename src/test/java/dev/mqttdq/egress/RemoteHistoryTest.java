package dev.mqttdq.egress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.flow.PaceFactor;
import dev.mqttdq.egress.retry.SubscribedTopics;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RemoteHistoryTest {

    private final BridgeSettings bridge = ConfigurationSources.valid("", "").bridge();
    private DiskCatalog catalog;
    private Path document;

    @BeforeEach
    void createCatalog(@TempDir Path directory) throws IOException {
        catalog = new DiskCatalog(directory);
        document =
                Files.createDirectory(directory.resolve("bridge.subscribers")).resolve("b.properties");
    }

    @Test
    void readsVersion1() throws IOException {
        Files.copy(Path.of("src/test/upgrade/bridge-subscribers-1.properties"), document);

        SubscribedTopics topics = open().at(bridge.remote()).topics();

        assertThat(Stream.of("devices/1/temp", "devices/2/temp", "devices/3/temp", "geräte/3")
                        .filter(topics::contains))
                .containsExactly("devices/1/temp", "devices/2/temp", "geräte/3");
    }

    @Test
    void readsVersion2() throws IOException {
        Files.copy(Path.of("src/test/upgrade/bridge-subscribers-2.properties"), document);

        RemoteHistory.Server known = open().at(bridge.remote());

        assertThat(known.topics().contains("geräte/3")).isTrue();
        assertThat(known.topics().newTopicsNeeded()).isEqualTo(97);
        assertThat(known.paceFactor().state()).isEqualTo(new PaceFactor.State(8, Duration.ofSeconds(9)));
    }

    @Test
    void replacesACorruptDocument() throws IOException {
        Files.writeString(document, "#version=1\nserver=" + bridge.remote().server() + "\ntopics=?");
        RemoteHistory stored = open();

        stored.at(bridge.remote()).topics().add("devices/1/temp");
        stored.save();

        assertThat(open().at(bridge.remote()).topics().contains("devices/1/temp"))
                .isTrue();
    }

    private RemoteHistory open() {
        return new RemoteHistory(bridge, catalog, Runnable::run, System::nanoTime);
    }
}
