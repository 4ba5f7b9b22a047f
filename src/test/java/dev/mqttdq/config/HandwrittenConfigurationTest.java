package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.edit.HoconEditor;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.source.ConfigFileFormats;
import dev.mqttdq.config.source.SecretFiles;
import dev.mqttdq.config.validation.CredentialFiles;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/** Configuration as people type it. */
@Tag("slow")
@Tag("ci")
class HandwrittenConfigurationTest {

    private static final String BASE =
            "remotes.r { server = h }\nbridges.b { remote = r, filter_topic = a, remote_topic = b }\n";

    @TempDir
    Path directory;

    private Configuration load(String settings) throws IOException {
        return ConfigurationLoader.ofFile(
                Files.writeString(directory.resolve("c.conf"), BASE + settings), null, name -> null);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bridges.b.enable = off                    | bridges.b.enable = false
            bridges.b.proto_ver = 5                   | bridges.b.proto_ver = v5
            bridges.b.proto_ver = V5                  | bridges.b.proto_ver = v5
            local.proto_ver = 3.1.1                   | local.proto_ver = v4
            bridges.b.keepalive_s = 2min              | bridges.b.keepalive_s = 120
            bridges.b.enqueue_timeout_ms = 30s        | bridges.b.enqueue_timeout_ms = 30000
            bridges.b.queue.max_total_bytes = 2Gi     | bridges.b.queue.max_total_bytes = 2GB
            bridges.b.queue.max_total_bytes = 1 TiB   | bridges.b.queue.max_total_bytes = 1024GB
            bridges.b.queue.max_age = 7 days 1 hour   | bridges.b.queue.max_age = 169h
            remotes.r.server = "mqtts://x"            | remotes.r.server = "x:8883", remotes.r.ssl.enable = true
            local.server = "ws://x:81/Up"             | local { server = "x:81", transport = ws, path = "/Up" }
            """)
    void acceptsUnambiguousSpellings(String spelling, String canonical) throws IOException {
        assertThat(load(spelling))
                .usingRecursiveComparison()
                .ignoringFields("implied")
                .isEqualTo(load(canonical));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bridges.b.keepalive_s = 1500ms                        | keepalive_s
            bridges.b.pool_size = 3s                              | pool_size
            bridges.b.proto_ver = 3                               | proto_ver
            bridges.b.queue.max_age = 1 month                     | max_age
            remotes.r { server = "mqtts://x", ssl.enable = no }   | contradicts the mqtts:// URL
            remotes.r.ssl { bundle = b, certfile = c, keyfile = k } | must not be set together with ssl.certfile
            remotes.r.server = "mqtt://x/topic"                   | a path only with ws://
            mqtt-dq.local.server = x                              | remove the mqtt-dq level
            """)
    void rejectsTheRest(String setting, String cause) {
        assertThatThrownBy(() -> load(setting))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining(cause);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bridges.b.filter_topic = meters/#         | filter_topic on line 3 is cut off
            remotes.r.username = s3cret//s3cret       | username on line 3 is cut off
            remotes.r.username = 's3cret'             | username on line 3 starts with a single or typographic quote
            bridges.b.filter_topic = [a, “s3cret”]    | use double quotes
            remotes.r.username = "s3cret";            | username on line 3 has a ';'
            bridges.b { filter_topic = s3cret }       | filter_topic is set on line 2 and again on line 3
            local { username = a, "username": b }     | username is set on line 3 and again on line 3
            remotes.r.username = ${?EMQXDQ_PW}        | write "${EMQXDQ_PW}"
            bridges.b.filter_topic = "line/a*"        | not an MQTT wildcard
            bridges.b.filter_topic = "a/1, a/2"       | write a list
            bridges.b.filter_topic = "a/1,b/2"        | write a list
            bridges.b.filter_topic = [a, "b/1 "]      | filter_topic starts or ends with a space
            bridges.b.remote_topic = " ${topic}"      | remote_topic starts or ends with a space
            bridges.b.remote_topic = "site/$topic"    | write ${topic} for the source topic
            bridges.b.remote_topic = "site/{topic}"   | write ${topic} for the source topic
            bridges.b.remote_topic = "site/{2}"       | such as ${topic.2}
            bridges.c { remote = r, filter_topic = "a/#", remote_topic = "site/" } | add ${topic}
            remotes.r.proto_ver = v4                  | remotes.r.proto_ver is v4, so a message that the broker denies can be lost
            bridges.b.proto_ver = v3                  | bridges.b.proto_ver is v3, so a message that the broker denies can be lost
            """)
    void warnsOfLikelyMistakes(String setting, String warning) throws IOException {
        assertThat(load(setting).notices())
                .map(Notice::text)
                .singleElement()
                .asString()
                .contains(warning)
                .doesNotContain("s3cret");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bridges.b.filter_topic = other",
                "bridges.b { remote = r }",
                "bridges.c { remote = r, filter_topic = c, remote_topic = d }",
                "remotes.r.username = a\nremotes.r.username = ${remotes.r.username}b",
                "notify.at = [r]\nnotify.at += local",
                "queues.listener.rules = [{ allow = true, topics = [\"$queue/a\"] }, { allow = false, topics = [b] }]",
                "remotes.r.username = \"'a';\" # it's; fine",
                "remotes.r.username = o'clock",
                "remotes.r.username =\n  \"\"\"a\nusername = 'b'\"\"\"",
                "bridges.b.filter_topic = \"geo/52.5,13.4/+\"",
                "bridges.b.remote_topic = \"$aws/rules/all\"",
                "bridges.c { remote = r, filter_topic = \"a/#\", remote_topic = \"devices/d/messages/events/\" }",
                "remotes.r.proto_ver = v5, bridges.b.proto_ver = v5",
                "remotes.r { clientid = device, keepalive_s = 300 }",
                "remotes.r.clientid_prefix = site7, notify.at = [r]",
                "remotes.r.keepalive_s = 300, bridges.c { source = r, remote = local, filter_topic = c, remote_topic = d }",
                "remotes.r.server = \"h:8883\", remotes.r.ssl { enable = true, verify = verify_peer }",
                "# CRLF\r\nlocal.username = a\r\n"
            })
    void doesNotWarnOfDeliberateSettings(String settings) throws IOException {
        assertThat(load(settings).notices()).isEmpty();
    }

    @Test
    void findsRepeatedKeysInJson() throws IOException {
        Path file = Files.writeString(
                directory.resolve("c.json"), "{\n\"local\": {\n\"username\": \"a\",\n\"username\": \"b\"}}");

        assertThat(ConfigurationLoader.ofFile(file, null, name -> null).notices())
                .map(Notice::text)
                .singleElement()
                .asString()
                .startsWith("username is set on line 3 and again on line 4");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\n"})
    void readsCarriageReturnsAsLineEnds(String appended) throws IOException {
        Path file =
                Files.writeString(directory.resolve("cr.conf"), ("# Site 7\n" + BASE).replace('\n', '\r') + appended);

        assertThat(ConfigurationLoader.ofFile(file, null, name -> null)).isEqualTo(load(""));
    }

    @Test
    void editsAFileWithCarriageReturns() {
        assertThat(HoconEditor.edit("# Site 7\ra = 1\r", Map.of("a", 2))).contains("# Site 7\na = 2\n");
    }

    @Test
    void warnsOfACommentThatHidesALine() throws IOException {
        assertThat(load("# Account\rlocal.username = a\n").notices())
                .map(Notice::text)
                .singleElement()
                .asString()
                .startsWith("the comment on line 3 continues");
    }

    @Test
    void explainsAnUnquotedHashInYaml() throws IOException {
        Path file = Files.writeString(directory.resolve("c.yaml"), "bridges:\n  b:\n    filter_topic: #\n");

        assertThatThrownBy(() -> ConfigurationLoader.ofFile(file, null, name -> null))
                .hasMessageContaining("put a # in quotes");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bridges.mqtt.hub { enable = true, egress.local.topic = a }",
                "bridges.mqtt.hub { forwards = [{ local_topic = a }] }",
                "connectors.mqtt.hub.server = h"
            })
    void namesTheFormatOfOtherProducts(String settings) {
        assertThatThrownBy(() -> load(settings))
                .hasMessageContaining("format of EMQX 5 or NanoMQ")
                .hasMessageNotContaining("unknown key");
    }

    @Test
    void aBridgeCanBeNamedMqtt() throws IOException {
        assertThat(load("bridges.mqtt { remote = r, filter_topic = c, remote_topic = d, queue.sync = os }")
                        .bridges())
                .containsKey("mqtt");
    }

    @Test
    void quotedTextAndCommentsCauseNoWarning() throws IOException {
        Random random = new Random(11);
        List<String> pieces = List.of("a", "#", "//", "\"", "\\", " ", "${?X}", "=");
        for (int round = 0; round < 100; round++) {
            String text = random.ints(8, 0, pieces.size()).mapToObj(pieces::get).collect(Collectors.joining());

            assertThat(load("remotes.r.username = " + JsonMapper.shared().writeValueAsString(text) + " # " + text)
                            .notices())
                    .as(text)
                    .allMatch(notice ->
                            text.contains("${?X}") && notice.text().contains("has a placeholder that is not replaced"));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "a:;\tb: 1 | not tabs",
                "a:\u00a01;b: 2 | line 1 has a no-break space",
                "a: 1;a: 2 | repeated",
                "a: \"s3cret | not closed",
                "a: *s3cret | starts with",
                "a: [1 | bracket",
                "a:;  b: 1; c: 2 | indentation"
            })
    void yamlErrorsNameTheirCause(String text, String cause) {
        assertThatThrownBy(() -> ConfigFileFormats.parse("c.yaml", text.replace(';', '\n')))
                .hasMessageContaining(cause)
                .hasMessageNotContaining("s3cret");
    }

    @Test
    void passwordFilesAreUtf8WithAnOptionalByteOrderMark() throws IOException {
        Path file = directory.resolve("password");

        assertThat(SecretFiles.text(Files.writeString(file, "\uFEFFgrün\r\n"))).isEqualTo("grün");
        assertThatThrownBy(() -> SecretFiles.text(Files.writeString(file, "grün", StandardCharsets.UTF_16)))
                .hasMessageEndingWith("is not valid UTF-8");
    }

    @Test
    void checksCertificatesAndKeys() throws IOException {
        CertificateAuthority authority = CertificateAuthority.create(directory, "ca");
        KeyPairFiles own = authority.selfSigned("own");
        Path otherKey = CertificateAuthority.create(Files.createDirectory(directory.resolve("other")), "other")
                .selfSigned("other")
                .key();
        Path der = Files.write(directory.resolve("c.der"), new byte[] {0x30, -126, 1});
        Path encrypted = Files.writeString(
                directory.resolve("e.key"), Files.readString(own.key()).replace("BEGIN ", "BEGIN ENCRYPTED "));

        assertThat(problems(own.certificate(), own.key())).isEmpty();
        assertThat(problems(own.certificate(), otherKey)).contains("ssl.keyfile", "does not match");
        assertThat(problems(der, encrypted)).contains("c.der: it is not in PEM", "e.key: encrypted keys");
        assertThat(problems(own.key(), own.certificate()))
                .contains("ssl.certfile: cannot use", "ssl.keyfile: cannot use");
    }

    @Test
    void checkWarnsOfCertificatesThatExpireSoon() throws IOException {
        CertificateAuthority old = CertificateAuthority.expiringIn(Duration.ofHours(1), directory, "old");
        KeyPairFiles own = old.issueExpiringIn(Duration.ofHours(2), "site7");
        assertThat(problems(own.certificate(), own.key())).contains("remotes.r: the certificate 'CN=site7' expires at");

        Path trusted = Files.createDirectory(directory.resolve("trusted"));
        String settings = "remotes.r.ssl { enable = true, cacertdir = \"%s\" }".formatted(trusted);
        assertThat(CredentialFiles.check(load(settings), any -> true).toString())
                .contains("contains no readable PEM certificate");
        Files.copy(old.certificate(), trusted.resolve("old.pem"));
        assertThat(CredentialFiles.check(load(settings), any -> true).toString())
                .contains("the CA certificate 'CN=old' expires at");
        CertificateAuthority.create(trusted, "successor");
        assertThat(CredentialFiles.check(load(settings), any -> true)).isEmpty();
    }

    private String problems(Path certificate, Path key) throws IOException {
        return CredentialFiles.check(
                        load("remotes.r.ssl { enable = true, certfile = \"%s\", keyfile = \"%s\" }"
                                .formatted(certificate, key)),
                        any -> true)
                .stream()
                .map(Notice::text)
                .collect(Collectors.joining("\n"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "fleet.source = absent | must be local, or a name in remotes",
                "fleet { source = local, topic = \"sites/#\" } | must have '+' for the site's name",
                "fleet.source = r, remotes.r { server = h, clientid = x } | needs a connection of its own",
                "notify { at = [r], state_topic = s }, remotes.r { server = h, clientid = x } | needs a second connection",
                "notify { state_topic = s, state_remote = absent } | must be a name in remotes",
                "notify { topic = s, state_topic = s/report } | must differ from notify.topic",
                "notify.state_topic = \"s/+\" | without the wildcards"
            })
    void refusesFleetSettingsThatCannotWork(String text, String problem) {
        assertThatThrownBy(() -> load(text)).hasMessageContaining(problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            local.auth_data_file = t                                 | local.auth_method: is required
            local { auth_method = M, proto_ver = v4 }                | local.auth_method: needs MQTT 5
            remotes.r { auth_method = M, profile = azure-iot-hub }   | remotes.r.auth_method: needs MQTT 5
            remotes.r.auth_method = M, bridges.b.proto_ver = v4      | bridges.b.proto_ver: must be v5
            remotes.r.auth_method = M, bridges.b { proto_ver = v5, proto_fallback = true } | proto_fallback: must be false
            """)
    void refusesATokenThatCannotBeSent(String text, String problem) {
        assertThatThrownBy(() -> load(text)).hasMessageContaining(problem);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.5", "0.0005", "30"})
    void aRateCanBeAFraction(String rate) throws IOException {
        Configuration loaded = load("bridges.b.max_publish_rate = " + rate);

        assertThat(loaded.bridges().get("b").maxPublishRate()).isEqualTo(Double.parseDouble(rate));
        assertThat(ConfigurationSources.hocon("")
                        .loader()
                        .load(EffectiveConfiguration.of(loaded))
                        .bridges())
                .isEqualTo(loaded.bridges());
        assertThatThrownBy(() -> load("bridges.b.max_publish_rate = 0.00001")).hasMessageContaining("at least 0.0001");
    }

    @Test
    void canaryTopicsHaveNoWildcards() throws IOException {
        assertThat(load("canary.topics = [a, b]").canary().topics()).containsExactly("a", "b");
        assertThatThrownBy(() -> load("canary.topics = [\"a/#\"]")).hasMessageContaining("without wildcards");
    }
}
