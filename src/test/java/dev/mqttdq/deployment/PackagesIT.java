package dev.mqttdq.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.RequiresPrograms;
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
class PackagesIT {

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
        assertThat(run(127, "JAVA_HOME=$PWD/none mqtt-dq version")).contains("Install Java 17");

        importStartAndVerify("bridges.conf", "mqtt-dq --config=bridges.conf");

        assertThat(directory.resolve("data")).isNotEmptyDirectory();
    }

    @Test
    @RequiresPrograms({"dpkg", "unshare", "nsenter", "setpriv"})
    void debianPackage() throws Exception {
        enterDisposableSystem();

        run(0, "dpkg --force-depends -i /mqtt-dq.deb");
        assertThat(run(0, "stat -c '%U:%G %a' /var/lib/mqtt-dq /etc/mqtt-dq/bridges.conf /etc/mqtt-dq/environment")
                        .lines())
                .containsExactly("mqtt-dq:mqtt-dq 700", "root:mqtt-dq 640", "root:root 600");
        assertThat(run(0, "grep mqtt-dq /systemctl.log").lines()).containsExactly("try-restart mqtt-dq.service");

        String command = run(0, "cat /usr/lib/systemd/system/mqtt-dq.service")
                .replace("\\\n", "")
                .replaceFirst("(?s).*\nExecStart=([^\n]*).*", "$1");
        importStartAndVerify(
                "/etc/mqtt-dq/bridges.conf", "setpriv --reuid mqtt-dq --regid mqtt-dq --init-groups " + command);

        String data = run(0, "find /var/lib/mqtt-dq -type f | sort");
        run(0, "dpkg --force-depends -i /mqtt-dq.deb; dpkg --remove mqtt-dq; test ! -e /usr/bin/mqtt-dq");
        assertThat(run(0, "cat /etc/mqtt-dq/bridges.conf /systemctl.log")).contains(remote.address(), "disable --now");
        run(0, "dpkg --purge mqtt-dq; test ! -e /etc/mqtt-dq/bridges.conf");
        assertThat(run(0, "find /var/lib/mqtt-dq -type f -user mqtt-dq | sort"))
                .isNotEmpty()
                .isEqualTo(data);
    }

    /** A copy-on-write view of this machine in a private mount namespace, with a systemctl that only records its calls. */
    private void enterDisposableSystem() throws Exception {
        Programs.assumeInstalled(Programs.succeeds("unshare", "--mount", "true"), "unshare with root privileges");
        enter = List.of("unshare", "--mount");
        Process holder = shell("""
                mkdir system; mount -t tmpfs tmpfs system; cd system; mkdir upper work root
                mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
                mount -t proc proc root/proc
                for device in null random urandom; do touch root/dev/$device; mount --bind /dev/$device root/dev/$device; done
                mkdir -p root/run/systemd/system
                cp --remove-destination /etc/hosts root/etc
                printf '#!/bin/sh\\necho "$@" >> /systemctl.log\\n' > systemctl; install systemctl root/usr/bin
                cp "$TARGET/mqtt-dq.deb" root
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
        Path log = directory.resolve("service.log");
        Process service =
                shell("exec " + startCommand).redirectOutput(log.toFile()).start();
        processes.add(service);
        await().atMost(Duration.ofMinutes(3)).until(() -> Ports.accepts(ports.get(0)) || !service.isAlive());
        assertThat(service.isAlive()).as(Files.readString(log)).isTrue();
        await().untilAsserted(() -> run(0, "mqtt-dq status"));

        assertThat(run(0, "mqtt-dq verify to-cloud-out devices/verify"))
                .contains("Verified: devices/verify -> site/devices/verify");
        assertThat(run(1, "mqtt-dq verify to-cloud-out devices/secret --timeout 45"))
                .contains("Failed", "denies publishing to 'site/devices/secret'");
        assertThat(run(3, "mqtt-dq verify to-cloud-out devices/verify --no-observe --json"))
                .contains("acknowledged_not_verified");

        service.destroy();
        assertThat(service.onExit().join().exitValue()).isEqualTo(143);
    }

    private String run(int exitCode, String script) throws IOException {
        Process process = shell(script).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.onExit().join().exitValue())
                .as("%s%n%s", script, output)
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
