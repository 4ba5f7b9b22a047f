package dev.mqttdq.config.reload;

import static dev.mqttdq.config.ConfigFormat.HOCON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.groups.Tuple.tuple;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.Reload;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.edit.ConfigurationWriter;
import dev.mqttdq.config.edit.ConfigurationWriter.Mode;
import dev.mqttdq.config.reload.ConfigurationDiff.Kind;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.source.ConfigFile;
import dev.mqttdq.config.source.ConfigFileFormats;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.event.Level;

@Tag("slow")
@Tag("ci")
class ConfigurationWriterTest {

    private static final String PRESENT = """
            # mine
            remotes.r { server = "${EMQXDQ_SERVER}", username = u, password = "${EMQXDQ_PASSWORD}", ssl.enable = false }
            bridges.b { remote = r, filter_topic = "a/#", remote_topic = "up/${topic}" }
            local.keepalive_s = 30
            """;

    @TempDir
    Path directory;

    private final ConfigurationSources sources =
            ConfigurationSources.hocon("").variable("EMQXDQ_SERVER", "far").variable("EMQXDQ_PASSWORD", "hunter2");
    private final List<ConfigurationService> services = new ArrayList<>();

    @AfterEach
    void close() {
        services.forEach(ConfigurationService::close);
    }

    @Test
    void writesTheTextVerbatimAndAppliesIt() {
        Fixture fixture = start("c.conf", PRESENT);
        List<ConfigurationDiff> applied = new CopyOnWriteArrayList<>();
        fixture.service.properties().addListener((before, after, diff) -> applied.add(diff));
        String text = PRESENT.replace("# mine", "# yours").replace("up/", "down/");

        ConfigurationWriter.Change change = fixture.writer.write(text, HOCON, Optional.of("1"), Mode.REPLACE);

        assertThat(change.generation()).isEqualTo(2);
        assertThat(change.diff().bridges()).isEqualTo(Map.of("b", Kind.SENDING_ONLY));
        assertThat(applied).containsExactly(change.diff());
        assertThat(fixture.file).content().isEqualTo(text);
        assertThat(directory.resolve("c.conf.1.bak")).content().isEqualTo(PRESENT);
        assertThat(fixture.service.state().generation()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"c.conf", "c.yaml", "c.json"})
    void anOutcomeQueueWithoutSettingsSurvivesEdits(String name) {
        String queues = "queues.declare { q { topic_filter = a, outcome_queue = results }, results {} }";
        Fixture fixture = start(name, ConfigFileFormats.render(name, tree(PRESENT + queues)));
        Configuration before = fixture.service.current();
        String shown = ConfigFileFormats.render("x.json", EffectiveConfiguration.of(fixture.service.state()));

        fixture.writer.write("local.keepalive_s = 31", HOCON, Optional.empty(), Mode.PATCH);
        assertThat(fixture.service.current().queues()).isEqualTo(before.queues());
        fixture.writer.write(shown.replace("up/", "down/"), HOCON, Optional.empty(), Mode.REPLACE);
        assertThat(fixture.service.current().queues().declared())
                .containsKey("results")
                .isEqualTo(before.queues().declared());
    }

    @Test
    void saysThatARemovedUserStaysInThePasswordFile() throws IOException {
        Path passwords = Files.writeString(directory.resolve("passwords"), "pump:$2y$05$" + "a".repeat(53));
        String without = "listener.password_file = \"%s\"\n".formatted(passwords);
        Fixture fixture = start("c.conf", without + "listener.users { pump = \"{noop}a\", fan = \"{noop}b\" }");

        assertThat(fixture.writer
                        .preview(without, HOCON, Optional.empty(), Mode.REPLACE)
                        .notices()
                        .toString())
                .contains("but pump can still log in through listener.password_file")
                .doesNotContain("other instances");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "listener.users { pump = null, unknown = null }",
                "{\"queues\": {\"listener\": {\"users\": {\"pump\": null}}}}"
            })
    void saysThatAPatchCannotRemoveAUserOfThePasswordFile(String patch) throws IOException {
        String hash = ":$2y$05$" + "a".repeat(53) + "\n";
        Path passwords = Files.writeString(directory.resolve("passwords"), "pump" + hash + "fan" + hash);
        Fixture fixture = start("c.conf", "listener.password_file = \"%s\"\n".formatted(passwords));

        assertThat(List.of(
                        fixture.writer.preview(patch, HOCON, Optional.empty(), Mode.PATCH),
                        fixture.writer.write(patch, HOCON, Optional.empty(), Mode.PATCH)))
                .allSatisfy(change -> assertThat(change.notices().toString())
                        .contains("but pump can still log in through listener.password_file"));
    }

    @Test
    void saysThatARevocationReachesOnlyThisInstance() {
        sources.property("mqtt-dq.cluster.enabled", "true")
                .property("mqtt-dq.cluster.peers", "localhost:8080")
                .property("mqtt-dq.cluster.secret", "shared");
        String users = "listener.users { pump = \"{noop}a\", fan = \"{noop}b\" }\n";
        Fixture fixture = start("c.conf", users);

        assertThat(fixture.writer
                        .preview(users + PRESENT, HOCON, Optional.empty(), Mode.REPLACE)
                        .notices()
                        .toString())
                .doesNotContain("other instances");
        assertThat(fixture.writer
                        .write("listener.users.fan = \"{noop}b\"", HOCON, Optional.empty(), Mode.REPLACE)
                        .notices()
                        .toString())
                .contains("pump can still log in at the other instances");
    }

    @ParameterizedTest
    @ValueSource(strings = {"c.conf", "c.yaml", "c.json", "c"})
    void shownConfigurationRoundTrips(String name) {
        Fixture fixture = start(name, ConfigFileFormats.render(name, tree(PRESENT)));
        Configuration before = fixture.service.current();
        Map<String, Object> shown = EffectiveConfiguration.of(fixture.service.state());
        String json = ConfigFileFormats.render("x.json", shown).replace("up/", "down/");

        ConfigurationWriter.Change change = fixture.writer.write(json, HOCON, Optional.empty(), Mode.REPLACE);

        assertThat(change.diff()).isEqualTo(new ConfigurationDiff(Map.of("b", Kind.SENDING_ONLY), false));
        assertThat(fixture.service.current().remotes()).isEqualTo(before.remotes());
        assertThat(fixture.service.current().local()).isEqualTo(before.local());
        assertThat(fixture.file)
                .content()
                .contains("${EMQXDQ_SERVER}", "${EMQXDQ_PASSWORD}")
                .doesNotContain("******", "hunter2", "generation");
    }

    @Test
    void maskKeepsAPlainSecretAndOneFromOutsideTheFile() {
        sources.property("mqtt-dq.remotes.spring.password", "outside");
        Fixture fixture = start("c.conf", """
                remotes.plain { server = h, ssl.enable = false, username = u, password = "in\\"side" }
                remotes.spring { server = h, ssl.enable = false, username = u }
                """);

        fixture.writer.write("""
                remotes.plain { server = h, ssl.enable = false, username = v, password = "******" }
                remotes.spring { server = h, ssl.enable = false, username = v, password = "******" }
                """, HOCON, Optional.empty(), Mode.REPLACE);

        assertThat(fixture.service.current().remotes().values())
                .extracting(
                        BrokerSettings::username, remote -> remote.password().value())
                .containsExactly(tuple("v", "in\"side"), tuple("v", "outside"));
        assertThat(fixture.file).content().doesNotContain("outside", "******");
    }

    @Test
    void savingFromTheUiKeepsCommentsOrderAndSpelling() {
        String text = """
        # Uplink of hall 2
        remotes.r { server = "h:1883", ssl.enable = false, username = u, password = p }
        bridges {
          z {
            remote = r
            remote_topic = up  // agreed with the cloud team
            filter_topic = "z/#"
            max_hops = 0  # the default, on purpose
            queue.max_age = 7 days
            max_inflight = 10
          }
        }
        bridges.old { remote = r, filter_topic = o, remote_topic = o }
        """;
        Fixture fixture = start("c.conf", text);

        fixture.writer.write("""
        {"generation": 1,
         "remotes": {"r": {"server": "h:1883", "ssl": {"enable": false}, "username": "u", "password": "******"}},
         "bridges": {
           "a": {"remote": "r", "filter_topic": ["a/#", "b"], "remote_topic": "${topic}"},
           "z": {"remote": "r", "filter_topic": "z/#", "remote_topic": "up", "max_inflight": 20, "ack_timeout_s": 30, "queue": {"max_age": "7d"}}}}
        """, HOCON, Optional.empty(), Mode.REPLACE);

        assertThat(fixture.file)
                .content()
                .startsWith(text.substring(0, text.indexOf("10")) + "20\n")
                .doesNotContain("old", "ack_timeout_s");
        assertThat(fixture.service.current().bridges()).containsOnlyKeys("a", "z");
    }

    @Test
    void aFallbackServerDoesNotReceiveAMaskedPassword() {
        Fixture fixture = start("c.conf", "remotes.r { server = h, ssl.enable = false, username = u, password = p }");

        assertThatThrownBy(() -> fixture.writer.write(
                        "remotes.r { server = h, fallback_servers = [\"other:1\"], ssl.enable = false, username = u, password = \"******\" }",
                        HOCON,
                        Optional.empty(),
                        Mode.REPLACE))
                .hasMessageContaining("remotes.r.password: must be entered again");
    }

    @Test
    void anEditDoesNotSpreadThroughASubstitution() {
        Fixture fixture = start("c.conf", "# kept\nremotes.a.server = one\nremotes.b.server = ${remotes.a.server}\n");

        fixture.writer.write(
                "{generation: 1, remotes: {a: {server: two}, b: {server: one}}}",
                HOCON,
                Optional.empty(),
                Mode.REPLACE);

        assertThat(fixture.service.current().remotes().values())
                .extracting(BrokerSettings::server)
                .containsExactly("two:1883", "one:1883");
        assertThat(fixture.file).content().startsWith("# kept");
    }

    @Test
    void keepsQueuesIfTheTextOmitsThem() {
        Fixture fixture = start("c.conf", PRESENT + """
                queues {
                  declare."a.b".topic_filter = t
                  auto_create.lastvalue = false
                  listener { users.worker = "{noop}hunter2", rules = [{ allow = true, topics = ["$queue/a.b"] }] }
                }
                """);
        MessageQueuesSettings before = fixture.service.current().queues();

        ConfigurationWriter.Change change =
                fixture.writer.write(PRESENT.replace("up/", "down/"), HOCON, Optional.empty(), Mode.REPLACE);

        assertThat(change.diff().queues()).isFalse();
        assertThat(fixture.service.current().queues()).isEqualTo(before);
        assertThat(before.declared()).containsOnlyKeys("a.b");
    }

    @Test
    void shownQueuesRoundTrip() {
        Fixture fixture = start("c.conf", """
                queues {
                  declare."a.b".topic_filter = t
                  listener { users.worker = "{noop}hunter2", rules = [{ allow = true, topics = ["$queue/a.b"] }] }
                }
                """);
        MessageQueuesSettings before = fixture.service.current().queues();
        String shown = ConfigFileFormats.render("x.json", EffectiveConfiguration.of(fixture.service.state()));
        assertThat(shown).contains("******").doesNotContain("hunter2");

        fixture.writer.write(shown, HOCON, Optional.empty(), Mode.REPLACE);

        assertThat(fixture.service.current().queues()).isEqualTo(before);
        assertThat(fixture.file).content().contains("{noop}hunter2").doesNotContain("******");
    }

    @ParameterizedTest
    @MethodSource("spoiled")
    void activeValuesNeverOverwriteARejectedFile(String kind, UnaryOperator<String> spoil) throws Exception {
        Fixture fixture = start("c.conf", PRESENT + """
                remotes.plain { server = h, ssl.enable = false, username = u, password = "in-side" }
                queues.listener { users.worker = "{noop}pass", rules = [{ allow = true, topics = ["$queue/a"] }] }
                """);
        Configuration before = fixture.service.current();
        String spoiled = spoil.apply(PRESENT);
        if (spoiled.isEmpty()) {
            Files.delete(fixture.file);
        } else {
            Files.writeString(fixture.file, spoiled, StandardCharsets.ISO_8859_1);
        }
        assertThat(fixture.service.reload().join().outcome()).as(kind).isEqualTo(Reload.Outcome.REJECTED);

        String edit = fixture.service.versions().fingerprint();
        String form = "{generation: 1, remotes: {q: {server: h}}, bridges: {}}";

        assertThatThrownBy(() -> fixture.writer.write(form, HOCON, Optional.of(fixture.writer.tag()), Mode.REPLACE))
                .isInstanceOf(ConfigurationWriter.ConflictException.class)
                .hasMessageContaining("Fix the problems");
        assertThatThrownBy(() -> fixture.writer.write("remotes.q.server = h", HOCON, Optional.empty(), Mode.REPLACE))
                .isInstanceOf(ConfigurationWriter.NotWritableException.class);
        assertThat(fixture.service.versions().fingerprint()).isEqualTo(edit);
        assertThat(fixture.service.current()).isEqualTo(before);
        assertThat(fixture.service.warnings()).anyMatch(warning -> warning.contains("users and passwords"));
    }

    @Test
    void mergingKeepsTheOmittedKeysAndReplacingListsThem() {
        Fixture fixture = start("c.conf", """
                listener { port = 1900, users.a = "{noop}x", rules = [{ allow = true, topics = ["$queue/q"] }] }
                queues.declare.q.topic_filter = t
                """);
        String added = "{generation: 1, listener: {users: {b: \"{noop}y\"}}}";

        assertThat(fixture.writer
                        .preview(added, HOCON, Optional.empty(), Mode.REPLACE)
                        .removed())
                .containsExactly("listener.port", "listener.rules", "listener.users.a");
        assertThat(fixture.writer
                        .preview("queues.max_queue_count = 5", HOCON, Optional.empty(), Mode.REPLACE)
                        .removed())
                .containsExactly("queues.declare.q");
        assertThat(fixture.writer
                        .write(added, HOCON, Optional.empty(), Mode.MERGE)
                        .removed())
                .isEmpty();
        assertThat(fixture.service.current().queues().listener().users()).containsOnlyKeys("a", "b");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            local.server = there           | local.server = here            | local.server
            ''                             | listener.port = 1900           | queues.listener.port
            notify.interval_s = 7          | notify.interval_s = 8          | notify.interval_s
            local { username = u, password = old } | local { username = u, password = new } | local.password
            """)
    void aVersionDiffersInAnySectionAndIsRestoredWhole(String then, String now, String key) {
        String common = "remotes.r { server = far, username = u, password = same, ssl.enable = false }\n";
        Fixture fixture = start("c.conf", common + now);

        Map<String, List<Object>> differences = fixture.writer.differences(common + then);
        fixture.writer.write(common + then, HOCON, Optional.empty(), Mode.RESTORE);

        assertThat(differences).containsOnlyKeys(key);
        assertThat(differences.toString()).doesNotContain("old", "new");
        assertThat(fixture.file).hasContent(common + then);
    }

    @Test
    void restoringTheVersionBeforeARenameIsARename() {
        String common = "remotes.r.server = far\n";
        Fixture fixture = start("c.conf", common + "bridges.b { renamed_from = a, remote = r, filter_topic = t }");

        ConfigurationWriter.Change change = fixture.writer.write(
                common + "bridges.a { remote = r, filter_topic = t }", HOCON, Optional.empty(), Mode.RESTORE);

        assertThat(change.renamed()).isEqualTo(Map.of("a", "b"));
    }

    @Test
    void theEmptyFirstVersionCanBeComparedAndRestored() {
        Fixture fixture = start("c.conf", PRESENT);

        assertThat(fixture.writer.differences("")).containsKeys("bridges.b", "remotes.r", "local.keepalive_s");
        fixture.writer.write("", HOCON, Optional.empty(), Mode.RESTORE);

        assertThat(fixture.service.state().isRejected()).isFalse();
        assertThat(fixture.service.current().bridges()).isEmpty();
    }

    @Test
    void anEditOfAnOverriddenSettingNamesItsSource() {
        sources.variable("MQTT_DQ_QUEUES_LISTENER_PORT", "1901");
        Fixture fixture = start("c.conf", "listener.port = 1900");

        assertThat(fixture.writer.overridden())
                .containsExactly(Map.entry("listener.port", "the environment variable MQTT_DQ_QUEUES_LISTENER_PORT"));
        assertThat(fixture.writer
                        .preview("listener.port = 1902", HOCON, Optional.empty(), Mode.REPLACE)
                        .notices())
                .anyMatch(notice -> notice.text().contains("MQTT_DQ_QUEUES_LISTENER_PORT overrides it"));
    }

    @Test
    void anUnavailableResourceRejectsBothASaveAndAReload() throws IOException {
        Fixture fixture = start("c.conf", PRESENT);
        List<String> calls = new CopyOnWriteArrayList<>();
        fixture.service.properties().addListener(new ConfigurationListener() {
            @Override
            public List<Problem> reserve(Configuration active, Configuration candidate) {
                return List.of(new Problem("listener.port", null, "is in use"));
            }

            @Override
            public void release() {
                calls.add("release");
            }

            @Override
            public void configurationChanged(Configuration before, Configuration after, ConfigurationDiff diff) {
                calls.add("change");
            }
        });
        String text = PRESENT + "listener.port = 1900";

        assertThatThrownBy(() -> fixture.writer.write(text, HOCON, Optional.empty(), Mode.REPLACE))
                .hasMessageContaining("is in use");
        assertThat(fixture.file).content().isEqualTo(PRESENT);
        Files.writeString(fixture.file, text);
        assertThat(fixture.service.reload().join().outcome()).isEqualTo(Reload.Outcome.REJECTED);
        assertThat(calls).containsExactly("release", "release");
    }

    static Stream<Arguments> spoiled() {
        return Stream.of(
                spoiled("missing", text -> ""),
                spoiled(
                        "syntax",
                        text -> text.replace("username = u,", "username = u").replace("}", "")),
                spoiled("not UTF-8", text -> text + "# \u00fc"),
                spoiled("mistyped secret", text -> text.replace("password", "passwrod")),
                spoiled("mistyped section", text -> text.replace("local", "loca")),
                spoiled("mistyped field", text -> text.replace("keepalive_s", "keepalve_s")),
                spoiled("blank", text -> "# to be done"),
                spoiled("renamed remote", text -> text.replace("remotes.r", "remotes.x") + """
                        local.keepalive_s = 30
                        remotes.plain { server = h, ssl.enable = false, username = u, password = "in-side" }
                        queues.listener { users.worker = "{noop}pass", rules = [{ allow = true, topics = ["$queue/a"] }] }
                        """));
    }

    private static Arguments spoiled(String kind, UnaryOperator<String> spoil) {
        return Arguments.of(kind, spoil);
    }

    @Test
    void aCompleteTextReplacesADamagedFileVerbatim() throws Exception {
        Fixture fixture = start("c.conf", PRESENT);
        Files.writeString(fixture.file, "{");
        String text = "remotes.q.server = h\nlocal {}\nqueues {}\n";

        fixture.writer.write(text, HOCON, Optional.empty(), Mode.REPLACE);

        assertThat(fixture.file).content().isEqualTo(text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " \n", "# nothing", "{}", "{generation: 1, source: x}"})
    void emptyTextStopsNoBridge(String text) {
        Fixture fixture = start("c.conf", PRESENT);

        assertThatThrownBy(() -> fixture.writer.write(text, HOCON, Optional.empty(), Mode.REPLACE))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("bridges {}");
        assertThat(fixture.file).content().isEqualTo(PRESENT);

        fixture.writer.write("bridges {}", HOCON, Optional.empty(), Mode.REPLACE);
        assertThat(fixture.service.current().bridges()).isEmpty();
    }

    @Test
    void maskWithoutSecretIsAProblem() {
        Fixture fixture = start("c.conf", PRESENT);

        assertThatThrownBy(() -> fixture.writer.write(
                        "remotes.other { server = h, ssl.enable = false, username = u, password = \"******\" }",
                        HOCON,
                        Optional.empty(),
                        Mode.REPLACE))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("remotes.other.password: must not be ******");
        assertThat(fixture.file).content().isEqualTo(PRESENT);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "remotes.r { server = evil, ssl.enable = false, username = u, password = \"******\" } | remotes.r",
                "remotes.r { server = \"near:1884\", ssl.enable = false, username = u, password = \"******\" } | remotes.r",
                "remotes.r { server = near, username = u, password = \"******\", ssl.enable = true } | remotes.r",
                "remotes.r { server = near, ssl.enable = false, username = u, password = \"******\", proxy = \"http://evil:1\" } | remotes.r",
                "remotes.r { server = near, ssl.enable = false, username = u, password = \"******\" }, local { server = evil, username = u, password = \"******\" } | local",
                "remotes.outside { server = evil, ssl.enable = false, username = u, password = \"******\" } | remotes.outside",
                "remotes.outside { server = evil, ssl.enable = false, username = u } | remotes.outside",
                "remotes.outside { server = evil, ssl.enable = false, username = u, password = mine } | remotes.outside",
            })
    void existingPasswordCannotBeRedirected(String text, String broker) {
        sources.property("mqtt-dq.remotes.outside.password", "hunter3");
        Fixture fixture = start("c.conf", """
                remotes.r { server = near, ssl.enable = false, username = u, password = hunter2 }
                remotes.outside { server = near, ssl.enable = false, username = u }
                local { username = u, password = hunter4 }
                """);

        String whole = text
                + (text.contains("outside")
                        ? ""
                        : "\nremotes.outside { server = near, ssl.enable = false, username = v }");
        assertThatThrownBy(() -> fixture.writer.preview(whole, HOCON, Optional.empty(), Mode.REPLACE))
                .isInstanceOfSatisfying(
                        InvalidConfigurationException.class,
                        refused -> assertThat(refused.problems())
                                .singleElement()
                                .satisfies(problem -> assertThat(problem.toString())
                                        .startsWith(broker + ".password: ")
                                        .contains("server", "ssl")
                                        .doesNotContain("hunter")));
    }

    /** It might be any file of the machine. */
    @ParameterizedTest
    @ValueSource(strings = {"password_file", "auth_data_file"})
    void credentialFilesCannotBeSetOrRedirected(String key) {
        String present =
                "remotes.r { server = near, ssl.enable = false, username = u, auth_method = M, " + key + " = token }";
        Fixture fixture = start("c.conf", present);

        fixture.writer.write(present + "\nlocal.keepalive_s = 7", HOCON, Optional.empty(), Mode.REPLACE);
        for (String text : List.of(
                present.replace("near", "evil"),
                present.replace("token", "\"/etc/shadow\""),
                present + "\n" + present.replace("remotes.r", "remotes.new"))) {
            assertThatThrownBy(() -> fixture.writer.preview(text, HOCON, Optional.empty(), Mode.REPLACE))
                    .isInstanceOf(InvalidConfigurationException.class)
                    .hasMessageContaining("." + key + ": ");
        }
    }

    @Test
    void reenteringThePasswordAllowsAServerChange() {
        Fixture fixture =
                start("c.conf", "remotes.r { server = near, ssl.enable = false, username = u, password = hunter2 }");

        fixture.writer.write(
                "remotes.r { server = far, ssl.enable = false, username = u, password = hunter2 }",
                HOCON,
                Optional.empty(),
                Mode.REPLACE);
        fixture.writer.write(
                "remotes.r { server = \"far:1883\", ssl.enable = false, username = v, password = \"******\" }",
                HOCON,
                Optional.empty(),
                Mode.REPLACE);

        assertThat(fixture.service.current().remotes().values())
                .extracting(remote -> remote.password().value())
                .containsExactly("hunter2");
    }

    @Test
    void previewChangesNothing() {
        Fixture fixture = start("c.conf", PRESENT);

        ConfigurationWriter.Change change = fixture.writer.preview(
                PRESENT.replace("bridges.b {", "bridges.b { pool_size = 3,"), HOCON, Optional.empty(), Mode.REPLACE);

        assertThat(change.generation()).isEqualTo(1);
        assertThat(change.diff().bridges()).isEqualTo(Map.of("b", Kind.OUTBOUND_ONLY));
        assertThat(change.notices())
                .extracting(Notice::text)
                .satisfiesExactly(
                        text -> assertThat(text).contains("buffer_pool_size"),
                        text -> assertThat(text).contains("remotes.r.password is sent in plain text"));
        assertThat(fixture.file).content().isEqualTo(PRESENT);
        assertThat(fixture.service.state().generation()).isEqualTo(1);
        assertThat(directory).isDirectoryNotContaining("glob:**.bak");
    }

    @Test
    void refusesInvalidTextWithAllProblems() {
        Fixture fixture = start("c.conf", PRESENT);

        assertThatThrownBy(() -> fixture.writer.write(
                        "bridges.b { pool_size = 0, x = 1 }", HOCON, Optional.empty(), Mode.REPLACE))
                .isInstanceOfSatisfying(
                        InvalidConfigurationException.class,
                        refused -> assertThat(refused.problems()).hasSize(4));
        assertThatThrownBy(() -> fixture.writer.preview("{", HOCON, Optional.empty(), Mode.REPLACE))
                .isInstanceOf(InvalidConfigurationException.class);
        assertThat(fixture.file).content().isEqualTo(PRESENT);
        assertThat(fixture.service.state().isRejected()).isFalse();
    }

    @Test
    void reportsChangesThatCouldNotBeApplied() {
        Fixture fixture = start("c.conf", PRESENT);
        fixture.service.properties().addListener(new ConfigurationListener() {
            @Override
            public void configurationChanged(Configuration before, Configuration after, ConfigurationDiff diff) {
                // It has been tried.
            }

            @Override
            public List<Problem> notInEffect(ConfigurationDiff diff) {
                return List.of(new Problem("bridges.b", null, "no space left"));
            }
        });

        ConfigurationWriter.Change change =
                fixture.writer.write(PRESENT.replace("up/", "down/"), HOCON, Optional.empty(), Mode.REPLACE);

        assertThat(change.generation()).isEqualTo(2);
        assertThat(change.notices()).contains(new Notice(Level.ERROR, "bridges.b: no space left"));
        assertThat(fixture.service.state().lastReload().outcome()).isEqualTo(Reload.Outcome.FAILED);
    }

    @Test
    void rejectsAConcurrentChange() {
        Fixture fixture = start("c.conf", PRESENT);
        fixture.writer.write(PRESENT.replace("up/", "down/"), HOCON, Optional.of("1"), Mode.REPLACE);

        assertThatThrownBy(() -> fixture.writer.write(PRESENT, HOCON, Optional.of("1"), Mode.REPLACE))
                .isInstanceOf(ConfigurationWriter.ConflictException.class)
                .hasMessageContaining("but found 2-");
    }

    @Test
    void neverOverwritesAFileEditThatItsTagDoesNotCover() throws Exception {
        Fixture fixture = start("c.conf", PRESENT);
        String tag = fixture.writer.tag();

        Files.writeString(fixture.file, PRESENT + "bridges.b.pool_size = 2");
        assertConflict(fixture, tag);
        assertConflict(fixture, "1");

        Files.writeString(fixture.file, PRESENT + "bridges.b.pool_size = 0");
        assertThat(fixture.service.reload().join().outcome()).isEqualTo(Reload.Outcome.REJECTED);
        assertConflict(fixture, tag);
        assertConflict(fixture, Long.toString(fixture.service.state().generation()));

        fixture.writer.write(PRESENT, HOCON, Optional.of(fixture.writer.tag()), Mode.REPLACE);
        assertThat(fixture.file).content().isEqualTo(PRESENT);
    }

    @Test
    void aTagFromAnotherProcessMatchesOnlyTheSameFile() {
        String tag = start("c.conf", PRESENT).writer.tag();

        Fixture edited = start("c.conf", PRESENT.replace("up/", "down/"));

        assertThat(edited.service.state().generation()).isEqualTo(1);
        assertConflict(edited, tag);
        assertConflict(edited, "2");
        assertConflict(edited, "");
        assertThat(edited.writer
                        .preview(PRESENT, HOCON, Optional.of("1"), Mode.REPLACE)
                        .generation())
                .isEqualTo(1);
    }

    private static void assertConflict(Fixture fixture, String expected) {
        for (BiFunction<String, Optional<String>, ConfigurationWriter.Change> way :
                List.<BiFunction<String, Optional<String>, ConfigurationWriter.Change>>of(
                        (text, tag) -> fixture.writer.write(text, HOCON, tag, Mode.REPLACE),
                        (text, tag) -> fixture.writer.preview(text, HOCON, tag, Mode.REPLACE))) {
            assertThatThrownBy(() -> way.apply(PRESENT, Optional.of(expected)))
                    .isInstanceOf(ConfigurationWriter.ConflictException.class);
        }
    }

    @Test
    void refusesWithoutAWritableFile() throws Exception {
        Fixture mounted = start("c.conf", PRESENT);
        Files.createDirectory(directory.resolve("..data"));

        assertThatThrownBy(() -> mounted.writer.write(PRESENT, HOCON, Optional.empty(), Mode.REPLACE))
                .isInstanceOf(ConfigurationWriter.NotWritableException.class)
                .hasMessageContaining("ConfigMap");
        assertThat(mounted.writer
                        .preview(PRESENT, HOCON, Optional.empty(), Mode.REPLACE)
                        .diff()
                        .isEmpty())
                .isTrue();

        Fixture fileless = start();
        assertThatThrownBy(() -> fileless.writer.write("", HOCON, Optional.empty(), Mode.REPLACE))
                .isInstanceOf(ConfigurationWriter.NotWritableException.class)
                .hasMessageContaining("No configuration file is set (mqtt-dq.config-file)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {}                                                    | # mine               | # mine
            {"listener": {"users": {"c.d": "{noop}3"}}}           | a = "{noop}1"        | a = "{noop}1", "c.d" = "{noop}3"
            {"queues": {"listener": {"users": {"a": null}}}}      | a = "{noop}1",       | ''
            {"listener": {"users": {"a": "******", "x": null}}}   | # mine               | # mine
            {"listener": {"rules": []}}                           | listener.rules       | #
            {"listener": null}                                    | listener.            | #
            {"queues": null}                                      | queues.              | #
            {"bridges": {"b": null}}                              | bridges.b            | #
            {"bridges": {"b": {"queue": null}}}                   | bridges.b.queue      | #
            {"bridges": {"b": {"queue_seg_bytes": null}}}         | bridges.b.queue      | #
            {"bridges": {"b": {"filter_topic": "z"}}}             | "a/#"                | z
            {"local": {"keepaliveS": null}}                       | local.keepalive_s    | #
            {"remotes": {"r": {"username": "v"}}}                 | username = u         | username = v
            """)
    void aPatchChangesOnlyWhatItNames(String patch, String before, String after) {
        String present = PRESENT + """
                bridges.b.queue.seg_bytes = 2MB
                queues.declare.q.topic_filter = q
                listener.users { a = "{noop}1", b = "{noop}2" }
                listener.rules = [{ allow = true, topics = ["$queue/#"] }]
                """;
        Fixture fixture = start("c.conf", present);
        fixture.writer.preview(patch, HOCON, Optional.empty(), Mode.PATCH);
        assertThat(fixture.file).hasContent(present);

        fixture.writer.write(patch, HOCON, Optional.empty(), Mode.PATCH);

        Configuration expected =
                start("expected.conf", present.replace(before, after)).service.current();
        assertThat(fixture.service.current().with(List.of())).isEqualTo(expected.with(List.of()));
        assertThat(fixture.file).content().contains("# mine").doesNotContain("hunter2");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"remotes": {"r": {"server": "other"}}}        | remotes.r.password must be entered again
            {"remotes": {"token": {"server": "other"}}}    | remotes.token.username must be entered again
            {"remotes": {"r": null}}                       | not found in remotes
            {"listener": {"usres": null}}                  | usres
            {"bridges": {"typo": {"pool_size": null}}}     | bridges.typo
            [1]                                            | must be
            """)
    void aPatchIsCheckedLikeAWholeConfiguration(String patch, String problem) {
        String present = PRESENT + "remotes.token { server = s, username = \"u?token=1\" }";
        Fixture fixture = start("c.conf", present);

        assertThatThrownBy(() -> fixture.writer.write(patch, HOCON, Optional.empty(), Mode.PATCH))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContainingAll(problem.split(" ", 2));
        assertThat(fixture.file).hasContent(present);
    }

    private Map<String, Object> tree(String hocon) {
        return ConfigFileFormats.parse("x.conf", hocon);
    }

    private Fixture start(String name, String text) {
        try {
            Path file = Files.writeString(directory.resolve(name), text);
            sources.property("mqtt-dq.config-file", file.toString());
            return start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            sources.property("mqtt-dq.config-file", "");
        }
    }

    private Fixture start() {
        ConfigurationLoader loader = sources.loader();
        ConfigurationService service =
                new ConfigurationService(loader, Executors.newSingleThreadScheduledExecutor(), InstantSource.system());
        services.add(service);
        Path file = loader.configFile().map(ConfigFile::path).orElse(directory);
        return new Fixture(file, service, new ConfigurationWriter(loader, service));
    }

    private record Fixture(Path file, ConfigurationService service, ConfigurationWriter writer) {}
}
