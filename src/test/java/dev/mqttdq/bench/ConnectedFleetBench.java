package dev.mqttdq.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.mqttdq.testkit.BrokerProcess;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TestBroker;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/** The cost of devices that stay connected, and of their logins. Needs Linux. */
final class ConnectedFleetBench {

    private static final String PASSWORD = "secret";
    private static final int ROUNDS = Scale.of(5, 1);
    private static final int IDLE_SECONDS = Scale.of(60, 1);
    private static final int SETTLING_SECONDS = Scale.of(15, 0);

    private final Path directory;
    private final Path passwords;
    private final int users;
    private final int devices;
    private final String hash = hash();
    private final List<BlockingClient> clients = new ArrayList<>();

    ConnectedFleetBench(Path directory, int size) throws GeneralSecurityException {
        this.directory = directory;
        passwords = directory.resolve("passwords");
        users = size;
        long descriptors =
                ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getMaxFileDescriptorCount();
        devices = (int) Math.min(size, descriptors - Math.max(300, descriptors / 10));
    }

    void connected(Pauses pauses) throws Exception {
        writeUsers(devices);
        int port = Ports.free();
        try (ServiceProcess service = configure(pauses.record(builder("one", 512)), port, List.of("commands"))
                .start()
                .awaitReady()) {
            heading(devices, "connected devices");
            long before = DirectBench.liveHeapBytes(service);
            long start = System.nanoTime();
            connect(List.of(port), PASSWORD, device -> subscriptions(List.of("commands"), device));
            row("Logging in and subscribing one by one, s", QueueBench.secondsSince(start));
            row("One command to each, s", medianRound(port, PASSWORD));
            service.queues().await("commands", counts -> counts.messages() == 0);
            long after = DirectBench.liveHeapBytes(service);
            row("Live heap, MB", megabytes(after));
            row("Live heap per device, KB", (after - before) / 1024.0 / devices);
            TimeUnit.SECONDS.sleep(SETTLING_SECONDS);
            row("Idle, % of a core", idlePercent(service, List.of()));
            row("With a ping from each per minute, % of a core", idlePercent(service, clients));
            assertThat(service.json("/status").path("status").asString()).isEqualTo("ok");
            pauses.printRows();
        } finally {
            closeClients();
        }
    }

    /** The servers run one after the other. RabbitMQ keeps each session in a classic queue, which is its default. */
    void besideRabbitMq() throws Exception {
        writeUsers(devices);
        heading(devices, "devices acknowledge one command each");
        int port = Ports.free();
        double ours;
        try (ServiceProcess service = configure(builder("one", 512), port, List.of("commands"))
                .start()
                .awaitReady()) {
            connect(List.of(port), PASSWORD, device -> subscriptions(List.of("commands"), device));
            ours = medianRound(port, PASSWORD);
            service.queues().await("commands", counts -> counts.messages() == 0);
            row("mqtt-dq, s", ours);
        } finally {
            closeClients();
        }
        try (TestBroker rabbit = BrokerProcess.rabbitMq(Files.createDirectory(directory.resolve("rabbitmq")))) {
            rabbit.start();
            connect(List.of(rabbit.port()), "", device -> List.of("devices/d" + device + "/commands/#"));
            double theirs = medianRound(rabbit.port(), "");
            row("RabbitMQ, s", theirs);
            row("Ratio", theirs / ours);
        } finally {
            closeClients();
        }
    }

    void passwordFile() throws Exception {
        writeUsers(0);
        int port = Ports.free();
        try (ServiceProcess service = configure(builder("one", 256), port, List.of("commands"))
                .start()
                .awaitReady()) {
            heading(users, "users in the password file");
            awaitLogin(port, "sender");
            TimeUnit.SECONDS.sleep(SETTLING_SECONDS);
            long before = DirectBench.liveHeapBytes(service);
            long cpu = BridgeBench.cpuMicros(service.pid());
            writeUsers(users);
            awaitLogin(port, "d" + (users - 1));
            row("Processor time to load all, s", (BridgeBench.cpuMicros(service.pid()) - cpu) / 1e6);
            row("Live heap, MB", megabytes(DirectBench.liveHeapBytes(service) - before));
            cpu = BridgeBench.cpuMicros(service.pid());
            for (int round = 0; round < ROUNDS; round++) {
                Files.writeString(passwords, "new" + round + ":" + hash + "\n", StandardOpenOption.APPEND);
                awaitLogin(port, "new" + round);
            }
            row("Processor time to add one, s", (BridgeBench.cpuMicros(service.pid()) - cpu) / 1e6 / ROUNDS);
        }
    }

    private static void awaitLogin(int port, String user) {
        await().atMost(Duration.ofMinutes(1))
                .ignoreException(IOException.class)
                .untilAsserted(() -> new BlockingClient(port, user, false, PASSWORD).close());
    }

    /** As long as those of mosquitto 2.1, with the iterations of 2.0. The service checks it for each user. */
    private static String hash() throws GeneralSecurityException {
        byte[] salt = new byte[64];
        byte[] key = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512")
                .generateSecret(new PBEKeySpec(PASSWORD.toCharArray(), salt, 101, 512))
                .getEncoded();
        return "$7$101$" + Base64.getEncoder().encodeToString(salt) + "$"
                + Base64.getEncoder().encodeToString(key);
    }

    private void writeUsers(int count) throws IOException {
        List<String> lines = new ArrayList<>(List.of("sender:" + hash));
        IntStream.range(0, count).forEach(device -> lines.add("d" + device + ":" + hash));
        Files.write(passwords, lines);
    }

    private ServiceProcess.Builder builder(String node, int heapMegabytes) {
        return ServiceProcess.builder("fleet-bench-" + node, directory.resolve(node))
                .program(Launch.java(List.of("-Xmx" + heapMegabytes + "m")))
                .property("mqtt-dq.node-name", node);
    }

    private ServiceProcess.Builder configure(ServiceProcess.Builder builder, int port, List<String> queues) {
        String declared = queues.stream()
                .map(queue -> "queues.declare." + queue
                        + " { source = listener, group_levels = 2, topic_filter = \"devices/+/" + queue + "/#\" }\n")
                .collect(Collectors.joining());
        return builder.config(declared + String.format(Locale.ROOT, """
                listener {
                  address = "127.0.0.1"
                  port = %d
                  password_file = "%s"
                  rules = [
                    { allow = true, topics = ["$queue/+/devices/${username}/#"] }
                    { allow = true, username = sender, publish = true, topics = ["devices/#"] }
                  ]
                }
                """, port, passwords));
    }

    private static List<String> subscriptions(List<String> queues, int device) {
        return queues.stream()
                .map(queue -> "$queue/" + queue + "/devices/d" + device + "/" + queue + "/#")
                .toList();
    }

    private void connect(List<Integer> ports, String password, IntFunction<List<String>> filters) throws IOException {
        for (int device = 0; device < devices; device++) {
            BlockingClient client = new BlockingClient(ports.get(device % ports.size()), "d" + device, true, password);
            clients.add(client);
            for (String filter : filters.apply(device)) {
                client.subscribe(filter);
            }
        }
    }

    private double medianRound(int port, String password) throws Exception {
        double[] seconds = new double[ROUNDS];
        for (int round = 0; round < ROUNDS; round++) {
            seconds[round] = round(port, password, "commands");
        }
        Arrays.sort(seconds);
        return seconds[ROUNDS / 2];
    }

    /** The seconds until the sender has all acknowledgements, and each device has acknowledged its own command. */
    private double round(int port, String password, String queue) throws Exception {
        try (BlockingClient sender = new BlockingClient(port, "sender", false, password)) {
            long start = System.nanoTime();
            Future<?> sent = QueueBench.inBackground(() -> {
                sender.publish(devices, device -> "devices/d" + device + "/" + queue + "/set");
                return null;
            });
            for (int device = 0; device < devices; device++) {
                assertThat(clients.get(device).consume()).isEqualTo(device);
                clients.get(device).flush();
            }
            sent.get();
            return QueueBench.secondsSince(start);
        }
    }

    /** @param pinging each sends one ping, at even intervals */
    private static double idlePercent(ServiceProcess service, List<BlockingClient> pinging) throws Exception {
        long cpu = BridgeBench.cpuMicros(service.pid());
        long start = System.nanoTime();
        long period = TimeUnit.SECONDS.toNanos(IDLE_SECONDS);
        for (int i = 0; i < pinging.size(); i++) {
            TimeUnit.NANOSECONDS.sleep(start + period * i / pinging.size() - System.nanoTime());
            pinging.get(i).ping();
        }
        TimeUnit.NANOSECONDS.sleep(start + period - System.nanoTime());
        return (BridgeBench.cpuMicros(service.pid()) - cpu) / 1e4 / QueueBench.secondsSince(start);
    }

    private void closeClients() throws IOException {
        for (BlockingClient client : clients) {
            client.close();
        }
        clients.clear();
    }

    private static double megabytes(long bytes) {
        return bytes / (double) (1 << 20);
    }

    private static void heading(int count, String what) {
        System.out.printf(Locale.ROOT, "| %,d %s | |%n|---|---:|%n", count, what);
    }

    private static void row(String figure, double value) {
        System.out.printf(Locale.ROOT, "| %s | %.2f |%n", figure, value);
    }
}
