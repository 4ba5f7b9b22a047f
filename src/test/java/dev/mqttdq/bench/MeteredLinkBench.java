package dev.mqttdq.bench;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.springframework.util.FileSystemUtils;

/**
 * Counts the bytes that one outgoing TLS bridge exchanges while idle and for a reconnect, for this service and for
 * mosquitto's bridge. It counts TCP payload in both directions, so the results do not depend on the machine's load.
 */
final class MeteredLinkBench {

    private static final int KEEP_ALIVE_SECONDS = Scale.of(10, 5);
    private static final int IDLE_PERIODS = Scale.of(6, 1);
    /** Longer than the first back-off and the handshake, and shorter than the time to the next ping. */
    private static final int RECONNECT_SECONDS = 8;

    private static final String CONFIG = """
            bridges.up.connect_on_demand = %s
            local { server = "%s" }
            remotes.far { server = "127.0.0.1:%d", ssl { enable = true, verify = verify_peer, cacertfile = "%s" } }
            bridges.up { remote = far, filter_topic = "devices/#", remote_topic = "${topic}", keepalive_s = %d }
            """;

    private final Path directory;
    private final CertificateAuthority authority;

    private MeteredLinkBench(Path directory) {
        this.directory = directory;
        authority = CertificateAuthority.create(directory, "bench");
    }

    static void print() throws Exception {
        Path directory = Files.createTempDirectory("metered-bench");
        MeteredLinkBench bench = new MeteredLinkBench(directory);
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Callable<String>> rows =
                    List.of(() -> bench.service(true), () -> bench.service(false), bench::mosquitto);
            System.out.println(
                    "| Bridge | First connect, bytes | Idle, bytes per keep-alive period | Reconnect, bytes |"
                            + "\n|---|---:|---:|---:|");
            for (Future<String> row : threads.invokeAll(rows)) {
                System.out.println(row.get());
            }
        } finally {
            threads.shutdownNow();
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    /** Each bridge has its own, because their client IDs may be the same. */
    private synchronized Mosquitto remote() {
        Mosquitto remote = Mosquitto.builder().tls(authority.issue("127.0.0.1")).build();
        remote.start();
        return remote;
    }

    private static EmulatedLink linkTo(Mosquitto remote) throws IOException {
        return new EmulatedLink(remote.tlsPort(), 10_000_000, Duration.ofMillis(20), Duration.ofSeconds(30));
    }

    private String service(boolean onDemand) throws Exception {
        try (Mosquitto remote = remote();
                Mosquitto local = Mosquitto.started();
                EmulatedLink link = linkTo(remote);
                ServiceProcess service = ServiceProcess.builder(
                                "metered-" + onDemand, Files.createDirectory(directory.resolve("service-" + onDemand)))
                        .config(CONFIG.formatted(
                                onDemand, local.address(), link.port(), authority.certificate(), KEEP_ALIVE_SECONDS))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("up");
            return measure("mqtt-dq, `connect_on_demand = " + onDemand + "`", link);
        }
    }

    private String mosquitto() throws Exception {
        try (Mosquitto remote = remote();
                EmulatedLink link = linkTo(remote);
                Mosquitto local = Mosquitto.builder()
                        .lines(
                                "connection up",
                                "address 127.0.0.1:" + link.port(),
                                "topic devices/# out 1",
                                "bridge_cafile " + authority.certificate(),
                                "keepalive_interval " + KEEP_ALIVE_SECONDS,
                                "restart_timeout 1",
                                "notifications false")
                        .build()) {
            local.start();
            await().atMost(Duration.ofMinutes(1)).until(() -> link.bytesReturned() > 0);
            return measure(LinkBench.mosquittoVersion(), link);
        }
    }

    private static String measure(String bridge, EmulatedLink link) throws Exception {
        TimeUnit.SECONDS.sleep(2);
        long connected = bytes(link);
        // The idle time starts and ends between two pings.
        await().atMost(Duration.ofMinutes(1)).until(() -> bytes(link) > connected);
        TimeUnit.SECONDS.sleep(KEEP_ALIVE_SECONDS / 2);
        long idleStart = bytes(link);
        TimeUnit.SECONDS.sleep((long) IDLE_PERIODS * KEEP_ALIVE_SECONDS);
        long idleEnd = bytes(link);
        link.cut();
        TimeUnit.SECONDS.sleep(RECONNECT_SECONDS);
        return "| %s | %,d | %,d | %,d |"
                .formatted(bridge, connected, (idleEnd - idleStart) / IDLE_PERIODS, bytes(link) - idleEnd);
    }

    private static long bytes(EmulatedLink link) {
        return link.bytesDelivered() + link.bytesReturned();
    }
}
