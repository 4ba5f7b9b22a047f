package dev.mqttdq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.manual.ManualPage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/** A pipeline checks a file strictly, although its runner has neither the secrets nor the certificates. */
class PortableCheckTest {

    @TempDir
    Path directory;

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();

    private int check(String settings, String... options) throws IOException {
        Path file = Files.writeString(directory.resolve("bridges.conf"), settings);
        PrintStream both = new PrintStream(output, true, StandardCharsets.UTF_8);
        String[] arguments = Stream.concat(Stream.of("check", "--strict", file.toString()), Stream.of(options))
                .toArray(String[]::new);
        return new CommandLine(InputStream.nullInputStream(), both, both, name -> null).run(arguments);
    }

    private String printed() {
        return output.toString(StandardCharsets.UTF_8).replace(directory + "/", "");
    }

    private static String production() throws IOException {
        return ManualPage.read(Path.of("docs/production.md")).blocks("hocon").get(0);
    }

    @Test
    void theProductionFileFailsWithoutTheOption() throws IOException {
        assertThat(check(production())).isEqualTo(ExitCode.INVALID);
    }

    @Test
    void theProductionFilePassesAndListsWhatWasSkipped() throws IOException {
        assertThat(check(production(), "--portable")).isEqualTo(ExitCode.OK);

        assertThat(printed())
                .isEqualTo(ManualPage.read(Path.of("docs/operations/checking-in-ci.md"))
                        .blocks("text")
                        .get(0));
    }

    @Test
    void jsonListsWhatWasSkipped() throws IOException {
        check(production(), "--portable", "--json");

        assertThat(JsonMapper.shared().readTree(printed()).path("skipped").toString())
                .contains("EMQXDQ_CLOUD_PASSWORD", "/etc/mqtt-dq/ca.crt");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "remotes.cloud.server = \"${EMQXDQ_SERVER}\"",
                "remotes.cloud.clientid_prefix = \"${EMQXDQ_PREFIX}\"",
                "remotes.cloud.proxy = \"${EMQXDQ_PROXY}\"",
                "remotes.cloud.fallback_servers = \"${EMQXDQ_STANDBY}\"",
                "bridges.to-cloud.queue.max_total_bytes = \"${EMQXDQ_LIMIT}\"",
                "remotes.cloud.ssl { cacertfile = \"${EMQXDQ_CA}\", certfile = /etc/c.crt, keyfile = /etc/c.key }",
                "remotes.cloud.max_packet_size = 200MB",
                "bridges.to-cloud.remote_topic = \"${EMQXDQ_TOPIC}\"",
                "bridges.to-cloud.filter_topic = \"${EMQXDQ_FILTER}\"",
                "bridges.to-cloud.exclude_topic = \"${EMQXDQ_PRIVATE}\"",
                "bridges.commands.strip_prefix = \"${EMQXDQ_SITE}\"",
                """
                queues.declare.jobs { topic_filter = "jobs/#", is_lastvalue = false }
                listener {
                  ssl { certfile = /etc/l.crt, keyfile = /etc/l.key }, password_file = /etc/users
                  users.worker = "${EMQXDQ_HASH}", rules = [{ allow = true, username = worker, topics = ["$queue/jobs"] }]
                }"""
            })
    void whatOnlyTheTargetKnowsCausesNoWarning(String more) throws IOException {
        int exitCode = check(production() + more, "--portable");

        assertThat(exitCode).as(printed()).isEqualTo(ExitCode.OK);
    }

    @ParameterizedTest
    @ValueSource(strings = {"remotes.cloud.ssl.verify = verify_none", "bridges.to-cloud.pool_sise = 2"})
    void aMistakeInTheFileStillFails(String mistake) throws IOException {
        assertThat(check(production() + mistake, "--portable")).isEqualTo(ExitCode.INVALID);
    }

    @Test
    void theEnvironmentOfThisMachineCannotCountToo() throws IOException {
        assertThat(check(production(), "--portable", "--with-environment")).isEqualTo(ExitCode.USAGE);
    }
}
