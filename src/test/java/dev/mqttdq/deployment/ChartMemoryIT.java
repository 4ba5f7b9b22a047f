package dev.mqttdq.deployment;

import static dev.mqttdq.deployment.Manifest.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The peak resident memory with the chart's default JVM settings. The limit is compared, not enforced. */
@Tag("system")
@Tag("containers")
@EnabledOnOs(OS.LINUX)
@RequiresPrograms({"mosquitto", "mosquitto_pub"})
class ChartMemoryIT {

    /** The limit that an upgrade from 0.5.0 keeps with {@code --reuse-values}. */
    private static final int RELEASED_LIMIT_MIB = 512;

    /** For each MiB of the limit. Just below the largest message that the heap accepts. */
    private static final int PAYLOAD_BYTES_PER_MIB = 25_260;

    private static final int HEAP_PERCENT = 60;
    private static final int BURSTS = 3;
    private static final int MESSAGES_PER_BURST = 16;

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"local", "listener"})
    void burstsOfTheLargestMessagesFitTheMemoryLimit(String source) throws IOException {
        assertThat(peakMib(source, 1, limitMib())).isLessThan(budgetMib());
        assertThat(budgetMib()).isLessThan(limitMib());
    }

    @Test
    void theyAlsoFitThroughManyBridgesWithTls() throws IOException {
        assertThat(peakMib("secure", MESSAGES_PER_BURST, limitMib())).isLessThan(budgetMib());
    }

    @ParameterizedTest
    @ValueSource(strings = {"local", "listener"})
    void theyAlsoFitTheReleasedLimit(String source) throws IOException {
        assertThat(peakMib(source, 1, RELEASED_LIMIT_MIB)).isLessThan(RELEASED_LIMIT_MIB);
    }

    private static int limitMib() throws IOException {
        return Integer.parseInt(
                at(container(), "resources", "limits", "memory").toString().replace("Mi", ""));
    }

    private static int budgetMib() throws IOException {
        return (int) (new MemoryBudget(((long) limitMib() << 20) * HEAP_PERCENT / 100).processBytes() >> 20);
    }

    private static Object container() throws IOException {
        return at(
                Manifest.parse(Files.readString(Path.of("k8s/base/statefulset.yaml"))),
                "StatefulSet/mqtt-dq",
                "spec",
                "template",
                "spec",
                "containers",
                0);
    }

    /**
     * Spreads each burst over the bridges.
     *
     * @param source {@code local}, {@code listener}, or {@code secure} for the local broker with TLS on both sides
     */
    private int peakMib(String source, int bridges, int limitMib) throws IOException {
        int listener = Ports.free();
        Script.run("head -c $1 /dev/urandom >\"$2/payload\"", PAYLOAD_BYTES_PER_MIB * limitMib, directory);
        CertificateAuthority authority = CertificateAuthority.create(directory, "brokers");
        KeyPairFiles certificate = authority.issue("127.0.0.1");
        try (Mosquitto local = startBroker(certificate);
                Mosquitto cloud = startBroker(certificate);
                ServiceProcess service = serviceLike(container(), limitMib)
                        .config("""
                        local.server = "%s"
                        remotes.secure { %s }
                        remotes.cloud { %s }
                        listener { address = "127.0.0.1", port = %d, allow_anonymous = true }
                        listener.rules = [{ allow = true, publish = true, topics = ["devices/#"] }]
                        %s
                        """.formatted(
                                        local.address(),
                                        remote(local, true, authority),
                                        remote(cloud, source.equals("secure"), authority),
                                        listener,
                                        bridges(source, bridges)))
                        .start()) {
            service.awaitReady();
            IntStream.range(0, bridges).forEach(bridge -> service.status().awaitOk("up" + bridge));

            for (int burst = 1; burst <= BURSTS; burst++) {
                Script.run(
                        "for i in $(seq $1); do echo devices/$((i % $4))/$i; done |"
                                + " xargs -P $1 -I @ mosquitto_pub -h 127.0.0.1 -p $2 -q 1 -t @ -f \"$3/payload\"",
                        MESSAGES_PER_BURST, source.equals("listener") ? listener : local.port(), directory, bridges);
                int sent = burst * MESSAGES_PER_BURST;
                await().atMost(Duration.ofMinutes(5))
                        .pollInterval(Duration.ofSeconds(1))
                        .until(() -> published(service, bridges) >= sent);
            }

            int peakMib = Integer.parseInt(
                    Script.run("awk '/VmHWM/ { printf \"%d\", $2 / 1024 }' /proc/$1/status", service.pid()));
            System.out.printf(
                    "Peak RSS of %d bridges with source = %s: %d of %d MiB%n", bridges, source, peakMib, limitMib);
            return peakMib;
        }
    }

    private static Mosquitto startBroker(KeyPairFiles certificate) {
        Mosquitto broker = Mosquitto.builder().tls(certificate).build();
        broker.start();
        return broker;
    }

    private static String remote(Mosquitto broker, boolean tls, CertificateAuthority authority) {
        if (!tls) {
            return "server = \"%s\"".formatted(broker.address());
        }
        return "server = \"127.0.0.1:%d\", ssl { enable = true, cacertfile = \"%s\" }"
                .formatted(broker.tlsPort(), authority.certificate());
    }

    private static String bridges(String source, int count) {
        return IntStream.range(0, count)
                .mapToObj(bridge -> """
                        bridges.up%d { source = %s, remote = cloud, filter_topic = "devices/%d/#", remote_topic = "${topic}" }
                        """.formatted(bridge, source, bridge))
                .collect(Collectors.joining());
    }

    private static long published(ServiceProcess service, int bridges) {
        return IntStream.range(0, bridges)
                .mapToLong(bridge -> service.status().bridge("up" + bridge).publish())
                .sum();
    }

    private ServiceProcess.Builder serviceLike(Object container, int limitMib) throws IOException {
        String jar = Path.of("target/mqtt-dq.jar").toAbsolutePath().toString();
        ServiceProcess.Builder service = ServiceProcess.builder("chart-memory", directory.resolve("data"))
                .program(List.of(ServiceProcess.java().get(0), "-XX:MaxRAM=" + limitMib + "m", "-jar", jar));
        for (Object variable : (List<?>) at(container, "env")) {
            String name = (String) at(variable, "name");
            if (name.equals("JAVA_TOOL_OPTIONS")) {
                service.env(name, (String) at(variable, "value"));
            }
        }
        Dockerfile.read(Path.of("Dockerfile")).last("ENV").words().stream()
                .filter(word -> word.startsWith("MALLOC_"))
                .map(word -> word.split("="))
                .forEach(variable -> service.env(variable[0], variable[1]));
        return service;
    }
}
