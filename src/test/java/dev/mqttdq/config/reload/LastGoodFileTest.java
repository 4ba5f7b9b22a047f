package dev.mqttdq.config.reload;

import static dev.mqttdq.config.ConfigFormat.HOCON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Reload;
import dev.mqttdq.config.edit.ConfigurationWriter;
import dev.mqttdq.config.source.ConfigFile;
import dev.mqttdq.config.source.LastGoodFile;
import dev.mqttdq.file.AtomicFile;
import dev.mqttdq.testkit.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LastGoodFileTest {

    private static final String GOOD = """
            remotes.r { server = localhost, username = u, password = "${EMQXDQ_PASSWORD}" }
            bridges.b { remote = r, filter_topic = "a/#", remote_topic = "${node}/${topic}" }
            """;

    private final ConfigurationSources sources = ConfigurationSources.hocon("").variable("EMQXDQ_PASSWORD", "hunter2");

    @TempDir
    private Path directory;

    private ConfigurationService start(String text) {
        sources.property(
                        "mqtt-dq.config-file",
                        WholeFile.write(directory.resolve("c.conf"), text).toString())
                .property("mqtt-dq.data-dir", directory.resolve("data").toString());
        ConfigurationService service = new ConfigurationService(
                sources.serviceLoader(), Executors.newSingleThreadScheduledExecutor(), Clock.systemUTC());
        service.startSaving();
        return service;
    }

    private Path copy() {
        return directory.resolve("data/last-good-file.json");
    }

    /** An earlier release has accepted the file, and has stored it as the last good one. */
    @ParameterizedTest
    @ValueSource(strings = {"defaults = v1", "bridges.b.queue.max_age = 604800000", "bridges.b.batch.topic = batches"})
    void aMistakeThatHasRunBeforeStopsNoSite(String mistake) {
        String text = GOOD + mistake;
        assertThatThrownBy(() -> start(text)).isInstanceOf(InvalidConfigurationException.class);
        LastGoodFile stored = new LastGoodFile(new ConfigFile(directory.resolve("c.conf")), directory.resolve("data"));
        stored.accepted(text);
        stored.save();

        try (ConfigurationService service = start(text)) {
            assertThat(service.current().bridges()).containsOnlyKeys("b");
            assertThat(service.state().isRejected()).isTrue();
            assertThat(service.current().notices())
                    .anyMatch(notice -> notice.text().matches(".*(must|is required).*"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "# comment", "bridges {", "\0\0\0", GOOD + "bridges.b.pool_sise = 1"})
    void startsFromTheCopyAndRemovesNothingUntilTheFileIsFixed(String broken) {
        start(GOOD).close();
        start(broken).close();

        try (ConfigurationService service = start(broken)) {
            assertThat(service.current().bridges().get("b").remote().password().value())
                    .isEqualTo("hunter2");
            assertThat(service.state().isRejected()).isTrue();
            assertThat(service.reload().join().outcome()).isEqualTo(Reload.Outcome.REJECTED);
            assertThat(service.properties().isComplete()).isFalse();

            WholeFile.write(directory.resolve("c.conf"), GOOD + "# fixed");
            service.reload().join();
            assertThat(service.properties().isComplete()).isTrue();
            assertThat(copy()).content().contains("# fixed");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "listener.ssl.bundle = typo",
                "remotes.r.ssl { enable = true, bundle = typo }",
                "bridges.b.queue.base_dir = \"../c.conf/queues\""
            })
    void aFileThatCannotWorkIsRejectedAlsoAfterARestart(String edit) {
        try (ConfigurationService service = start(GOOD)) {
            WholeFile.write(directory.resolve("c.conf"), GOOD + edit);
            assertThat(service.reload().join().outcome()).isEqualTo(Reload.Outcome.REJECTED);
        }
        try (ConfigurationService service = start(GOOD + edit)) {
            assertThat(service.state().isRejected()).isTrue();
            assertThat(copy()).content().doesNotContain("typo", "base_dir");
        }
    }

    @Test
    void aMistakenExclusionInAVariableIsNotTolerated() {
        String text = GOOD + "bridges.b.exclude_topic = \"${EMQXDQ_PRIVATE}\"";
        sources.variable("EMQXDQ_PRIVATE", "a/camera/#");
        start(text).close();

        sources.variable("EMQXDQ_PRIVATE", "camera/#");

        assertThatThrownBy(() -> start(text)).hasMessageContaining("exclude_topic: excludes nothing");
    }

    @Test
    void theRemedyCanBeSavedOverARefusedFileThatEqualsItsCopy() {
        String text = GOOD.replace("localhost", "cloud.example");
        LastGoodFile stored = new LastGoodFile(new ConfigFile(directory.resolve("c.conf")), directory.resolve("data"));
        stored.accepted(text);
        stored.save();

        try (ConfigurationService service = start(text)) {
            assertThat(service.state().isRejected()).isTrue();
            ConfigurationWriter writer = new ConfigurationWriter(sources.serviceLoader(), service);

            writer.write(
                    "remotes.r.ssl.enable = false", HOCON, Optional.of(writer.tag()), ConfigurationWriter.Mode.PATCH);

            assertThat(service.state().isRejected()).isFalse();
        }
    }

    @Test
    void aMistypedRenameGetsAWarningInThePreview() {
        try (ConfigurationService service = start(GOOD.replace("bridges.b", "bridges.readings"))) {
            ConfigurationWriter writer = new ConfigurationWriter(sources.serviceLoader(), service);
            Function<String, List<Notice>> renaming = former -> writer.preview(
                            GOOD + "bridges.b.renamed_from = " + former,
                            HOCON,
                            Optional.empty(),
                            ConfigurationWriter.Mode.REPLACE)
                    .notices();

            assertThat(renaming.apply("readings")).isEmpty();
            assertThat(renaming.apply("raedings"))
                    .extracting(Notice::text)
                    .singleElement()
                    .asString()
                    .contains("bridges.b.renamed_from names 'raedings'", "removes 'readings'");
        }
    }

    @Test
    void aRejectionNamesTheWaitingEditsAndTheDateOfTheCopy() throws IOException {
        start(GOOD + "listener.users { a = \"{noop}1\", b = \"{noop}2\" }").close();
        Instant saved = Instant.parse("2026-01-15T09:00:00Z");
        Files.setLastModifiedTime(copy(), FileTime.from(saved));
        String edited = GOOD + "listener.users.b = \"{noop}3\"\nbridges.b { pool_size = 2, typo = 1 }";

        try (ConfigurationService service = start(edited)) {
            Reload first = service.state().lastReload();
            assertThat(first.copySavedAt()).isEqualTo(saved);
            assertThat(first.waitingEdits())
                    .containsExactly(
                            "bridges.b.pool_size (added)", "listener.users.a (removed)", "listener.users.b (changed)");

            WholeFile.write(directory.resolve("c.conf"), "bridges {");
            Reload unparsed = service.reload().join();
            assertThat(unparsed.copySavedAt()).isEqualTo(saved);
            assertThat(unparsed.waitingEdits()).isEmpty();

            WholeFile.write(directory.resolve("c.conf"), GOOD);
            service.reload().join();
            WholeFile.write(directory.resolve("c.conf"), edited);
            assertThat(service.reload().join().copySavedAt()).isNull();
        }
    }

    @Test
    void aFileThatOnlyLacksAResourceIsAppliedOnceThatIsAvailable() throws IOException {
        start(GOOD).close();
        Path obstacle = Files.createFile(directory.resolve("volume"));

        try (ConfigurationService service = start(GOOD + "bridges.b.queue.base_dir = \"../volume/queues\"")) {
            ConfigurationState rejected = service.state();
            assertThat(rejected.isRejected()).isTrue();
            pollUntilRetry(service);
            assertThat(service.state()).isSameAs(rejected);

            Files.delete(obstacle);
            pollUntilRetry(service);
            assertThat(service.state().lastReload().outcome()).isEqualTo(Reload.Outcome.APPLIED);
            assertThat(service.properties().isComplete()).isTrue();
        }
    }

    private static void pollUntilRetry(ConfigurationService service) {
        for (int i = 0; i < 10; i++) {
            service.pollFile();
        }
    }

    @Test
    void aSiteWhoseCopyHasTheSameProblemStartsAndAcceptsOtherChanges() {
        String broken = GOOD + "listener.ssl.bundle = typo\n";
        start(broken).close();

        try (ConfigurationService service = start(broken + "bridges.b.pool_size = 2")) {
            assertThat(service.state().isRejected()).isFalse();
            WholeFile.write(directory.resolve("c.conf"), broken);
            assertThat(service.reload().join().outcome()).isEqualTo(Reload.Outcome.APPLIED);
        }
    }

    @Test
    void theCopyIsPrivateAndUnresolved() throws IOException {
        start(GOOD).close();

        assertThat(copy()).content().contains("${EMQXDQ_PASSWORD}", "${node}").doesNotContain("hunter2");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(copy())))
                .isEqualTo("rw-------");
    }

    @Test
    void aFirstStartFailsAndSoDoesAnyStartOnRequest() {
        assertThatThrownBy(() -> start("typo = 1")).isInstanceOf(InvalidConfigurationException.class);
        start(GOOD).close();
        sources.variable("MQTT_DQ_REQUIRE_VALID_CONFIG", "true");

        assertThatThrownBy(() -> start("typo = 1")).hasMessageContaining("typo");
        assertThatThrownBy(() -> start("")).hasMessageContaining("the file is empty");
    }

    @Test
    void readsFormatOneForTheSamePathOnly() throws IOException {
        String stored = "{\"version\":1,\"path\":\"%s\",\"text\":\"remotes.r.server = h\"}";
        Files.createDirectory(directory.resolve("data"));
        Files.writeString(copy(), stored.formatted("/other.conf"));
        assertThatThrownBy(() -> start("typo = 1")).hasMessageContaining("typo");

        Files.writeString(copy(), stored.formatted(directory.resolve("c.conf")));
        try (ConfigurationService service = start("typo = 1")) {
            assertThat(service.current().remotes()).containsOnlyKeys("r");
        }
    }

    @Test
    void aCopyThatCannotBeUpdatedIsDeleted() throws IOException {
        start(GOOD).close();
        Files.createDirectories(Path.of(copy() + AtomicFile.TEMPORARY, "in the way"));

        start(GOOD + "bridges.b.queue.max_total_bytes = 9GB").close();

        assertThat(copy()).doesNotExist();
    }

    @Test
    void withKafkaTheCopyNeedsAnExistingDataDirectory() throws IOException {
        // The default prefix would need a site ID.
        String good = GOOD.replace("${node}", "site") + "\nbridges.b.clientid_prefix = site-";
        sources.property("mqtt-dq.engine.type", "kafka")
                .property("mqtt-dq.engine.kafka.bootstrap_servers", "localhost:9092")
                .property("mqtt-dq.cluster.secret", "0123456789abcdef0123456789abcdef");
        start(good).close();
        assertThat(directory.resolve("data")).doesNotExist();

        Files.createDirectory(directory.resolve("data"));
        start(good).close();
        try (ConfigurationService service = start("typo = 1")) {
            assertThat(service.current().bridges()).containsOnlyKeys("b");
        }
    }

    @Test
    void warnsOfAnEmptyFirstFileAndOfACommonName() {
        sources.property("mqtt-dq.node-name", "mqtt-dq-0");
        try (ConfigurationService service = start("")) {
            assertThat(service.warnings()).singleElement().asString().contains("is empty");
        }
        try (ConfigurationService service = start(GOOD)) {
            assertThat(service.warnings()).singleElement().asString().contains("unlikely to be unique");
        }
    }
}
