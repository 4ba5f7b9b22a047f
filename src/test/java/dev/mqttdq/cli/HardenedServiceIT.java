package dev.mqttdq.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands against a service with TLS, whose private certificate does not name localhost. */
@Tag("slow")
class HardenedServiceIT {

    private final Map<String, String> variables = new HashMap<>(Map.of(
            "SPRING_SECURITY_USER_NAME", StatusApi.USERNAME, "SPRING_SECURITY_USER_PASSWORD", StatusApi.PASSWORD));

    @Test
    void commandsWorkOrNameTheCause(@TempDir Path directory) {
        CertificateAuthority authority = CertificateAuthority.create(directory, "site");
        KeyPairFiles keys = authority.issue("gateway.example.com");
        try (Mosquitto local = Mosquitto.started();
                Publisher publisher = Publisher.to(local);
                ServiceProcess service = ServiceProcess.builder("hardened", directory.resolve("data"))
                        .property("mqtt-dq.local.server", local.address())
                        .property("mqtt-dq.listener.enabled", "false")
                        .property("server.ssl.certificate", "file:" + keys.certificate())
                        .property("server.ssl.certificate-private-key", "file:" + keys.key())
                        .property("management.server.ssl.enabled", "false")
                        .start()
                        .awaitReady()) {
            variables.put("SERVER_PORT", Integer.toString(service.port()));
            assertThat(run(ExitCode.UNREACHABLE, "status")).contains("requires TLS", "--cacert");
            assertThat(run(ExitCode.UNREACHABLE, "status --url=https://localhost:" + service.port()))
                    .contains("is not trusted", "--cacert");
            assertThat(run(
                            ExitCode.UNREACHABLE,
                            "status --cacert=" + authority.issue("other").certificate()))
                    .contains("is not trusted");
            assertThat(run(ExitCode.UNREACHABLE, "status --cacert=" + authority.certificate()))
                    .contains("names another host");
            assertThat(run(ExitCode.USAGE, "status --cacert=" + keys.key())).contains("no PEM certificate");
            assertThat(run(ExitCode.OK, "status --cacert=" + keys.certificate()))
                    .contains("Status: ok");

            variables.put("SERVER_SSL_CERTIFICATE", "file:" + keys.certificate());
            createsQueuesAndDeletesMessages(publisher);

            for (String wrong : List.of(
                    "https://localhost:" + service.port() + "/ui/", "http://localhost:" + service.managementPort())) {
                String trust = wrong.startsWith("https") ? " --cacert=" + keys.certificate() : "";
                assertThat(run(ExitCode.INVALID, "status --url=" + wrong + trust))
                        .contains("not the management port), without /ui/");
            }

            String drain = "drain --port=" + service.managementPort();
            assertThat(run(ExitCode.UNREACHABLE, drain)).contains("does not use TLS");
            variables.put("MANAGEMENT_SERVER_SSL_ENABLED", "false");
            assertThat(run(ExitCode.OK, drain)).contains("queue jobs: drained");
        }
    }

    private void createsQueuesAndDeletesMessages(Publisher publisher) {
        assertThat(run(ExitCode.OK, "queues create state state/# is_lastvalue=true"))
                .contains("Created queue state (last-value, source local).");
        assertThat(run(ExitCode.OK, "queues create jobs jobs/#"))
                .contains("Created queue jobs (regular, source local).")
                .doesNotContain("last-value");
        assertThat(run(ExitCode.OK, "queues update jobs limits.max_message_count=50"))
                .contains("Updated queue jobs.");
        assertThat(run(ExitCode.OK, "queues update jobs max_deliveries=3 --json"))
                .containsPattern("max_message_count\" ?: 50");
        assertThat(run(ExitCode.INVALID, "queues update absent max_deliveries=3"))
                .contains("HTTP 404");
        publisher.publishEach(3, 1, "jobs/a", "jobs/b");
        await().until(() -> run(ExitCode.OK, "messages export jobs --queue").contains("Exported 6"));

        String delete = "messages delete jobs --queue";
        for (String ambiguous : new String[] {"", " --topic=", " --topic=# --id=0-0"}) {
            assertThat(run(ExitCode.USAGE, delete + ambiguous)).contains("either --topic or --id");
        }
        assertThat(run(ExitCode.OK, delete + " --dead --topic=#")).startsWith("Deleted 0 ");
        assertThat(run(ExitCode.OK, delete + " --topic=jobs/b")).startsWith("Deleted 3 ");
        assertThat(run(ExitCode.OK, delete + " --id=0-0 --id=0-99"))
                .isEqualTo("Deleted 0-0: jobs/a\nDeleted 1 of 2 messages.\n");
        assertThat(run(ExitCode.OK, delete + " --topic=#")).startsWith("Deleted 2 ");
    }

    private String run(int exitCode, String command) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream print = new PrintStream(output, true, StandardCharsets.UTF_8);
        int actual =
                new CommandLine(InputStream.nullInputStream(), print, print, variables::get).run(command.split(" "));
        String text = output.toString(StandardCharsets.UTF_8);
        assertThat(actual).as(text).isEqualTo(exitCode);
        return text;
    }
}
