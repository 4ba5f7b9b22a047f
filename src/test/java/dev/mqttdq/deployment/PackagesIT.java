package dev.mqttdq.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.marcnuri.helm.Helm;
import dev.mqttdq.api.Browser;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Releases;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** From each package, outside the checkout, to a verified message. */
@Tag("system")
@RequiresPrograms({"mosquitto", "tar"})
@Tag("containers")
class PackagesIT {

    private static final String AS_SERVICE = "setpriv --reuid mqtt-dq --regid mqtt-dq --init-groups ";

    private final Mosquitto local = Mosquitto.builder().build();
    private final Mosquitto remote =
            Mosquitto.builder().acl("topic readwrite site/devices/verify").build();
    private final List<Integer> ports = Ports.free(2);
    private final List<Process> processes = new ArrayList<>();

    @TempDir
    private Path directory;

    /** Precedes each shell, to run it in the system that has the package. */
    private List<String> enter = List.of();

    @BeforeEach
    void start() {
        local.start();
        remote.start();
    }

    @AfterEach
    void stop() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        local.close();
        remote.close();
    }

    @Test
    void tarball() throws IOException {
        run(
                0,
                "mkdir 'my apps' bin; tar -xzf \"$TARGET/mqtt-dq.tar.gz\" -C 'my apps'; ln -s '../my apps/mqtt-dq/bin/mqtt-dq' bin");
        run(0, "mqtt-dq check 'my apps/mqtt-dq/examples/bridges.conf'");
        assertHasManualAndMonitoring("my apps/mqtt-dq");
        assertThat(run(127, "JAVA_HOME=$PWD/none mqtt-dq version")).contains("Install Java 17");

        run(0, "env HOME=\"$PWD\" mqtt-dq build-archive");
        // With -Xshare:on, Java refuses to start if it cannot use the archive.
        importStartAndVerify(
                "bridges.conf",
                "env HOME=\"$PWD\" JAVA_OPTIONS='-Xshare:on -Xlog:class+load:file=loaded' mqtt-dq --config=bridges.conf");
        run(0, "test -s .cache/mqtt-dq-*/app/mqtt-dq.jsa");
        run(0, "grep -F 'send.Transmission source: shared objects file' loaded");

        assertThat(directory.resolve("data")).isNotEmptyDirectory();
    }

    /** Builds the last commit, not the working tree. */
    @Test
    @RequiresPrograms({"git", "sha256sum"})
    void releaseBuiltFromACloneBridgesThroughAnOutage() throws IOException {
        String version = VersionTest.projectVersion();
        run(0, "git clone -q \"file://$(dirname \"$TARGET\")\" clone");
        String commit = run(0, "git -C clone rev-parse HEAD").substring(0, 7);
        String documented = ManualPage.read(Path.of("docs/install/systemd-recipes.md"))
                .section("Release files")
                .blocks("sh")
                .get(0);
        ProcessBuilder build = shell("cd clone\n" + documented);
        // Maven needs the user's settings and repository.
        build.environment().putAll(System.getenv());

        assertThat(run(0, build).lines().filter(line -> line.endsWith(": OK")))
                .containsExactlyInAnyOrder(
                        Stream.of("-%s.jar", "-%s.tar.gz", "_%s_all.deb", "-%s.cdx.json", "-%s-chart.tgz")
                                .map(name -> "mqtt-dq" + name.formatted(version) + ": OK")
                                .toArray(String[]::new));
        assertThat(directory.resolve("clone/target/test-classes")).doesNotExist();
        assertThat(new Helm(directory.resolve("clone/target/release/mqtt-dq-" + version + "-chart.tgz"))
                        .template()
                        .withKubeVersion("1.30.0")
                        .call())
                .contains("image: \"mqtt-dq:" + version + "\"");

        run(0, "tar -xzf clone/target/release/*.tar.gz; rm -rf clone");
        assertThat(run(0, "mqtt-dq/bin/mqtt-dq version")).isEqualTo("mqtt-dq %s (commit %s)\n", version, commit);
        bridgeThroughAnOutage("mqtt-dq/bin/mqtt-dq");
    }

    /** The remote is unreachable, and the service is killed while it holds the backlog. */
    private void bridgeThroughAnOutage(String launcher) throws IOException {
        StatusApi status = new StatusApi(ports.get(0));
        String start = "env SPRING_SECURITY_USER_NAME=%s SPRING_SECURITY_USER_PASSWORD=%s %s --config=bridges.conf"
                .formatted(StatusApi.USERNAME, StatusApi.PASSWORD, launcher);
        try (Mosquitto cloud = Mosquitto.started();
                TcpProxy link = TcpProxy.to(cloud);
                Subscriber subscriber = Subscriber.to(cloud, "#");
                Publisher publisher = Publisher.to(local)) {
            Files.writeString(directory.resolve("bridges.conf"), """
                    local.server = "%s"
                    remotes.cloud.server = "%s"
                    bridges.up { remote = cloud, proto_ver = v5, filter_topic = "devices/#", remote_topic = "${topic}" }
                    """.formatted(local.address(), link.address()));
            Process service = startService(start);
            status.awaitOk("up");
            publisher.publishEach(100, 1, "devices/a");
            status.await("up", stats -> stats.publish() == 100);

            link.refuse();
            publisher.publishEach(400, 1, "devices/a");
            assertThat(status.await("up", stats -> stats.enqueue() == 500).publish())
                    .isEqualTo(100);
            service.destroyForcibly().onExit().join();
            startService(start);
            link.accept();

            MessageLog log = subscriber.awaitDistinct(500);
            assertThat(log.missing(publisher.acknowledged(), topic -> topic)).isEmpty();
            assertThat(log.outOfOrder()).isEmpty();
        }
    }

    private void assertHasManualAndMonitoring(String home) throws IOException {
        run(0, """
                cd '%s'
                ls README.md docs/install/systemd.md grafana/alerts.yaml grafana/dashboard.json
                test ! -e docs/internals
                test -x grafana/sites.sh
                """.formatted(home));
    }

    @Test
    @RequiresPrograms({"dpkg", "unshare", "nsenter", "setpriv", "git"})
    void debianPackageUpgradesTheSnapshotVersion() throws Exception {
        Path snapshot = Releases.source("423ecbbd").resolve("target/mqtt-dq.deb");
        Files.copy(snapshot, directory.resolve("earlier.deb"));
        enterDisposableSystem();
        run(0, "dpkg --force-depends -i /earlier.deb; echo '# edited' >> /etc/mqtt-dq/bridges.conf");
        assertThat(run(0, "dpkg-query -Wf '${Version}' mqtt-dq")).isEqualTo("0.1.0~SNAPSHOT");

        String files = "cd /etc/mqtt-dq; ls; stat -c '%U:%G %a %F' . *; cat *";
        String before = run(0, files);

        run(0, "dpkg --force-depends --refuse-downgrade -i /mqtt-dq.deb");

        assertThat(run(0, "mqtt-dq version")).startsWith("mqtt-dq " + VersionTest.projectVersion() + " ");
        assertThat(run(0, "cat /etc/mqtt-dq/bridges.conf")).endsWith("# edited\n");
        assertThat(run(0, files)).isEqualTo(before);

        run(
                0,
                ManualPage.read(Path.of("docs/install/systemd-recipes.md"))
                        .section("Permissions")
                        .blocks("sh")
                        .get(0));
        assertOnlyTheConfigurationIsWritable();
        run(0, "dpkg --purge mqtt-dq; test ! -e /etc/mqtt-dq");
    }

    @Test
    @RequiresPrograms("lintian")
    void debianPackagePassesLintian() throws Exception {
        run(
                0,
                "lintian --fail-on error,warning "
                        + Path.of("target", "mqtt-dq.deb").toAbsolutePath());
    }

    @Test
    @RequiresPrograms({"dpkg", "unshare", "nsenter", "setpriv"})
    void debianPackage() throws Exception {
        enterDisposableSystem();

        run(0, "dpkg --force-depends -i /mqtt-dq.deb");
        assertThat(run(0, "stat -Lc '%U:%G %a' /var/lib/mqtt-dq /etc/mqtt-dq/bridges.conf /etc/mqtt-dq/environment")
                        .lines())
                .containsExactly("mqtt-dq:mqtt-dq 700", "mqtt-dq:mqtt-dq 640", "root:root 600");
        assertThat(run(0, "grep mqtt-dq /systemctl.log").lines()).containsExactly("try-restart mqtt-dq.service");

        assertHasManualAndMonitoring("/opt/mqtt-dq");
        assertCommandsReadTheServiceEnvironment();

        importStartAndVerify("/etc/mqtt-dq/bridges.conf", serviceCommand());

        String data = run(0, "find /var/lib/mqtt-dq -type f | sort");
        run(0, "dpkg --force-depends -i /mqtt-dq.deb; dpkg --remove mqtt-dq; test ! -e /usr/bin/mqtt-dq");
        assertThat(run(0, "cat /etc/mqtt-dq/bridges.conf /systemctl.log"))
                .contains(remote.address(), "stop mqtt-dq.service")
                .doesNotContain("disable");
        String enabled = "/etc/systemd/system/multi-user.target.wants/mqtt-dq.service";
        run(0, "mkdir -p $(dirname %1$s); ln -s /usr/lib/systemd/system/mqtt-dq.service %1$s".formatted(enabled));

        run(0, "rm /systemctl.log; printf '#!/bin/sh\\nexit 101\\n' > /policy; install /policy /usr/sbin/policy-rc.d");
        run(0, "dpkg --force-depends -i /mqtt-dq.deb; dpkg --remove mqtt-dq; test -L " + enabled);
        assertThat(run(0, "cat /systemctl.log"))
                .as("calls that policy-rc.d forbids")
                .doesNotContain("mqtt-dq");

        run(0, "touch /etc/mqtt-dq/bridges.conf.1.bak; dpkg --purge mqtt-dq; test ! -e /etc/mqtt-dq");
        run(0, "test ! -L " + enabled);
        String copyOfConfiguration = "/var/lib/mqtt-dq/last-good-file.json\n";
        assertThat(data).contains(copyOfConfiguration);
        assertThat(run(0, "find /var/lib/mqtt-dq -type f -user mqtt-dq | sort"))
                .isNotEmpty()
                .isEqualTo(data.replace(copyOfConfiguration, ""));
    }

    @Test
    @RequiresPrograms({"dpkg", "unshare", "nsenter", "setpriv"})
    void newDebianInstallationGetsFromTheFirstRunToAVerifiedMessage() throws Exception {
        Browser.assumeThere();
        CertificateAuthority authority = CertificateAuthority.create(directory, "ca");
        enterDisposableSystem();
        assertThat(run(0, "dpkg --force-depends -i /mqtt-dq.deb")).contains("/etc/mqtt-dq/environment");
        assertOnlyTheConfigurationIsWritable();
        run(0, "cat > /etc/mqtt-dq/ca.crt <<'END'\n" + Files.readString(authority.certificate()) + "\nEND");
        String password = run(0, "sed -n 's/^SPRING_SECURITY_USER_PASSWORD=//p' /etc/mqtt-dq/environment")
                .strip();
        assertThat(password).matches("[0-9a-f]{32}");
        Process service = startService("env $(grep -v '^#' /etc/mqtt-dq/environment) " + serviceCommand());

        try (Mosquitto cloud = Mosquitto.builder()
                .user("site", "remote-secret")
                .tls(authority.issue("localhost"))
                .build()) {
            cloud.start();
            Browser.run(
                    "first-run.mjs",
                    ports.get(0),
                    "user",
                    password,
                    stage -> "localhost:%d\n%s\n/etc/mqtt-dq/ca.crt".formatted(cloud.tlsPort(), local.address()));

            assertThat(run(0, "unset SPRING_SECURITY_USER_PASSWORD; mqtt-dq status"))
                    .contains("Status: ok", "to-cloud");
            assertThat(cloud.log()).containsPattern(" as dq-[0-9a-f]{8}-to-cloud-0 \\(p5");
        }
        assertThat(run(0, "cat /etc/mqtt-dq/bridges.conf"))
                .contains("remote-secret", "\nlistener.address = \"127.0.0.1\"");
        // The kernel lists 127.0.0.1 as 0100007F, and the state LISTEN as 0A.
        for (int port : ports) {
            assertThat(run(0, "cat /proc/net/tcp*")).containsPattern("0100007F:%04X 0+:0000 0A".formatted(port));
        }

        service.destroy();
        service.onExit().join();
        run(0, "ls /etc/mqtt-dq/writable/*.bak; dpkg --purge mqtt-dq");
        assertThat(run(0, "ls -A /etc/mqtt-dq").lines()).containsExactly("ca.crt");
        run(1, "grep -r -e remote-secret -e " + password + " /var/lib/mqtt-dq");
    }

    /** The unit's command, run as its user. */
    private String serviceCommand() throws IOException {
        return AS_SERVICE
                + run(0, "cat /usr/lib/systemd/system/mqtt-dq.service")
                        .replace("\\\n", "")
                        .replaceFirst("(?s).*\nExecStart=([^\n]*).*", "$1");
    }

    /** Root reads the environment file, so the service must not be able to change or replace it. */
    private void assertOnlyTheConfigurationIsWritable() throws IOException {
        assertThat(run(0, AS_SERVICE + "find /etc/mqtt-dq /opt/mqtt-dq ! -type l -writable")
                        .lines())
                .containsExactly("/etc/mqtt-dq/writable", "/etc/mqtt-dq/writable/bridges.conf");
    }

    /** A stand-in for Java prints the variables that the launcher passes. */
    private void assertCommandsReadTheServiceEnvironment() throws IOException {
        run(0, """
                mkdir -p /fake/bin; printf '#!/bin/sh\\nenv\\n' > /fake/bin/java; chmod +x /fake/bin/java
                cat >> /etc/mqtt-dq/environment <<'END'
                SPRING_SECURITY_USER_PASSWORD=earlier
                SPRING_SECURITY_USER_PASSWORD=a $(b) c=d
                EMQXDQ_SINGLE='a \\ "b"'
                EMQXDQ_DOUBLE="a \\"b\\" \\c"
                EMQXDQ_CRLF="a"\r
                SERVER_PORT=1
                END
                """);
        String launcher = "unset SPRING_SECURITY_USER_PASSWORD; JAVA_HOME=/fake mqtt-dq ";

        assertThat(run(0, launcher + "status").lines())
                .contains(
                        "SPRING_SECURITY_USER_PASSWORD=a $(b) c=d",
                        "EMQXDQ_SINGLE=a \\ \"b\"",
                        "EMQXDQ_DOUBLE=a \"b\" \\c",
                        "EMQXDQ_CRLF=a",
                        "SERVER_PORT=" + ports.get(0));
        for (String arguments : List.of("", "--config=other.conf", "status --url=http://localhost:1")) {
            assertThat(run(0, launcher + arguments)).doesNotContain("PASSWORD", "EMQXDQ_");
        }
    }

    /**
     * A copy-on-write view of this machine in a private mount namespace, with a systemctl that only records its calls.
     */
    private void enterDisposableSystem() throws Exception {
        Programs.assumeInstalled(Programs.succeeds("unshare", "--mount", "true"), "unshare with root privileges");
        Files.copy(Path.of("target", "mqtt-dq.deb"), directory.resolve("mqtt-dq.deb"));
        enter = List.of("unshare", "--mount");
        Process holder = shell("""
                mkdir system; mount -t tmpfs tmpfs system; cd system; mkdir upper work root
                mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
                mount -t proc proc root/proc
                for device in null random urandom; do touch root/dev/$device; mount --bind /dev/$device root/dev/$device; done
                mkdir -p root/run/systemd/system
                rm -f root/usr/sbin/policy-rc.d
                cp --remove-destination /etc/hosts root/etc
                printf '#!/bin/sh\\necho "$@" >> /systemctl.log\\n' > systemctl; install systemctl root/usr/bin
                cp ../*.deb root
                echo ready; exec cat
                """).start();
        processes.add(holder);
        assertThat(holder.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("ready");
        enter = List.of(
                "nsenter",
                "--mount",
                "--target",
                Long.toString(holder.pid()),
                "chroot",
                directory.resolve("system/root").toString());
    }

    private void importStartAndVerify(String config, String startCommand) throws IOException {
        run(0, """
                cat > mosquitto.conf <<END
                listener %d 127.0.0.1
                connection to-cloud
                address %s
                topic devices/# out 1 "" site/
                END
                mqtt-dq import mosquitto.conf > %s
                """.formatted(local.port(), remote.address(), config));
        assertThat(run(0, "cat " + config)).contains(":" + local.port());
        Process service = startService(startCommand);
        await().untilAsserted(() -> run(0, "mqtt-dq status"));

        assertThat(run(0, "mqtt-dq verify to-cloud-out devices/verify"))
                .contains("Verified: devices/verify -> site/devices/verify");
        assertThat(run(1, "mqtt-dq verify to-cloud-out devices/secret --timeout 45"))
                .contains("Failed", "site/devices/secret was refused with 135");
        assertThat(run(3, "mqtt-dq verify to-cloud-out devices/verify --no-observe --json"))
                .contains("acknowledged_not_verified");
        // The bridge is partial until the denied test messages have expired.
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(5))
                .untilAsserted(() -> run(0, "mqtt-dq status"));
        assertServiceCommandsRunFromTheSmallClassPath();

        service.destroy();
        assertThat(service.onExit().join().exitValue()).isEqualTo(143);
    }

    private void assertServiceCommandsRunFromTheSmallClassPath() throws IOException {
        assertThat(run(0, "JAVA_OPTIONS=-Xlog:class+load mqtt-dq status --json"))
                .contains("/cli/picocli.jar")
                .doesNotContain("org.springframework.boot.loader");
        assertThat(run(0, """
                mqtt-dq pause to-cloud-out; mqtt-dq resume to-cloud-out
                mqtt-dq messages list to-cloud-out; mqtt-dq top to-cloud-out --seconds=1
                mqtt-dq queues create jobs 'jobs/#'; mqtt-dq queues list
                mqtt-dq diagnostics --output=diagnostics.zip; rm diagnostics.zip
                """)).contains("Resumed bridge to-cloud-out", "Created queue jobs");
        assertThat(run(2, "mqtt-dq tail")).contains("Usage: mqtt-dq tail");
    }

    private Process startService(String command) throws IOException {
        Path log = directory.resolve("service.log");
        Process service = shell("exec " + command).redirectOutput(log.toFile()).start();
        processes.add(service);
        await().atMost(Duration.ofMinutes(3)).until(() -> Ports.accepts(ports.get(0)) || !service.isAlive());
        assertThat(service.isAlive()).as(Files.readString(log)).isTrue();
        return service;
    }

    private String run(int exitCode, String script) throws IOException {
        return run(exitCode, shell(script));
    }

    private static String run(int exitCode, ProcessBuilder shell) throws IOException {
        Process process = shell.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.onExit().join().exitValue())
                .as("%s%n%s", shell.command(), output)
                .isEqualTo(exitCode);
        return output;
    }

    private ProcessBuilder shell(String script) {
        ProcessBuilder shell = new ProcessBuilder(
                Stream.concat(enter.stream(), Stream.of("sh", "-ec", script)).toList());
        shell.environment().clear();
        shell.environment()
                .putAll(Map.of(
                        "PATH", directory.resolve("bin") + ":/usr/bin:/bin:/usr/sbin:/sbin",
                        "TARGET", Path.of("target").toAbsolutePath().toString(),
                        "JAVA_HOME", System.getProperty("java.home"),
                        "JAVA_OPTIONS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
                        "SERVER_PORT", ports.get(0).toString(),
                        "MANAGEMENT_SERVER_PORT", ports.get(1).toString(),
                        "SPRING_SECURITY_USER_PASSWORD", "password"));
        return shell.directory(directory.toFile()).redirectErrorStream(true);
    }
}
