package dev.mqttdq.config.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.source.SecretFiles;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.testkit.WholeFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files in {@code MQTT_DQ_SECRETS_DIR} change while the service runs. */
class LateSecretFileTest {

    @TempDir
    Path secrets;

    private ConfigurationService service;
    private Path file;

    @BeforeEach
    void start(@TempDir Path directory) {
        file = WholeFile.write(directory.resolve("c.conf"), "remotes.r.server = \"${EMQXDQ_SERVER}\"");
        ConfigurationLoader loader = new ConfigurationLoader(
                ConfigurationSources.hocon("")
                        .property("mqtt-dq.config-file", file.toString())
                        .property("MQTT_DQ_SECRETS_DIR", secrets.toString())
                        .environment(),
                this::variable);
        service =
                new ConfigurationService(loader, Executors.newSingleThreadScheduledExecutor(), InstantSource.system());
    }

    @AfterEach
    void stop() {
        service.close();
    }

    @Test
    void aNewAndAChangedFileAreApplied() {
        assertThat(service.unsetVariables()).containsExactly("EMQXDQ_SERVER");

        write("first:1883");
        assertThat(serverAfterPolls(2)).isEqualTo("first:1883");
        assertThat(service.unsetVariables()).isEmpty();

        write("second:1883");
        assertThat(serverAfterPolls(1)).as("it may be partly written").isEqualTo("first:1883");
        assertThat(serverAfterPolls(1)).isEqualTo("second:1883");
    }

    @Test
    void aRemovedFileKeepsItsValue() throws IOException {
        write("first:1883");
        serverAfterPolls(2);

        Files.delete(secrets.resolve("EMQXDQ_SERVER"));

        assertThat(serverAfterPolls(3)).isEqualTo("first:1883");
        assertThat(service.warnings()).singleElement().asString().contains("EMQXDQ_SERVER was removed");

        WholeFile.write(secrets.resolve("EMQXDQ_OTHER"), "causes a reload");
        assertThat(serverAfterPolls(3)).isEqualTo("first:1883");

        write("second:1883");
        assertThat(serverAfterPolls(2)).isEqualTo("second:1883");
        assertThat(service.warnings()).isEmpty();
    }

    @Test
    void aRemovedFileGrantsNoAccess() throws IOException {
        WholeFile.write(secrets.resolve("EMQXDQ_HASH"), "{noop}secret");
        WholeFile.write(secrets.resolve("EMQXDQ_NAME"), "pump");
        WholeFile.write(file, """
                remotes.r { server = "cloud:1883", username = "${EMQXDQ_NAME}" }
                listener.users.pump = "${EMQXDQ_HASH}"
                listener.rules = [
                  { allow = false, username = "${EMQXDQ_NAME}", topics = ["$queue/admin"] }
                  { allow = true, username = "${EMQXDQ_NAME}", topics = ["$queue/#"] }
                ]
                """);
        serverAfterPolls(2);
        assertThat(service.current().queues().listener().users()).containsValue(new Secret("{noop}secret"));

        Files.delete(secrets.resolve("EMQXDQ_HASH"));
        Files.delete(secrets.resolve("EMQXDQ_NAME"));
        serverAfterPolls(2);

        Listener listener = service.current().queues().listener();
        assertThat(listener.users()).containsValue(new Secret("${EMQXDQ_HASH}"));
        assertThat(listener.rules()).extracting(Rule::username).containsExactly("pump", Rule.NOBODY);
        assertThat(service.current().remotes().get("r").username()).isEqualTo("pump");
        assertThat(service.unsetVariables()).containsExactly("EMQXDQ_HASH");
        assertThat(service.warnings()).singleElement().asString().contains("EMQXDQ_NAME was removed");
    }

    @Test
    @Tag("slow")
    void filesArePolledWithoutAConfigurationFile() {
        service.close();
        ConfigurationLoader loader = new ConfigurationLoader(
                ConfigurationSources.hocon("")
                        .property("mqtt-dq.remotes.r.server", "${EMQXDQ_SERVER}")
                        .property("MQTT_DQ_SECRETS_DIR", secrets.toString())
                        .environment(),
                this::variable);
        assertThat(loader.configFile()).isEmpty();
        service =
                new ConfigurationService(loader, Executors.newSingleThreadScheduledExecutor(), InstantSource.system());
        service.startPolling();

        write("first:1883");

        await().until(() -> serverAfterPolls(0).equals("first:1883"));
    }

    private void write(String server) {
        WholeFile.write(secrets.resolve("EMQXDQ_SERVER"), server);
    }

    private String serverAfterPolls(int polls) {
        for (int i = 0; i < polls; i++) {
            service.pollFile();
        }
        return service.current().remotes().get("r").server();
    }

    private @Nullable String variable(String name) {
        try {
            return Files.exists(secrets.resolve(name)) ? SecretFiles.text(secrets.resolve(name)) : null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
