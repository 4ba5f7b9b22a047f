package dev.mqttdq.bridge.retained;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts from a document of version 1, in which the bridge "up" has last published at the standby. */
class DestinationServerTest {

    private final BrokerSettings cloud = ConfigurationSources.hocon(
                    "remotes.cloud { server = \"primary:1883\", fallback_servers = [\"standby:1883\"] }")
            .load()
            .broker("cloud");
    private final ServerAddress primary = cloud.servers().get(0);
    private final ServerAddress standby = cloud.servers().get(1);
    private Catalog catalog;

    @BeforeEach
    void restore(@TempDir Path data) throws IOException {
        Files.copy(
                Path.of("src/test/upgrade/destination-servers-1.properties"),
                data.resolve("destination-servers.properties"));
        catalog = new DiskCatalog(data);
    }

    @Test
    void stayingAtTheStoredServerIsNoSwitch() {
        assertThat(new DestinationServer("up", catalog).hasSwitchedTo(standby, cloud))
                .isFalse();
        assertThat(new DestinationServer("other", catalog).hasSwitchedTo(primary, cloud))
                .isFalse();
    }

    @Test
    void aReturnIsNoticedAtEachStartUntilTheRetainedValuesAreRestored() {
        assertThat(new DestinationServer("up", catalog).hasSwitchedTo(primary, cloud))
                .isTrue();
        DestinationServer restarted = new DestinationServer("up", catalog);
        assertThat(restarted.hasSwitchedTo(primary, cloud)).isTrue();

        restarted.restored(cloud);

        assertThat(new DestinationServer("up", catalog).hasSwitchedTo(primary, cloud))
                .isFalse();
    }
}
