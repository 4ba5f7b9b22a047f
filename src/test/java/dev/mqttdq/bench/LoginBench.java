package dev.mqttdq.bench;

import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;
import org.springframework.util.FileSystemUtils;

/**
 * Logs devices in to a fresh service, first two at a time and then all at once, while a connected device publishes.
 * Each has its own account and loopback address, and retries a second after a failure.
 *
 * <p>Arguments: devices (2000), {@code tls} or {@code plain}, a device's connect timeout in seconds (30), and
 * optionally {@code shared}: all devices then use one account, and the launcher runs as on a small machine.
 */
public final class LoginBench {

    private final LoginSwarm.Devices devices;
    private final int port = Ports.free();

    private LoginBench(LoginSwarm.Devices devices) {
        this.devices = devices;
    }

    public static void main(String[] args) throws Exception {
        int devices = args.length > 0 ? Integer.parseInt(args[0]) : 2_000;
        boolean plain = args.length > 1 && args[1].equals("plain");
        int timeout = args.length > 2 ? Integer.parseInt(args[2]) : 30;
        boolean shared = args.length > 3 && args[3].equals("shared");
        Path directory = Files.createTempDirectory("login-bench");
        try (Mosquitto remote = BridgeBench.broker()) {
            CertificateAuthority authority = CertificateAuthority.create(directory, "ca");
            KeyPairFiles gateway = authority.issue(CertificateAuthority.KeyFormat.PKCS8, "localhost");
            LoginSwarm.Devices fleet = new LoginSwarm.Devices(
                    devices, timeout, shared, Duration.ZERO, plain ? null : LoginSwarm.trusting(authority));
            String config = config(remote, shared ? 0 : devices)
                    + (plain
                            ? ""
                            : "listener.ssl { certfile = \"%s\", keyfile = \"%s\" }\n"
                                    .formatted(gateway.certificate(), gateway.key()));
            System.out.println(
                    "| Logins at once | Connected | Attempts | Seconds | Processor seconds | PUBACK p99, ms | Maximum, ms |");
            System.out.println("|---:|---:|---:|---:|---:|---:|---:|");
            double needed = new LoginBench(fleet).run(directory.resolve("calm"), config, 2);
            double used = new LoginBench(fleet).run(directory.resolve("storm"), config, devices);
            System.out.printf("%nProcessor time, relative to one login each: %.2f%n", used / needed);
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private static String config(Mosquitto remote, int devices) {
        // The service caches by user, so a common hash saves it nothing.
        String hash = new BCryptPasswordEncoder().encode(LoginSwarm.PASSWORD);
        return """
                remotes.far.server = "%s"
                bridges.up { source = listener, remote = far, filter_topic = "devices/#", remote_topic = "${topic}" }
                listener { address = "127.0.0.1", rules = [{ allow = true, publish = true, topics = ["devices/#"] }] }
                listener.users { %s }
                """.formatted(
                        remote.address(),
                        IntStream.rangeClosed(0, devices)
                                .mapToObj(device -> "d" + device + " = \"{bcrypt}" + hash + "\"")
                                .collect(Collectors.joining(",")));
    }

    /** Returns the service's processor time, in seconds. */
    private double run(Path data, String config, int atOnce) throws Exception {
        ServiceProcess.Builder builder = ServiceProcess.builder("login-bench", data);
        SSLContext tls = devices.tls();
        try (LoginSwarm swarm = new LoginSwarm(port, devices);
                ServiceProcess service = (devices.shared()
                                ? Launch.LOW_MEMORY.applyTo(builder)
                                : builder.program(Launch.java(List.of("-Xmx256m"))))
                        .config(config + "listener.port = " + port)
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("up");
            try (WireClient bystander = tls == null
                    ? WireClient.open(port)
                    : new WireClient(tls.getSocketFactory().createSocket("127.0.0.1", port))) {
                bystander.connect(connect -> devices.login(connect, 0));
                IntStream.range(0, 500).forEach(warmUp -> pubackMillis(bystander));
                return measure(service, swarm, bystander, atOnce);
            }
        }
    }

    private double measure(ServiceProcess service, LoginSwarm swarm, WireClient bystander, int atOnce)
            throws InterruptedException {
        double before = processorSeconds(service);
        long start = System.nanoTime();
        swarm.start(atOnce);
        List<Double> latencies = new ArrayList<>();
        do {
            latencies.add(pubackMillis(bystander));
            Thread.sleep(100);
        } while (swarm.connected.get() < devices.count() && System.nanoTime() - start < TimeUnit.MINUTES.toNanos(15));
        double used = processorSeconds(service) - before;
        Collections.sort(latencies);
        System.out.printf(
                "| %,d | %,d | %,d | %.0f | %.1f | %.0f | %.0f |%n",
                atOnce,
                swarm.connected.get(),
                swarm.attempts.get(),
                (System.nanoTime() - start) / 1e9,
                used,
                latencies.get(latencies.size() * 99 / 100),
                Collections.max(latencies));
        return used;
    }

    private static double processorSeconds(ServiceProcess service) {
        return Processes.processorTime(service.pid()).toMillis() / 1e3;
    }

    private static double pubackMillis(WireClient client) {
        long start = System.nanoTime();
        client.publish("devices/0", "1", 1, 1);
        client.next(MqttMessageType.PUBACK);
        return (System.nanoTime() - start) / 1e6;
    }
}
