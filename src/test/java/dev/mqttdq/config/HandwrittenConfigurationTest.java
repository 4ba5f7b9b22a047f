package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.source.ConfigFileFormats;
import dev.mqttdq.config.source.SecretFiles;
import dev.mqttdq.config.validation.CredentialFiles;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

/** Configuration as people type it. */
class HandwrittenConfigurationTest {

    private static final String BASE =
            "remotes.r.server = h\nbridges.b { remote = r, filter_topic = a, remote_topic = b }\n";

    @TempDir
    Path directory;

    private Configuration load(String settings) throws IOException {
        return ConfigurationLoader.ofFile(
                Files.writeString(directory.resolve("c.conf"), BASE + settings), name -> null);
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
            remotes.r.server = "mqtts://x"            | remotes.r { server = "x:8883", ssl.enable = true }
            local.server = "ws://x:81/Up"             | local { server = "x:81", transport = ws, path = "/Up" }
            """)
    void acceptsUnambiguousSpellings(String spelling, String canonical) throws IOException {
        assertThat(load(spelling)).isEqualTo(load(canonical));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bridges.b.keepalive_s = 1500ms                        | keepalive_s
            bridges.b.pool_size = 3s                              | pool_size
            bridges.b.proto_ver = 3                               | proto_ver
            bridges.b.queue.max_age = 1 month                     | max_age
            remotes.r { server = "mqtts://x", ssl.enable = no }   | contradicts the mqtts:// URL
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
            remotes.r.password = ${?EMQXDQ_PW}        | write "${EMQXDQ_PW}"
            bridges.b.queue.max_age = 3600            | read as 3600 milliseconds
            bridges.b.queue.max_total_bytes = 500     | read as 500 bytes
            remotes.r.ssl.verify = verify_peer        | remotes.r.ssl.enable is false
            bridges.b.filter_topic = "spBv1.0/#"      | buffer_pool_size = 1
            """)
    void warnsOfLikelyMistakes(String setting, String warning) throws IOException {
        assertThat(load(setting).notices())
                .map(Notice::text)
                .singleElement()
                .asString()
                .contains(warning)
                .doesNotContain("s3cret");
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
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "a:;\tb: 1 | not tabs",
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

    private String problems(Path certificate, Path key) throws IOException {
        return CredentialFiles.check(load("remotes.r.ssl { enable = true, certfile = \"%s\", keyfile = \"%s\" }"
                        .formatted(certificate, key)))
                .stream()
                .map(Notice::text)
                .collect(Collectors.joining("\n"));
    }

    @Test
    void canaryTopicsHaveNoWildcards() throws IOException {
        assertThat(load("canary.topics = [a, b]").canary().topics()).containsExactly("a", "b");
        assertThatThrownBy(() -> load("canary.topics = [\"a/#\"]")).hasMessageContaining("without wildcards");
    }
}
