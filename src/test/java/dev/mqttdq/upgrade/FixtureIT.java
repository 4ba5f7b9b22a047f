package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.lifecycle.History;
import dev.mqttdq.store.Catalog;
import dev.mqttdq.store.VersionedProperties;
import dev.mqttdq.store.disk.DiskCatalog;
import dev.mqttdq.testkit.TestBroker;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.util.FileSystemUtils;

/** Opens the data that each release wrote, under another path, as a restored backup would be. */
class FixtureIT {

    static List<String> fixtures() throws IOException {
        try (Stream<Path> files = Files.list(ReleaseRecorder.DIRECTORY)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".zip"))
                    .sorted()
                    .toList();
        }
    }

    @ParameterizedTest
    @MethodSource("fixtures")
    void everyStoredMessageArrivesOnceAndSessionsKeepTheirClientIds(String fixture, @TempDir Path directory)
            throws IOException {
        Path data = directory.resolve("restored");
        try (FileSystem zip = FileSystems.newFileSystem(ReleaseRecorder.DIRECTORY.resolve(fixture))) {
            FileSystemUtils.copyRecursively(zip.getPath("/"), data);
        }
        try (TestBroker local = TestBroker.started();
                TestBroker remote = TestBroker.started();
                StoredState state = new StoredState(fixture.split("-")[0], fixture, data, local, remote)) {
            Map<String, Set<String>> clientIds = new HashMap<>();
            for (String sessions : List.of("local-sessions.properties", "queue-sessions.properties")) {
                // Sessions are stored with their broker's address, and the test broker has a new port.
                Path file = data.resolve(sessions);
                Files.writeString(file, Files.readString(file).replaceAll("(127.0.0.1\\\\:)\\d+", "$1" + local.port()));
                clientIds.put(sessions, clientIds(data, sessions));
            }
            assertHistoryOpens(data);

            state.service.inside();
            state.startAndVerify(0);

            clientIds.forEach((sessions, before) ->
                    assertThat(clientIds(data, sessions)).isNotEmpty().isEqualTo(before));
        }
        try (Stream<Path> files = Files.walk(data)) {
            assertThat(files.map(Path::toString))
                    .noneMatch(file -> file.contains(".corrupt") || file.endsWith(".damaged"));
        }
    }

    /** Without the bridge that the test renames. */
    private static Set<String> clientIds(Path data, String sessions) {
        return VersionedProperties.read(new DiskCatalog(data), sessions, Integer.MAX_VALUE)
                .properties()
                .stringPropertyNames()
                .stream()
                .filter(id -> !id.matches("mqtt-dq-(old|renamed)"))
                .collect(Collectors.toSet());
    }

    private static void assertHistoryOpens(Path data) {
        Catalog catalog = new DiskCatalog(data);
        for (String day : catalog.list("history")) {
            Instant evening = Instant.parse(day.replaceAll("history/|\\.csv", "") + "T23:59:00Z");
            assertThat(new History(List::of, catalog, "history", () -> evening)
                            .of("up")
                            .waiting())
                    .isNotEmpty();
        }
    }
}
