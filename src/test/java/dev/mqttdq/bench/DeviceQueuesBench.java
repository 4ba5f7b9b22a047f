package dev.mqttdq.bench;

import static dev.mqttdq.bench.QueueBench.inBackground;
import static dev.mqttdq.bench.QueueBench.secondsSince;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/** The cost of commands for many devices: in one queue with groups, or in a queue for each. Needs Linux. */
final class DeviceQueuesBench {

    private static final int COMMANDS = 10;
    private static final int WAVE = 100;
    private static final int IDLE_SECONDS = Scale.of(60, 1);

    private static final int SETTLING_SECONDS = Scale.of(30, 0);

    private final Path directory;
    private final int devices;
    private final int port = Ports.free();

    DeviceQueuesBench(Path directory, int devices) {
        this.directory = directory;
        this.devices = devices;
    }

    /** Stores commands for absent devices, kills the service, and lets each device fetch its own. */
    void fleet(Pauses pauses) throws Exception {
        ServiceProcess.Builder builder = QueueBench.service(directory.resolve("data"), port, """
    queues.declare.commands {
      source = listener, topic_filter = "devices/+/cmd/#", group_levels = 2, limits.max_group_message_count = 100
    }
    """);
        pauses.record(builder);
        System.out.printf("| %,d devices with %d commands each | |%n|---|---:|%n", devices, COMMANDS);
        long start = System.nanoTime();
        try (ServiceProcess service = builder.start().awaitReady();
                BlockingClient publisher = new BlockingClient(port, "publisher", false)) {
            row("Start with an empty queue, s", secondsSince(start));
            publisher.publish(devices * COMMANDS, number -> "devices/d" + number % devices + "/cmd/set");
            row("Live heap, MB", liveMegabytes(service));
            service.kill();
        }
        start = System.nanoTime();
        try (ServiceProcess service = builder.start().awaitReady()) {
            service.queues().await("commands", counts -> counts.messages() == (long) devices * COMMANDS);
            row("Start after `kill -9`, s", secondsSince(start));
            row("Live heap after the start, MB", liveMegabytes(service));
            row("View of one device, median ms", medianMillis(service, device -> "/group?group=d" + device));
            row("The 20 oldest groups, median ms", medianMillis(service, device -> "/groups?sort=age&limit=20"));
            long cpu = BridgeBench.cpuMicros(service.pid());
            long written = writtenBytes(service);
            start = System.nanoTime();
            fetchInWaves();
            row("Until all have their commands, s", secondsSince(start));
            row(
                    "Processor time per command, µs",
                    (BridgeBench.cpuMicros(service.pid()) - cpu) / (double) (devices * COMMANDS));
            row("Written meanwhile, MB", (writtenBytes(service) - written) / 1e6);
            service.queues().await("commands", counts -> counts.messages() == 0);
            pauses.printRows();
        }
    }

    private double medianMillis(ServiceProcess service, IntFunction<String> path) {
        double[] millis = new Random(1)
                .ints(21, 0, devices)
                .mapToDouble(device -> {
                    long start = System.nanoTime();
                    assertThat(service.queues()
                                    .send("GET", "/queue/commands" + path.apply(device), "")
                                    .body())
                            .contains("devices/d");
                    return 1000 * secondsSince(start);
                })
                .sorted()
                .toArray();
        return millis[millis.length / 2];
    }

    /** The order is random, so that neighbours in the log do not connect together. */
    private void fetchInWaves() throws IOException {
        List<Integer> order =
                new ArrayList<>(IntStream.range(0, devices).boxed().toList());
        Collections.shuffle(order, new Random(1));
        for (int first = 0; first < devices; first += WAVE) {
            List<Integer> wave = order.subList(first, Math.min(devices, first + WAVE));
            List<BlockingClient> clients =
                    subscribe(port, wave, device -> "$queue/commands/devices/d" + device + "/cmd/#");
            for (int command = 0; command < COMMANDS; command++) {
                for (int i = 0; i < wave.size(); i++) {
                    assertThat(clients.get(i).consume()).isEqualTo(command * devices + wave.get(i));
                    clients.get(i).flush();
                }
            }
            disconnect(clients);
        }
    }

    /** The devices subscribe all at once, or one by one. Then each must receive a command. */
    void create() throws Exception {
        System.out.println(
                "| Source | Queues | At once | Until the last SUBACK, s | Processor time, s | Written, MB |\n|---|---:|---:|---:|---:|---:|");
        create("local", devices);
        create("listener", devices);
        create("local", 1);
    }

    private void create(String source, int atOnce) throws Exception {
        FileSystemUtils.deleteRecursively(directory.resolve(source));
        try (Mosquitto local = BridgeBench.broker();
                ServiceProcess service = autoCreating(source, local, port)) {
            long cpu = BridgeBench.cpuMicros(service.pid());
            long written = writtenBytes(service);
            long start = System.nanoTime();
            List<BlockingClient> clients = new ArrayList<>();
            for (int first = 0; first < devices; first += atOnce) {
                clients.addAll(createQueues(port, first, first + atOnce));
            }
            double seconds = secondsSince(start);
            System.out.printf(
                    "| %s | %,d | %,d | %.1f | %.1f | %.0f |%n",
                    source,
                    devices,
                    atOnce,
                    seconds,
                    (BridgeBench.cpuMicros(service.pid()) - cpu) / 1e6,
                    (writtenBytes(service) - written) / 1e6);
            try (BlockingClient publisher =
                    new BlockingClient(source.equals("local") ? local.port() : port, "publisher", false)) {
                publisher.publish(devices, device -> "cmd/" + device);
            }
            for (int device = 0; device < devices; device++) {
                assertThat(clients.get(device).consume()).isEqualTo(device);
            }
            disconnect(clients);
        }
    }

    void idle() throws Exception {
        int secondPort = Ports.free();
        try (Mosquitto local = BridgeBench.broker();
                ServiceProcess atBroker = autoCreating("local", local, port);
                ServiceProcess atListener = autoCreating("listener", local, secondPort)) {
            for (int first = 0; first < devices; first += WAVE) {
                disconnect(createQueues(port, first, Math.min(devices, first + WAVE)));
                disconnect(createQueues(secondPort, first, Math.min(devices, first + WAVE)));
            }
            TimeUnit.SECONDS.sleep(SETTLING_SECONDS);
            Future<String> second = inBackground(() -> idleRow("listener", atListener));
            System.out.println(
                    "| Source | Idle queues | Share of a core, % | Live heap, MB | File descriptors |\n|---|---:|---:|---:|---:|");
            System.out.println(idleRow("local", atBroker));
            System.out.println(second.get());
        }
    }

    private String idleRow(String source, ServiceProcess service) throws IOException, InterruptedException {
        long cpu = BridgeBench.cpuMicros(service.pid());
        TimeUnit.SECONDS.sleep(IDLE_SECONDS);
        double percent = (BridgeBench.cpuMicros(service.pid()) - cpu) / 1e4 / IDLE_SECONDS;
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + service.pid(), "fd"))) {
            return "| %s | %,d | %.1f | %.0f | %,d |"
                    .formatted(source, devices, percent, liveMegabytes(service), descriptors.count());
        }
    }

    private ServiceProcess autoCreating(String source, Mosquitto local, int listener) {
        return QueueBench.service(directory.resolve(source), listener, """
    local.server = "%s"
    queues { enable = true, max_queue_count = %d, auto_create.regular.source = %s }
    """.formatted(local.address(), devices, source))
                .start()
                .awaitReady();
    }

    private static List<BlockingClient> createQueues(int listener, int from, int to) throws IOException {
        return subscribe(
                listener, IntStream.range(from, to).boxed().toList(), device -> "$queue/d" + device + "/cmd/" + device);
    }

    private static List<BlockingClient> subscribe(int listener, List<Integer> wave, IntFunction<String> topics)
            throws IOException {
        List<BlockingClient> clients = new ArrayList<>();
        for (int device : wave) {
            BlockingClient client = new BlockingClient(listener, "d" + device, false);
            client.sendSubscribe(topics.apply(device));
            clients.add(client);
        }
        for (BlockingClient client : clients) {
            client.awaitSuback();
        }
        return clients;
    }

    private static void disconnect(List<BlockingClient> clients) throws IOException {
        for (BlockingClient client : clients) {
            try (client) {
                client.disconnect();
            }
        }
    }

    private static double liveMegabytes(ServiceProcess service) throws IOException {
        return DirectBench.liveHeapBytes(service) / (double) (1 << 20);
    }

    /** The page cache that the process has dirtied. */
    static long writtenBytes(ServiceProcess service) throws IOException {
        String io = Files.readString(Path.of("/proc/" + service.pid(), "io"));
        return Long.parseLong(io.replaceAll("(?s).*\nwrite_bytes: (\\d+).*", "$1"));
    }

    private static void row(String figure, double value) {
        System.out.printf("| %s | %.1f |%n", figure, value);
    }
}
