package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.reload.ConfigurationSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigurationProblemsTest {

    @Test
    void reportsAllProblemsAtOnce() {
        ConfigurationSources sources = ConfigurationSources.hocon("""
                bridges {
                  a { remote = nowhere, filter_topic = "x/#/y", remote_topic = "up/#", pool_size = 0, max_inflite = 1 }
                  b { enable = maybe, keepalive_s = "${EMQXDQ_KEEPALIVE}" }
                }
                remotes { r { server = "amqps://remote.example.com", ssl { enable = true, certfile = "c.pem" } } }
                remote { }
                """);

        assertThatThrownBy(sources::load)
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContainingAll(
                        "bridges.a: remote 'nowhere' not found in remotes config",
                        "bridges.a.filter_topic: may contain '#' only as its whole last level, not 'x/#/y'",
                        "bridges.a.remote_topic: must not contain the wildcards '+' and '#'; write ${topic} for the topic at the source, or ${topic.2} for its second level, not 'up/#'",
                        "bridges.a.pool_size: must be an integer of at least 1, not '0'",
                        "bridges.a.max_inflite: unknown key, the nearest known one is 'max_inflight'",
                        "bridges.b.enable: must be true or false, not 'maybe'",
                        "bridges.b.keepalive_s: must be an integer from 0 to 65535 (seconds) (numbers and booleans cannot use variables), not '${EMQXDQ_KEEPALIVE}'",
                        "bridges.b.remote: is required",
                        "bridges.b.filter_topic: is required",
                        "remotes.r.server: must be host:port, or a URL that starts with one of mqtt://, mqtts://, tcp://, ssl://, tls://, ws://, wss://",
                        "remotes.r.ssl.keyfile: is required with ssl.certfile",
                        "remote: unknown key, the nearest known one is 'remotes'");
        assertThat(sources.problems()).hasSize(12);
    }

    @ParameterizedTest
    @ValueSource(strings = {"bridges", "remotes"})
    void reportsAnInvalidChoiceForEverySetting(String section) {
        Settings<?> settings =
                Objects.requireNonNull(Settings.ALL.byKey().get(section)).below();
        Objects.requireNonNull(settings).byKey().forEach((key, setting) -> {
            if (setting.type() != null && !setting.type().choices().isEmpty()) {
                String wrong = key + " = \"~\"";
                ConfigurationSources sources = section.equals("remotes")
                        ? ConfigurationSources.valid("", wrong)
                        : ConfigurationSources.valid(wrong, "");

                assertThatThrownBy(sources::load)
                        .as(key)
                        .isInstanceOf(InvalidConfigurationException.class)
                        .hasMessageContaining("." + key + ": must be ");
            }
        });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "enable = 1",
                "enable = \"y\"",
                "remote = 7",
                "proto_ver = v6",
                "proto_ver = 3",
                "clientid_prefix = 7",
                "clientid_prefix = \"a\\u0000b\"",
                "keepalive_s = -1",
                "keepalive_s = 65536",
                "keepalive_s = 1.5",
                "keepalive_s = 1500ms",
                "keepalive_s = true",
                "keepalive_s = []",
                "pool_size = 0",
                "pool_size = 3000000000",
                "pool_size = 99999999999999999999",
                "buffer_pool_size = 0",
                "filter_topic = \"\"",
                "filter_topic = \"$share/g/a\"",
                "filter_topic = \"a+/b\"",
                "remote_topic = \"\"",
                "remote_topic = \"a/+\"",
                "remote_topic = \"a/${qos}\"",
                "remote_topic = \"a/${HOME}/${topic}\"",
                "remote_topic = \"a/${topics}\"",
                "remote_topic = \"a\\u0000b\"",
                "enqueue_timeout_ms = 0",
                "max_inflight = 0",
                "max_inflight = 65536",
                "remote_qos = 3",
                "remote_qos = \"${retain}\"",
                "remote_retain = 1",
                "max_publish_retries = -2",
                "ack_timeout_s = 0",
                "max_publish_rate = -1",
                "queue.base_dir = \"\"",
                "queue.seg_bytes = 0",
                "queue.seg_bytes = \"100M\"",
                "queue.max_total_bytes = \"1.5\"",
                "queue.max_total_bytes = -1",
                "queue.sync = never",
                "queue = 5",
                "pool_size { a = 1 }",
                "queue.seg_bytes = 1MB, queue_seg_bytes = 2MB",
                "poolSize = 1, pool_size = 1",
                "unknown { }",
            })
    void refusesBridgeField(String field) {
        assertThat(ConfigurationSources.valid(field, "").problems())
                .hasSize(1)
                .allSatisfy(problem -> assertThat(problem.key()).startsWith("bridges.b."));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "server = \"\"",
                "server = \"http://host\"",
                "server = \"host:0\"",
                "server = \"host:65536\"",
                "server = \"host:\"",
                "server = \"host:18x3\"",
                "server = \":1883\"",
                "server = \"::1\"",
                "server = \"fe80::1:1883\"",
                "server = \"[::1\"",
                "server = \"[::1]1883\"",
                "server = \"[host]:1883\"",
                "server = \"[1:2]:1883\"",
                "server = \"host/path\"",
                "server = \"ho st\"",
                "server = \"host:1883\\n\"",
                "server = \"user@host\"",
                "username = 7",
                "password = true",
                "password = [1]",
                "ssl.enable = 0",
                "ssl.verify = verify_all",
                "ssl.sni = \"a b\"",
                "ssl.keyfile = \"k.pem\"",
                "ssl.certfile = \"c.pem\"",
                "ssl.cacert = \"c.pem\"",
                "transport = udp",
                "path = mqtt",
                "path = \"/%zz\"",
                "proxy = \"proxy:3128\"",
                "proxy = \"https://proxy:3128\"",
                "proxy = \"http://proxy\"",
                "username = u, username_file = u",
                "username = u, password = p, password_file = p",
                "password_file = p, proto_ver = v4",
                "port = 1883",
            })
    void refusesRemoteField(String field) {
        assertThat(ConfigurationSources.valid("", field).problems())
                .hasSize(1)
                .allSatisfy(problem -> assertThat(problem.key()).startsWith("remotes.r."));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "proto_ver = v3",
                "receive_maximum = 0",
                "receive_maximum = 65536",
                "subscribe_qos = 3",
                "retain_handling = 3",
                "session_expiry_s = -1",
                "keepalive_s = -1",
                "remote = r",
            })
    void refusesLocalField(String field) {
        assertThat(ConfigurationSources.hocon("local { " + field + " }").problems())
                .hasSize(1)
                .allSatisfy(problem -> assertThat(problem.key()).startsWith("local."));
    }

    @ParameterizedTest
    @CsvSource({"peers,a", "peers,a:1;b:2", "timeout-ms,0", "share-group,a/b", "share-group,''", "enabled,y", "peer,a:1"
    })
    void refusesClusterProperty(String key, String value) {
        assertThat(ConfigurationSources.hocon("")
                        .property("mqtt-dq.cluster." + key, value)
                        .problems())
                .hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a b", "a.b", "a/b", "ü", "a\\n", ""})
    void rejectsInvalidNames(String name) {
        String text = "remotes { \"%s\" { server = host } }".formatted(name);

        assertThat(ConfigurationSources.hocon(text).problems())
                .singleElement()
                .satisfies(problem -> assertThat(problem.toString())
                        .startsWith("remotes: names must consist of letters, digits, '_' and '-'"));
    }

    @Test
    void neverShowsSecrets() {
        ConfigurationSources sources = ConfigurationSources.hocon("""
                        remotes {
                          a { server = "mqtt://user:hunter2@host", password = ["hunter2"], pasword = hunter2 }
                          b { server = "user:hunter2@host@x", password = "hunter2\\u0000" }
                          c { server = host, ssl.enable = true, password = "${EMQXDQ_SECRET}" }
                          d { server = "mqtts://hunter2@host" }
                        }
                        bridges.x { remote = c, filter_topic = a, proto_ver = v4 }
                        hunter { hunter = hunter2 }
                        """).variable("EMQXDQ_SECRET", "hunter2");

        assertThat(sources.problems())
                .hasSize(8)
                .allSatisfy(problem -> assertThat(problem.toString()).doesNotContain("hunter2"));
        assertThatThrownBy(sources::load).hasMessageNotContaining("hunter2");
    }

    @Test
    void passwordNeedsUsernameBeforeMqtt5() {
        assertThat(ConfigurationSources.valid("proto_ver = v4", "password = p").problems())
                .singleElement()
                .hasToString("remotes.r.password: must not be set without username if bridges.b.proto_ver is v4");
        assertThat(ConfigurationSources.valid("proto_ver = v3", "password = p").problems())
                .hasSize(1);
        assertThat(ConfigurationSources.valid("proto_ver = v5", "password = p").problems())
                .isEmpty();
        assertThat(ConfigurationSources.hocon("local { password = p, proto_ver = v4 }")
                        .problems())
                .hasSize(1);
        assertThat(ConfigurationSources.hocon("local { password = p }").problems())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"'#',${topic}", "a/#,a/b/${topic}", "a/+,a/b", "'#',fwd/${topic}"})
    void rejectsABridgeThatLoopsToItself(String filter, String template) {
        String bridge = "filter_topic = \"%s\", remote_topic = \"%s\"".formatted(filter, template);

        assertThat(ConfigurationSources.valid(bridge, "server = \"localhost:1883\"")
                        .problems())
                .singleElement()
                .satisfies(problem -> assertThat(problem.key()).isEqualTo("bridges.b.remote_topic"));
        assertThat(ConfigurationSources.valid(bridge, "").problems()).isEmpty();
        assertThat(ConfigurationSources.valid("", "server = localhost").problems())
                .isEmpty();
    }

    @Test
    void problemsStayOnOneLine() {
        assertThat(ConfigurationSources.valid("", "server = \"a\\nb\\u0007" + "c".repeat(500) + "\"")
                        .problems())
                .singleElement()
                .satisfies(problem -> assertThat(problem.value())
                        .startsWith("a\\nb\\u0007ccc")
                        .endsWith("…")
                        .hasSizeLessThan(150));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    message_queues       | .                        | b | other   | the message queues have
                    emqx_bridge_mqtt_dq  | .                        | b | default | bridge 'b' has
                    b                    | message_queues           | c | other   | the message queues have
                    one                  | same                     | ONE | same  | bridge 'ONE' has
                    three                | somewhere/one/two        | one | somewhere | bridge 'one' has
                    """)
    void rejectsOverlappingQueueDirectories(
            String name, String directory, String otherName, String otherDirectory, String why) {
        String other = otherDirectory.equals("default") ? "" : "queue.base_dir = \"" + otherDirectory + "\"";
        ConfigurationSources sources = ConfigurationSources.hocon("""
                bridges {
                  "%s" { remote = r, filter_topic = "a/#", remote_topic = "up/${topic}", enable = false, queue.base_dir = "%s" }
                  "%s" { remote = r, filter_topic = "b/#", remote_topic = "up/${topic}", %s }
                }
                remotes { r { server = "remote.example.com" } }
                """.formatted(name, directory, otherName, other));

        assertThat(sources.problems())
                .singleElement()
                .asString()
                .contains("queue.base_dir: must lead to a directory of its own", why);
    }

    @Test
    void detectsOverlappingQueueDirectoriesThroughSymlinks(@TempDir Path directory) throws IOException {
        Path real = Files.createDirectories(directory.resolve("real"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), real);
        ConfigurationSources sources = ConfigurationSources.hocon("""
                bridges {
                  a { remote = r, filter_topic = "a/#", remote_topic = "up/${topic}", queue.base_dir = "%s" }
                  b { remote = r, filter_topic = "b/#", remote_topic = "up/${topic}", queue.base_dir = "%s/a" }
                }
                remotes { r { server = "remote.example.com" } }
                """.formatted(real, link));

        assertThat(sources.problems()).singleElement().asString().contains("bridges.b.queue.base_dir");
    }
}
