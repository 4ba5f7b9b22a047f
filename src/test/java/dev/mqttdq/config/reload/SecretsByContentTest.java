package dev.mqttdq.config.reload;

import static dev.mqttdq.config.ConfigFormat.HOCON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.SettingType;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.edit.ConfigurationWriter;
import dev.mqttdq.config.edit.ConfigurationWriter.Mode;
import dev.mqttdq.config.source.ConfigFileFormats;
import dev.mqttdq.config.validation.CredentialFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Secrets in settings that are not declared as secret. */
@Tag("slow")
@Tag("ci")
class SecretsByContentTest {

    private static final String MARK = "MARK3D0";
    private static final String KEY = "-----BEGIN PRIVATE KEY-----\\n" + MARK + "\\n-----END PRIVATE KEY-----";
    private static final List<String> SECRETS = List.of(
            KEY, "MIIE" + MARK + "A".repeat(64), "eyJhbGciOiJub25lIn0." + MARK + "payload.x", "/mqtt?token=" + MARK);

    private static final String BASE = """
            remotes.r { server = h, ssl.enable = true }
            bridges.b { remote = r, filter_topic = "a/#", remote_topic = "up/${topic}" }
            """;

    /** The keys of all settings that hold free text or, with {@code Path}, a file name. */
    private static Stream<String> keys(Settings<?> settings, String prefix, Class<?> type) {
        return settings.byKey().values().stream().flatMap(setting -> {
            String key = prefix + setting.key();
            if (setting.form() == Setting.Form.ITEMS && key.matches("remotes|bridges")) {
                return keys(setting.below(), key + "." + key.charAt(0) + ".", type);
            }
            return setting.component().getType() == type && setting.type().kind() == SettingType.Kind.TEXT
                    ? Stream.of(key)
                    : Stream.empty();
        });
    }

    /** Everything that is shown of a configuration, or of its errors. */
    private static String shown(String setting) {
        try {
            Configuration configuration =
                    ConfigurationSources.hocon(BASE + setting).load();
            return EffectiveConfiguration.all(configuration, configuration.variables())
                            .toString()
                    + configuration.notices()
                    + CredentialFiles.check(configuration, any -> true);
        } catch (InvalidConfigurationException e) {
            return e.getMessage() + e.problems();
        }
    }

    @Test
    void noTextSettingShowsAKeyOrAToken() {
        assertThat(keys(Settings.OF_FILE, "", String.class))
                .contains("remotes.r.username", "local.path", "bridges.b.clientid_prefix")
                .allSatisfy(key -> assertThat(SECRETS)
                        .allSatisfy(secret ->
                                assertThat(shown(key + " = \"" + secret + "\"")).doesNotContain(MARK)));
    }

    @Test
    void noFileSettingShowsAPastedKey() {
        assertThat(keys(Settings.OF_FILE, "", Path.class))
                .contains("remotes.r.ssl.keyfile", "local.password_file")
                .allSatisfy(key -> assertThat(shown(key + " = \"" + KEY + "\"")).doesNotContain(MARK));
        assertThat(shown("remotes.r.ssl { certfile = c, keyfile = \"" + KEY + "\" }"))
                .contains("remotes.r.ssl.keyfile: must be the name of a file, not its content");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "wss://h/mqtt?t=%s",
                "wss://h/%s/mqtt",
                "wss://h?t=%s",
                "wss://u:p@h/%s",
                "https://h/%s",
                "wss://h/a b?t=%s"
            })
    void aUrlShowsNoTokenEvenIfItIsInvalid(String url) {
        assertThat(shown("remotes.r.server = \"" + url.formatted(MARK) + "\"")).doesNotContain(MARK);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "path = \"/v1/ws\"",
                "path = \"/$iothub/websocket\"",
                "username = \"hub/device/?api-version=2021-04-12\""
            })
    void ordinaryValuesStayVisible(String setting) {
        assertThat(shown("remotes.r { transport = ws, " + setting + " }")).contains(setting.split("\"")[1]);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "server = \"wss://far/mqtt?token=" + MARK + "\"",
                "server = far, transport = ws, path = \"/" + MARK + "\"",
                "server = far, username = \"u?x-amz-customauthorizer-signature=" + MARK + "\""
            })
    void aMaskedValueIsKeptButNeverSentToAnotherServer(String remote, @TempDir Path directory) throws IOException {
        Path file =
                Files.writeString(directory.resolve("c.conf"), BASE.replace("server = h, ssl.enable = true", remote));
        ConfigurationLoader loader = ConfigurationSources.hocon("")
                .property("mqtt-dq.config-file", file.toString())
                .loader();
        try (ConfigurationService service = new ConfigurationService(
                loader, Executors.newSingleThreadScheduledExecutor(), InstantSource.system())) {
            ConfigurationWriter writer = new ConfigurationWriter(loader, service);
            Configuration before = service.current();
            String shown = ConfigFileFormats.render("x.json", EffectiveConfiguration.of(service.state()));
            assertThat(shown).doesNotContain(MARK);

            assertThatThrownBy(
                            () -> writer.write(shown.replace("far:", "other:"), HOCON, Optional.empty(), Mode.REPLACE))
                    .hasMessageContaining("must be entered again");
            writer.write(shown.replace("up/", "down/"), HOCON, Optional.empty(), Mode.REPLACE);

            assertThat(service.current().remotes()).isEqualTo(before.remotes());
            assertThat(file).content().contains(MARK, "down/").doesNotContain("******");
        }
    }
}
