package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoredVersionsTest {
    @Test
    void readsAndExtendsFormatVersion1(@TempDir Path data) throws IOException {
        Files.writeString(data.resolve("server-versions.properties"), """
                #version=1
                old\\:1883=V4
                damaged\\:1883=V
                """);
        new StoredVersions(new DiskCatalog(data), Runnable::run)
                .save(new ServerAddress("new", 1883), ProtocolVersion.V5);

        StoredVersions versions = new StoredVersions(new DiskCatalog(data), Runnable::run);
        Map<String, ProtocolVersion> found = new HashMap<>();
        for (String host : List.of("old", "new", "damaged", "unknown")) {
            versions.load(new ServerAddress(host, 1883), version -> found.put(host, version));
        }

        assertThat(found).isEqualTo(Map.of("old", ProtocolVersion.V4, "new", ProtocolVersion.V5));
    }
}
