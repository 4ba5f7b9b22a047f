package dev.mqttdq.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Debian package in a booted Debian system, which shares the test's network. */
@InContainerSandbox
class SystemdIT {

    private static final String CONFIG = "/etc/mqtt-dq/bridges.conf";
    private static final String SPRING_CONFIG = "/etc/mqtt-dq/application.yaml";

    @AutoClose
    private final Mosquitto local = Mosquitto.started();

    @AutoClose
    private final Mosquitto cloud = Mosquitto.started();

    @TempDir
    private Path directory;

    private Process machine;

    @BeforeEach
    void boot() throws IOException {
        Script.run("""
                mkdir -p /run/guest/root /run/guest/changes /run/guest/work
                mount -t overlay overlay -o "lowerdir=$SANDBOX_DEBIAN,upperdir=/run/guest/changes,workdir=/run/guest/work" /run/guest/root
                cp target/mqtt-dq.deb /run/guest/root
                """);
        machine = new ProcessBuilder(
                        "systemd-nspawn",
                        "--register=no",
                        "--keep-unit",
                        "--link-journal=no",
                        "--console=passive",
                        "--resolv-conf=off",
                        "--rlimit=RLIMIT_NOFILE=1024:20000",
                        "--boot",
                        "--directory=/run/guest/root")
                .redirectErrorStream(true)
                .redirectOutput(new File("target/systemd-guest.log"))
                .start();
        await().untilAsserted(() -> guest("systemctl is-active multi-user.target"));
    }

    @AfterEach
    void powerOff() throws IOException {
        try {
            System.out.println(journal("debug"));
        } finally {
            machine.destroy();
            machine.onExit().join();
        }
    }

    /** One scenario, because each start takes long. */
    @Test
    void reportsStartsReloadsAndProblemsThroughSystemd() throws IOException {
        guest("dpkg --install /mqtt-dq.deb; install -d -o mqtt-dq /srv/queue");

        failsToStartWithAnInvalidFile();
        isReadyWhenTheStartReturns();
        reportsTheResultOfAReload();
        namesTheDropIns();
        usesNativeCryptographyInTheSandbox();

        assertThat(guest("systemctl stop mqtt-dq; systemctl show -p Result mqtt-dq"))
                .isEqualTo("Result=success\n");
    }

    private void failsToStartWithAnInvalidFile() throws IOException {
        write(CONFIG, "bridges.typo.pool_size = many");

        guest("! systemctl start mqtt-dq");
        guest("systemctl stop mqtt-dq");

        awaitJournal("err", "bridges.typo.pool_size");
    }

    private void isReadyWhenTheStartReturns() throws IOException {
        int port = Ports.free();
        write(CONFIG, "bridges {}");
        write(SPRING_CONFIG, """
                management.server.port: %d
                spring.ssl.bundle.jks.tpm.keystore: {type: PKCS11, provider: SunPKCS11-token}
                """.formatted(port));

        guest("systemctl enable --now mqtt-dq");

        assertThat(Script.run("curl -sS http://127.0.0.1:$1/actuator/health/readiness", port))
                .contains("UP");
        awaitJournal("info", "Web UI and REST API");
        assertThat(journal("warning")).doesNotContain("Web UI and REST API");
    }

    private void reportsTheResultOfAReload() throws IOException {
        write(CONFIG, bridge("up", "pool_size = many"));
        guest("! systemctl reload mqtt-dq");
        awaitJournal("err", "Configuration rejected");

        write(CONFIG, bridge("up", ""));
        write(SPRING_CONFIG, "a: 1\npassword: hunter2: x\n");
        guest("! systemctl reload mqtt-dq");
        assertThat(guest("journalctl -t mqtt-dq"))
                .contains("check application.yaml")
                .doesNotContain("hunter2");

        write(SPRING_CONFIG, "");
        guest("systemctl reload mqtt-dq");
        await().untilAsserted(() -> guest("mqtt-dq verify up devices/test"));
    }

    private void namesTheDropIns() throws IOException {
        write(CONFIG, bridge("elsewhere", "queue.base_dir = \"/srv/queue\""));
        awaitJournal("warning", "ReadWritePaths=");
        assertThat(guest("mqtt-dq status || true")).contains("PrivateDevices=no");

        String dropIn = ManualPage.read(Path.of("docs/install/systemd-recipes.md")).blocks("ini").stream()
                .filter(block -> block.contains("[Service]"))
                .collect(Collectors.joining());
        guest("groupadd --system tss");
        write("/etc/mqtt-dq/cloud-password", "secret");
        guest("mkdir /etc/systemd/system/mqtt-dq.service.d");
        write("/etc/systemd/system/mqtt-dq.service.d/override.conf", dropIn);
        guest("systemctl daemon-reload; systemctl restart mqtt-dq");

        await().untilAsserted(() -> guest("mqtt-dq verify elsewhere devices/test"));
        write(CONFIG, bridge("up", "") + "remotes.cloud { username = site, password = \"${EMQXDQ_CLOUD_PASSWORD}\" }");
        guest("systemctl reload mqtt-dq");
    }

    private void usesNativeCryptographyInTheSandbox() throws IOException {
        CertificateAuthority authority = CertificateAuthority.create(directory, "ca");
        try (Mosquitto secure =
                Mosquitto.builder().tls(authority.issue("127.0.0.1")).build()) {
            secure.start();
            write("/etc/mqtt-dq/ca.crt", Files.readString(authority.certificate()));
            write(CONFIG, bridge("up", "") + """
                    remotes.cloud { server = "127.0.0.1:%d", ssl { enable = true, cacertfile = "/etc/mqtt-dq/ca.crt" } }
                    """.formatted(secure.tlsPort()));
            guest("systemctl reload mqtt-dq");

            await().untilAsserted(() -> guest("mqtt-dq verify up devices/test"));
            guest("grep libcrypto-provider /proc/$(systemctl show --value -p MainPID mqtt-dq)/maps");
            assertThat(journal("warning")).doesNotContain("slower cryptography");
        }
    }

    private String bridge(String name, String settings) {
        return """
                local.server = "%s"
                remotes.cloud.server = "%s"
                bridges.%s { remote = cloud, filter_topic = "devices/#", remote_topic = "${topic}", %s }
                """.formatted(local.address(), cloud.address(), name, settings);
    }

    private void awaitJournal(String priority, String text) {
        await().untilAsserted(() -> assertThat(journal(priority)).contains(text));
    }

    private String journal(String priority) throws IOException {
        return guest("journalctl -u mqtt-dq -p " + priority);
    }

    private void write(String file, String text) throws IOException {
        guest("umask 022; cat >%s <<'END'\n%s\nEND".formatted(file, text));
    }

    private String guest(String script) throws IOException {
        return Script.run(
                "init=$(pgrep -x -P $1 systemd); nsenter --all --target $init env -i PATH=/usr/sbin:/usr/bin sh -ec \"$2\"",
                machine.pid(),
                script);
    }
}
