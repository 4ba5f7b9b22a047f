package dev.mqttdq.bench;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.cli.mosquitto.MosquittoImport;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.springframework.util.FileSystemUtils;

/**
 * Counts what a bridge sends over a metered link: the bytes of a QoS 0 reading over TLS, beside mosquitto's bridge, and
 * the retained messages at the first start of an imported bridge. It counts TCP payload in both directions.
 */
final class MeteredTrafficBench {

    /** With the payload, a packet of 86 bytes. */
    private static final String TOPIC = "devices/" + "x".repeat(54);

    private static final int PAYLOAD_BYTES = 20;
    private static final int READINGS = Scale.of(24, 3);
    private static final int RETAINED = Scale.of(12_500, 50);
    /** Longer than the waits of a restore. */
    private static final Duration QUIET = Duration.ofSeconds(Scale.of(15, 2));

    private static final String CONFIG = """
            local { server = "%s" }
            remotes.far { server = "127.0.0.1:%d", ssl { enable = true, verify = verify_peer, cacertfile = "%s" } }
            bridges.up { remote = far, filter_topic = "devices/#", remote_topic = "${topic}" }
            """;

    private MeteredTrafficBench() {}

    static void printReadings(List<Integer> intervalsMillis) throws Exception {
        Path directory = Files.createTempDirectory("readings-bench");
        CertificateAuthority authority = CertificateAuthority.create(directory, "bench");
        System.out.println("| Interval, ms | mqtt-dq, bytes per reading | " + LinkBench.mosquittoVersion()
                + " | Ratio |\n|---:|---:|---:|---:|");
        try (Mosquitto remote =
                Mosquitto.builder().tls(authority.issue("127.0.0.1")).build()) {
            remote.start();
            try (EmulatedLink ours = linkTo(remote.tlsPort());
                    EmulatedLink theirs = linkTo(remote.tlsPort());
                    Mosquitto local = LinkBench.broker(
                            1_000,
                            "connection up",
                            "address 127.0.0.1:" + theirs.port(),
                            "topic devices/# out 0",
                            "bridge_cafile " + authority.certificate(),
                            "notifications false");
                    ServiceProcess service = ServiceProcess.builder(
                                    "readings", Files.createDirectory(directory.resolve("service")))
                            .config(CONFIG.formatted(local.address(), ours.port(), authority.certificate()))
                            .start()
                            .awaitReady();
                    Publisher sensor = Publisher.to(local)) {
                service.status().awaitOk("up");
                for (int interval : intervalsMillis) {
                    publish(sensor, 2, interval);
                    long oursBefore = bytes(ours);
                    long theirsBefore = bytes(theirs);
                    publish(sensor, READINGS, interval);
                    double own = (double) (bytes(ours) - oursBefore) / READINGS;
                    double peer = (double) (bytes(theirs) - theirsBefore) / READINGS;
                    System.out.printf("| %,d | %.0f | %.0f | %.2f |%n", interval, own, peer, own / peer);
                }
            }
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private static void publish(Publisher sensor, int readings, int intervalMillis) throws InterruptedException {
        for (int i = 0; i < readings; i++) {
            sensor.publish(TOPIC, new byte[PAYLOAD_BYTES], 0, false, new MqttProperties());
            TimeUnit.MILLISECONDS.sleep(intervalMillis);
        }
    }

    /** @param connections the lines of each mosquitto connection to import, separated by {@code ;} */
    static void printRetained(List<String> connections) throws Exception {
        System.out.println("| Imported connection | Retained at | Messages up | Messages down | Bytes |"
                + "\n|---|---|---:|---:|---:|");
        for (String lines : connections) {
            boolean outgoing = lines.contains(" out ") || lines.contains(" both ");
            System.out.println(firstStart(lines, outgoing, !outgoing));
            if (lines.contains(" both ")) {
                System.out.println(firstStart(lines, true, true));
            }
        }
    }

    private static String firstStart(String lines, boolean atSite, boolean atRemote) throws Exception {
        Path directory = Files.createTempDirectory("retained-bench");
        try (Mosquitto remote = Mosquitto.started();
                Mosquitto local = Mosquitto.started();
                EmulatedLink link = linkTo(remote.port())) {
            if (atSite) {
                retain(local);
            }
            if (atRemote) {
                retain(remote);
            }
            Path file = Files.writeString(
                    directory.resolve("mosquitto.conf"),
                    "listener %d%nconnection far%naddress 127.0.0.1:%d%n%s%n"
                            .formatted(local.port(), link.port(), lines.replace(';', '\n')));
            try (ServiceProcess service = ServiceProcess.builder(
                            "retained", Files.createDirectory(directory.resolve("service")))
                    .config(MosquittoImport.convert(file).replace("localhost", "127.0.0.1"))
                    .start()
                    .awaitReady()) {
                service.status().awaitOk(atSite ? "far-out" : "far-in");
                long[] seen = {-1};
                await().atMost(Duration.ofMinutes(10)).pollInterval(QUIET).until(() -> {
                    long before = seen[0];
                    seen[0] = bytes(link);
                    return seen[0] - before < 100;
                });
                List<String> log = remote.log().lines().toList();
                return "| `%s` | %s | %,d | %,d | %,d |"
                        .formatted(
                                lines,
                                atSite && atRemote ? "both" : atSite ? "site" : "remote",
                                count(log, "Received PUBLISH from") - (atRemote ? RETAINED : 0),
                                count(log, "Sending PUBLISH to"),
                                bytes(link));
            }
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private static void retain(Mosquitto broker) {
        try (Publisher devices = Publisher.to(broker)) {
            for (int i = 0; i < RETAINED; i++) {
                devices.publish("state/" + i, new byte[PAYLOAD_BYTES], 1, true, new MqttProperties());
            }
            devices.awaitAcknowledged();
        }
    }

    private static long count(List<String> log, String event) {
        return log.stream()
                .filter(line -> line.contains(event) && line.contains("'state/"))
                .count();
    }

    private static EmulatedLink linkTo(int port) throws IOException {
        return new EmulatedLink(port, 10_000_000, Duration.ofMillis(20), Duration.ofSeconds(30));
    }

    private static long bytes(EmulatedLink link) {
        return link.bytesDelivered() + link.bytesReturned();
    }
}
