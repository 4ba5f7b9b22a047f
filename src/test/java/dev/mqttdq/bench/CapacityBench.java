package dev.mqttdq.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Releases;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/**
 * Measures how many messages a full queue holds, beside the last release. The publisher awaits each PUBACK of the
 * listener, so each message has its own commit, as at a slow source. Prints a table in Markdown.
 *
 * <p>Arguments: the capture (see {@link BatchedLinkBench}), and the limit of each of the four partitions in MB (16).
 * With {@code speed [TURNS]} instead of the limit, it stores a backlog at full speed and drains it.
 */
final class CapacityBench {

    private static final int PARTITIONS = 4;
    private static final int DEVICES = 200;
    private static final int MESSAGES_PER_POLL = 500;

    /** Gives segments of 16 MB, so that most of the backlog is compressed while it is stored. */
    private static final int SPEED_LIMIT_MEGABYTES = 128;

    private static final int SPEED_MESSAGES = Scale.of(600_000, 1_000);
    private static final int SPEED_WINDOW = 1_000;

    private static final String CONFIG = """
            remotes.far.server = "%s"
            bridges.bench { source = listener, remote = far, filter_topic = "#", remote_topic = "${topic}"
              max_publish_rate = 0, buffer_pool_size = %d, queue.max_total_bytes = %dMB }
            listener { port = %d, allow_anonymous = true, rules = [{ allow = true, publish = true, topics = ["#"] }] }
            """;

    /** @param messages the topic and the payload of each number */
    record Traffic(String title, IntFunction<Map.Entry<String, byte[]>> messages) {

        double averageBytes() {
            return Stream.iterate(0, number -> number + 1)
                    .limit(5_000)
                    .map(messages::apply)
                    .mapToInt(message -> message.getKey().getBytes(UTF_8).length + message.getValue().length)
                    .average()
                    .orElseThrow();
        }
    }

    private record Capacity(long messages, long largestDiskBytes, double writtenPerMessage) {}

    private record Speed(double storing, double longestPubackMillis, double writtenPerMessage, double draining) {}

    private final Path directory;
    private final Mosquitto remote;
    private final int listener = Ports.free();

    private CapacityBench(Path directory, Mosquitto remote) {
        this.directory = directory;
        this.remote = remote;
    }

    public static void main(String[] args) throws Exception {
        Traffic capture = capture(Path.of(args[0]));
        Path directory = Files.createTempDirectory("capacity-bench");
        try (Mosquitto remote = BridgeBench.broker()) {
            CapacityBench bench = new CapacityBench(directory, remote);
            if (args.length > 1 && args[1].equals("speed")) {
                bench.printSpeeds(List.of(capture, noise()), args.length > 2 ? Integer.parseInt(args[2]) : 3);
            } else {
                int limit = args.length > 1 ? Integer.parseInt(args[1]) : 16;
                bench.printCapacities(List.of(capture, sensors(), numbers(), noise()), limit);
            }
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    /** Repeating it does not flatter the compression, which sees only 48 KB at a time. */
    static Traffic capture(Path file) throws IOException {
        List<Map.Entry<String, byte[]>> lines = BatchedLinkBench.read(file);
        return new Traffic("The capture", number -> lines.get(number % lines.size()));
    }

    static Traffic sensors() {
        Random random = new Random(1);
        return new Traffic("JSON of a sensor (synthetic)", number -> {
            String json = String.format(
                    Locale.ROOT,
                    "{\"time\":%d,\"temperature\":%.1f,\"humidity\":%.1f,\"pressure\":%.1f,\"battery\":%d,"
                            + "\"voltage\":%d,\"linkquality\":%d}",
                    1_700_000_000L + number,
                    18 + 6 * random.nextDouble(),
                    40 + 20 * random.nextDouble(),
                    1_005 + 10 * random.nextDouble(),
                    100 - number % DEVICES / 5,
                    3_000 - number % DEVICES,
                    60 + random.nextInt(60));
            return Map.entry(topic(number, "state"), json.getBytes(UTF_8));
        });
    }

    static Traffic numbers() {
        Random random = new Random(1);
        return new Traffic("A bare number (synthetic)", number -> {
            String reading = String.format(Locale.ROOT, "%.1f", 18 + 6 * random.nextDouble());
            return Map.entry(topic(number, "temperature"), reading.getBytes(UTF_8));
        });
    }

    static Traffic noise() {
        Random random = new Random(1);
        return new Traffic("Random bytes", number -> {
            byte[] payload = new byte[256];
            random.nextBytes(payload);
            return Map.entry(topic(number, "state"), payload);
        });
    }

    private static String topic(int number, String leaf) {
        return "devices/sensor-" + (100 + number % DEVICES) + "/" + leaf;
    }

    private void printCapacities(List<Traffic> all, int limitMegabytes) throws IOException {
        System.out.println(
                "| Payloads | Topic and payload, bytes | Messages until the first drop | Last release | Ratio"
                        + " | Limit per message, bytes | Largest disk use, MB | Bytes written, relative to the last release |");
        System.out.println("|---|---:|---:|---:|---:|---:|---:|---:|");
        for (Traffic traffic : all) {
            Capacity current = capacity(Launch.PACKAGED, traffic, limitMegabytes);
            Capacity released = capacity(Releases.jar(Releases.LATEST), traffic, limitMegabytes);
            System.out.printf(
                    "| %s | %.0f | %,d | %,d | %.2f | %.0f | %.1f | %.2f |%n",
                    traffic.title(),
                    traffic.averageBytes(),
                    current.messages(),
                    released.messages(),
                    (double) current.messages() / released.messages(),
                    (double) (PARTITIONS * limitMegabytes << 20) / current.messages(),
                    current.largestDiskBytes() / (double) (1 << 20),
                    current.writtenPerMessage() / released.writtenPerMessage());
        }
    }

    private Capacity capacity(Path jar, Traffic traffic, int limitMegabytes) throws IOException {
        try (ServiceProcess service = startPaused(jar, limitMegabytes);
                BlockingClient publisher = new BlockingClient(listener, "publisher", false)) {
            long writtenBefore = writtenBytes(service);
            long largest = 0;
            int sent = 0;
            while (service.status().bridge("bench").drop() == 0 && sent < Scale.of(Integer.MAX_VALUE, 1_000)) {
                int first = sent;
                publisher.publish(
                        MESSAGES_PER_POLL, 1, number -> traffic.messages().apply(first + number));
                sent += MESSAGES_PER_POLL;
                largest = Math.max(largest, diskBytes(directory.resolve("data").toFile()));
            }
            long held = sent - service.status().bridge("bench").drop();
            return new Capacity(held, largest, (double) (writtenBytes(service) - writtenBefore) / sent);
        }
    }

    private void printSpeeds(List<Traffic> all, int turns) throws IOException {
        System.out.println("| Payloads | Figure | This build | Last release | Ratio |\n|---|---|---:|---:|---:|");
        for (Traffic traffic : all) {
            List<Speed> current = new ArrayList<>();
            List<Speed> released = new ArrayList<>();
            for (int turn = 0; turn < turns; turn++) {
                current.add(speed(Launch.PACKAGED, traffic));
                released.add(speed(Releases.jar(Releases.LATEST), traffic));
            }
            printRow(traffic, "Storing, messages/s", current, released, Speed::storing);
            printRow(traffic, "Longest wait for a PUBACK, ms", current, released, Speed::longestPubackMillis);
            printRow(traffic, "Bytes written per message", current, released, Speed::writtenPerMessage);
            printRow(traffic, "Draining, messages/s", current, released, Speed::draining);
        }
    }

    private static void printRow(
            Traffic traffic, String title, List<Speed> current, List<Speed> released, ToDoubleFunction<Speed> figure) {
        double now = current.stream().mapToDouble(figure).sorted().toArray()[current.size() / 2];
        double before = released.stream().mapToDouble(figure).sorted().toArray()[released.size() / 2];
        System.out.printf("| %s | %s | %,.0f | %,.0f | %.2f |%n", traffic.title(), title, now, before, now / before);
    }

    /** A first, smaller backlog warms up the compiler. */
    private Speed speed(Path jar, Traffic traffic) throws IOException {
        try (ServiceProcess service = startPaused(jar, SPEED_LIMIT_MEGABYTES);
                BlockingClient publisher = new BlockingClient(listener, "publisher", false)) {
            storeAndDrain(service, publisher, traffic, SPEED_MESSAGES / 2);
            return storeAndDrain(service, publisher, traffic, SPEED_MESSAGES);
        }
    }

    private Speed storeAndDrain(ServiceProcess service, BlockingClient publisher, Traffic traffic, int messages)
            throws IOException {
        long writtenBefore = writtenBytes(service);
        long start = System.nanoTime();
        long longestNanos = publisher.publish(messages, SPEED_WINDOW, traffic.messages());
        double storing = messages / QueueBench.secondsSince(start);

        // The compression may lag behind.
        await().atMost(Duration.ofMinutes(5))
                .during(Duration.ofMillis(500))
                .until(() -> !isRewriting(directory.resolve("data").toFile()));
        double written = (double) (writtenBytes(service) - writtenBefore) / messages;

        start = System.nanoTime();
        service.status().operate("bench", "resume");
        await().atMost(Duration.ofMinutes(5))
                .pollInterval(Duration.ofMillis(50))
                .until(() -> service.status().bridge("bench").isClosed());
        double draining = messages / QueueBench.secondsSince(start);
        service.status().operate("bench", "pause");
        return new Speed(storing, longestNanos / 1e6, written, draining);
    }

    private ServiceProcess startPaused(Path jar, int limitMegabytes) throws IOException {
        FileSystemUtils.deleteRecursively(directory.resolve("data"));
        ServiceProcess service = ServiceProcess.builder("capacity", directory.resolve("data"))
                .program(Launch.java(jar, List.of("-Xmx512m", "-XX:+UseSerialGC")))
                .config(CONFIG.formatted(remote.address(), PARTITIONS, limitMegabytes, listener))
                .start();
        service.awaitReady().status().awaitOk("bench");
        service.status().operate("bench", "pause");
        return service;
    }

    /** The bytes of the process's write calls, of which its sockets have a negligible part while it only stores. */
    private static long writtenBytes(ServiceProcess service) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + service.pid() + "/io")).stream()
                .filter(line -> line.startsWith("wchar"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .sum();
    }

    private static long diskBytes(File root) {
        return files(root).mapToLong(File::length).sum();
    }

    private static boolean isRewriting(File root) {
        return files(root).anyMatch(file -> file.getName().endsWith(".rewriting"));
    }

    /** Unlike {@link Files#walk}, it tolerates files that the service deletes meanwhile. */
    private static Stream<File> files(File root) {
        File[] children = root.listFiles();
        return children == null ? Stream.of(root) : Stream.of(children).flatMap(CapacityBench::files);
    }
}
