package dev.mqttdq.bench;

import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.springframework.util.FileSystemUtils;

/**
 * Connects all devices at once over TLS, to mosquitto and then to each freshly started {@link Launch}, with the same
 * password file. Each device pauses for 5 s within its handshake. Prints a table in Markdown.
 *
 * <p>Arguments: devices (10,000), and the launches (IMAGE).
 */
final class SlowHandshakeBench {

    private static final Duration PAUSE = Duration.ofSeconds(Scale.of(5, 1));
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final int DEVICE_TIMEOUT_SECONDS = 60;
    private static final int WARM_UP_DEVICES = 2_000;

    private SlowHandshakeBench() {}

    public static void main(String[] args) throws Exception {
        int count = args.length > 0 ? Integer.parseInt(args[0]) : 10_000;
        Path directory = Files.createTempDirectory("handshake-bench");
        try {
            CertificateAuthority authority = CertificateAuthority.create(directory, "ca");
            KeyPairFiles server = authority.issue(CertificateAuthority.KeyFormat.PKCS8, "localhost");
            SSLContext tls = LoginSwarm.trusting(authority);
            LoginSwarm.Devices devices = new LoginSwarm.Devices(count, DEVICE_TIMEOUT_SECONDS, false, PAUSE, tls);
            Path passwords = Files.write(
                    directory.resolve("passwords"),
                    IntStream.rangeClosed(1, count)
                            .mapToObj(device -> "d" + device + ":" + LoginSwarm.PASSWORD)
                            .toList());
            Processes.awaitSuccess(new ProcessBuilder("mosquitto_passwd", "-U", passwords.toString())
                    .inheritIO()
                    .start());
            System.out.println(
                    "| Server | Connected | Attempts | Seconds | Processor seconds |\n|---|---:|---:|---:|---:|");
            try (Mosquitto peer = Mosquitto.builder()
                    .lines("log_type none", "password_file " + passwords)
                    .tls(server)
                    .build()) {
                peer.start();
                // Otherwise mosquitto alone would wait for the JIT compiler of the devices.
                LoginSwarm.Devices warmUp = new LoginSwarm.Devices(
                        Math.min(count, WARM_UP_DEVICES), DEVICE_TIMEOUT_SECONDS, false, Duration.ZERO, tls);
                System.err.println(measure("Warm-up", peer.tlsPort(), peer.pid(), warmUp));
                System.out.println(measure("mosquitto", peer.tlsPort(), peer.pid(), devices));
            }
            for (Launch launch : Launch.parse(args, 1, List.of(Launch.IMAGE))) {
                int port = Ports.free();
                try (ServiceProcess service = launch.applyTo(
                                ServiceProcess.builder("handshakes-" + launch, directory.resolve(launch.name())))
                        .config("""
                                queues.declare.commands { source = listener, topic_filter = "devices/#" }
                                listener { address = "127.0.0.1", port = %d, password_file = "%s" }
                                listener.ssl { certfile = "%s", keyfile = "%s" }
                                listener.rules = [{ allow = true, publish = true, topics = ["devices/#"] }]
                                """.formatted(port, passwords, server.certificate(), server.key()))
                        .start()
                        .awaitReady()) {
                    System.out.println(measure(launch.title, port, service.pid(), devices));
                }
            }
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private static String measure(String title, int port, long pid, LoginSwarm.Devices devices)
            throws InterruptedException {
        Duration before = Processes.processorTime(pid);
        long start = System.nanoTime();
        try (LoginSwarm swarm = new LoginSwarm(port, devices)) {
            swarm.start(devices.count());
            while (swarm.connected.get() < devices.count() && System.nanoTime() - start < LIMIT.toNanos()) {
                Thread.sleep(100);
            }
            return "| %s | %,d | %,d | %.0f | %.0f |"
                    .formatted(
                            title,
                            swarm.connected.get(),
                            swarm.attempts.get(),
                            (System.nanoTime() - start) / 1e9,
                            Processes.processorTime(pid).minus(before).toMillis() / 1e3);
        }
    }
}
