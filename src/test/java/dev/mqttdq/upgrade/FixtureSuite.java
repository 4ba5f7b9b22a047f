package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.lifecycle.History;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedProperties;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.util.FileSystemUtils;

/**
 * Opens the data that a release wrote, under another path, as a restored backup would be. The cases mostly wait, and
 * each has its own brokers, so they run concurrently.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.CONCURRENT)
abstract class FixtureSuite {

    /** Whether this class opens the archive with this name. */
    abstract boolean opens(String fixture);

    List<String> fixtures() throws IOException {
        return archives(ReleaseRecorder.DIRECTORY);
    }

    List<String> sessionsAndCopies() throws IOException {
        return archives(ReleaseRecorder.SESSIONS_AND_COPIES);
    }

    List<String> batchesAndReplay() throws IOException {
        return archives(ReleaseRecorder.BATCHES_AND_REPLAY);
    }

    List<String> siteAndFleet() throws IOException {
        return archives(ReleaseRecorder.SITE_AND_FLEET);
    }

    List<String> gapAndLimit() throws IOException {
        return archives(ReleaseRecorder.GAP_AND_LIMIT);
    }

    List<String> unnamedContainer() throws IOException {
        return archives(ReleaseRecorder.UNNAMED_CONTAINER);
    }

    List<String> sharedJournal() throws IOException {
        return archives(ReleaseRecorder.SHARED_JOURNAL);
    }

    List<String> listenerSessions() throws IOException {
        return archives(ReleaseRecorder.LISTENER_SESSIONS);
    }

    List<String> compressedBacklog() throws IOException {
        return archives(ReleaseRecorder.COMPRESSED_BACKLOG);
    }

    private List<String> archives(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".zip") && opens(name))
                    .sorted()
                    .toList();
        }
    }

    @ParameterizedTest
    @MethodSource("fixtures")
    @Tag("slow")
    void everyStoredMessageArrivesOnceAndSessionsKeepTheirClientIds(String fixture, @TempDir Path directory)
            throws IOException {
        Path data = restore(ReleaseRecorder.DIRECTORY.resolve(fixture), directory);
        try (TestBroker local = TestBroker.started();
                TestBroker remote = TestBroker.started();
                StoredState state = new StoredState(fixture.split("-")[0], fixture, data, local, remote)) {
            Map<String, Set<String>> clientIds = new HashMap<>();
            for (String sessions : List.of("local-sessions.properties", "queue-sessions.properties")) {
                moveSessions(data.resolve(sessions), local);
                clientIds.put(sessions, clientIds(data, sessions));
            }
            assertHistoryOpens(data);

            state.service.inside();
            state.startAndVerify(0);

            clientIds.forEach((sessions, before) ->
                    assertThat(clientIds(data, sessions)).isNotEmpty().isEqualTo(before));
        }
        assertThat(data.resolve("mqttdq.mark")).content().startsWith("mqtt-dq 5 ");
        try (Stream<Path> files = Files.walk(data)) {
            assertThat(files.map(Path::toString))
                    .noneMatch(file -> file.contains(".corrupt") || file.endsWith(".damaged"));
        }
    }

    @ParameterizedTest
    @MethodSource("sessionsAndCopies")
    @Tag("slow")
    void ungrantedFiltersAreSubscribedAndRestoredCopiesYieldToNewerValues(String fixture, @TempDir Path directory)
            throws IOException {
        Path data = restore(ReleaseRecorder.SESSIONS_AND_COPIES.resolve(fixture), directory);
        Path shared = data.resolve("local-sessions.properties.shared");
        assertThat(shared).content().contains("? first/", "? second/");
        assertThat(data.resolve("local-sessions.properties.protocols"))
                .content()
                .contains("=V4");
        try (TestBroker local = TestBroker.started();
                TestBroker remote = TestBroker.started();
                SessionsAndCopies state = new SessionsAndCopies(local, remote, true);
                Subscriber cloud = Subscriber.to(remote, "state/#")) {
            for (Path file : List.of(shared, data.resolve("local-sessions.properties"))) {
                Files.writeString(file, state.withCurrentPorts(Files.readString(file)));
            }
            Set<String> keys = clientIds(data, "local-sessions.properties.shared");
            state.createEmptySessions();

            try (ServiceProcess service = ServiceProcess.builder("sessions-" + fixture, data)
                    .property("mqtt-dq.node-name", "gateway")
                    .property("mqtt-dq.local.server", local.address())
                    .config(state.config())
                    .inside()
                    .start()
                    .awaitReady()) {
                state.verifySessions(service);
                state.verifyCopies(service, cloud.log());

                assertThat(clientIds(data, "local-sessions.properties.shared")).isEqualTo(keys);
                assertThat(shared).content().doesNotContain("? ");
            }
        }
    }

    @ParameterizedTest
    @MethodSource("batchesAndReplay")
    @Tag("slow")
    @RequiresPrograms("mosquitto")
    void batchedLinksContinueAndDeliveredMessagesCanBeReplayed(String fixture, @TempDir Path directory)
            throws IOException {
        Path data = restore(ReleaseRecorder.BATCHES_AND_REPLAY.resolve(fixture), directory);
        try (Mosquitto local = Mosquitto.started();
                Mosquitto far = Mosquitto.started();
                Subscriber destination = Subscriber.to(local, "hq/#");
                ServiceProcess service = BatchesAndReplay.service("batches-" + fixture, data, local, far)
                        .inside()
                        .start()
                        .awaitReady()) {
            BatchesAndReplay.verify(service, destination);
        }
    }

    @ParameterizedTest
    @MethodSource("siteAndFleet")
    @Tag("slow")
    @RequiresPrograms("mosquitto")
    void theSiteIdAndTheFleetTableSurvive(String fixture, @TempDir Path directory) throws IOException {
        Path data = restore(ReleaseRecorder.SITE_AND_FLEET.resolve(fixture), directory);
        String siteId = Files.readAllLines(data.resolve("site-id")).get(1);
        try (Mosquitto local = Mosquitto.started();
                Mosquitto cloud = Mosquitto.started()) {
            moveSessions(data.resolve("local-sessions.properties"), local);
            // The bridge would otherwise report its session as lost, and be "ok" only until it has noticed.
            clientIds(data, "local-sessions.properties").forEach(id -> SiteAndFleet.createSession(local, id));
            try (ServiceProcess service = SiteAndFleet.service("fleet-" + fixture, data, local, cloud)
                    .inside()
                    .start()
                    .awaitReady()) {
                SiteAndFleet.verify(service, cloud, siteId);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("gapAndLimit")
    @Tag("slow")
    @RequiresPrograms("mosquitto")
    void theGapInKeptMessagesAndTheConnectionLimitSurvive(String fixture, @TempDir Path directory) throws IOException {
        Path data = restore(ReleaseRecorder.GAP_AND_LIMIT.resolve(fixture), directory);
        try (GapAndLimit state = new GapAndLimit("gap-" + fixture, data)) {
            state.startAndVerify();
        }
    }

    @ParameterizedTest
    @MethodSource("unnamedContainer")
    @Tag("slow")
    @RequiresPrograms("mosquitto")
    void anUnnamedContainerKeepsItsNameItsQueuesAndItsLastGoodFile(String fixture, @TempDir Path directory)
            throws IOException, InterruptedException {
        Path data = restore(ReleaseRecorder.UNNAMED_CONTAINER.resolve(fixture), directory);
        try (UnnamedContainer state = new UnnamedContainer("container-" + fixture, data)) {
            state.startAndVerify();
        }
    }

    @ParameterizedTest
    @MethodSource("sharedJournal")
    @Tag("slow")
    void theSharedJournalOfAKilledReleaseDeliversItsBacklogOnce(String fixture, @TempDir Path directory)
            throws IOException {
        verifySharedJournal(fixture, directory, SharedJournal.PARTITIONS);
    }

    @ParameterizedTest
    @MethodSource("sharedJournal")
    @Tag("slow")
    void theSharedJournalSurvivesAResizeDuringTheUpgrade(String fixture, @TempDir Path directory) throws IOException {
        verifySharedJournal(fixture, directory, 2);
    }

    @ParameterizedTest
    @MethodSource("listenerSessions")
    @Tag("slow")
    void clientsOfTheListenerKeepTheirSubscriptions(String fixture, @TempDir Path directory) throws IOException {
        Path data = restore(ReleaseRecorder.LISTENER_SESSIONS.resolve(fixture), directory);
        try (ListenerSessions state = new ListenerSessions("listener-" + fixture, data)) {
            state.startAndVerify();
        }
    }

    @ParameterizedTest
    @MethodSource("compressedBacklog")
    @Tag("slow")
    void aCompressedBacklogArrivesOnceAndInOrder(String fixture, @TempDir Path directory) throws IOException {
        Path data = restore(ReleaseRecorder.COMPRESSED_BACKLOG.resolve(fixture), directory);
        try (CompressedBacklog state = new CompressedBacklog("compressed-" + fixture, data)) {
            state.startAndVerify();
        }
    }

    private static void verifySharedJournal(String fixture, Path directory, int partitions) throws IOException {
        Path data = restore(ReleaseRecorder.SHARED_JOURNAL.resolve(fixture), directory);
        assertThat(data.resolve(SharedJournal.FILE)).isNotEmptyFile();
        try (SharedJournal state = new SharedJournal("journal-" + fixture, data, partitions)) {
            state.startAndVerify();
        }
    }

    /** Sessions are stored with their broker's address, and the test broker has a new port. */
    private static void moveSessions(Path file, TestBroker broker) throws IOException {
        Files.writeString(file, Files.readString(file).replaceAll("(127.0.0.1\\\\:)\\d+", "$1" + broker.port()));
    }

    private static Path restore(Path archive, Path directory) throws IOException {
        Path data = directory.resolve("restored");
        try (FileSystem zip = FileSystems.newFileSystem(archive)) {
            FileSystemUtils.copyRecursively(zip.getPath("/"), data);
        }
        return data;
    }

    /** Without the bridge that the test renames. */
    private static Set<String> clientIds(Path data, String sessions) {
        return VersionedProperties.read(new DiskCatalog(data), sessions, Integer.MAX_VALUE)
                .properties()
                .stringPropertyNames()
                .stream()
                .filter(id -> !id.matches("(mqtt-dq|dq-[0-9a-f]{8})-(old|renamed)"))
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
