package dev.mqttdq.bench;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.springframework.util.FileSystemUtils;

/**
 * From the publishers to a subscriber at the remote: the listener with fsync, beside mosquitto with its in-memory
 * bridge. They take turns, and each ratio is computed within a turn. Argument: the number of measured turns (5).
 */
final class DirectBench {

    private static final int MESSAGES = Scale.of(50_000, 1_000);

    private static final int SAMPLES = Scale.of(2_000, 10);
    private static final int CONNECTIONS = Scale.of(10_000, 10);

    private final Path directory;
    private final Mosquitto remote;
    private int forwarded;

    private interface Step {
        void run() throws IOException;
    }

    private DirectBench(Path directory, Mosquitto remote) {
        this.directory = directory;
        this.remote = remote;
    }

    public static void main(String[] args) throws Exception {
        int turns = args.length > 0 ? Integer.parseInt(args[0]) : 5;
        int port = Ports.free();
        Path directory = Files.createTempDirectory("direct-bench");
        try (Mosquitto remote = BridgeBench.broker();
                Mosquitto peer = LinkBench.broker(
                        1_000,
                        "connection c",
                        "address " + remote.address(),
                        "topic devices/# out 1 \"\" fwd/",
                        "cleansession false");
                ServiceProcess service = ServiceProcess.builder("direct-bench", directory.resolve("data"))
                        .program(Launch.java(List.of("-Xmx256m")))
                        .config("""
                        remotes.far.server = "%s"
                        bridges.up { source = listener, remote = far, filter_topic = "devices/#", remote_topic = "fwd/${topic}" }
                        listener { port = %d, allow_anonymous = true, rules = [{ allow = true, publish = true, topics = ["#"] }] }
                        """.formatted(remote.address(), port))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("up");
            DirectBench bench = new DirectBench(directory, remote);
            System.out.println(
                    "| Messages before | Publishers | In flight each | mqtt-dq, messages/s | mosquitto | Ratio |\n|---:|---:|---:|---:|---:|---:|");
            bench.warmUp(port, 4 * MESSAGES);
            bench.compare(port, peer.port(), 4, 100, turns);
            // Until about here, the JIT compiler needs more processor time than the messages do.
            bench.warmUp(port, 30 * MESSAGES);
            bench.compare(port, peer.port(), 4, 100, turns);
            bench.compare(port, peer.port(), 4, 20, turns);
            bench.compare(port, peer.port(), 1_000, 1, turns);
            System.out.printf(
                    "%nMedian PUBACK latency: %.2f ms; mosquitto: %.2f ms; one fsync: %.2f ms%n",
                    pubackMillis(port), pubackMillis(peer.port()), bench.fsyncMillis());
            try (PublisherSwarm swarm = new PublisherSwarm(port, CONNECTIONS)) {
                swarm.publish(3, 1);
                System.out.printf(
                        "%,d connections have published; live heap: %d MB of 256%n",
                        service.json("/listener").path("connection_count").asInt(), liveHeapBytes(service) >> 20);
            }
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private void warmUp(int port, int messages) throws Exception {
        for (; forwarded < messages; forwarded += MESSAGES) {
            rate(port, 4, 100);
        }
    }

    private void compare(int port, int peerPort, int publishers, int window, int turns) throws Exception {
        double[] own = new double[turns];
        double[] peer = new double[turns];
        for (int turn = 0; turn < turns; turn++) {
            own[turn] = rate(port, publishers, window);
            peer[turn] = rate(peerPort, publishers, window);
        }
        double[] ratios = IntStream.range(0, turns)
                .mapToDouble(turn -> own[turn] / peer[turn])
                .sorted()
                .toArray();
        System.out.printf(
                "| %,d | %,d | %d | %,.0f | %,.0f | %.2f (%.2f–%.2f) |%n",
                forwarded, publishers, window, median(own), median(peer), median(ratios), ratios[0], ratios[turns - 1]);
        forwarded += turns * MESSAGES;
    }

    private double rate(int port, int publishers, int window) throws Exception {
        try (PublisherSwarm swarm = new PublisherSwarm(port, publishers)) {
            Process subscriber = Processes.subscribe(remote, MESSAGES, directory.resolve("arrivals"));
            long start = System.nanoTime();
            swarm.publish(MESSAGES / publishers, window);
            Processes.awaitSuccess(subscriber);
            return MESSAGES * 1e9 / (System.nanoTime() - start);
        }
    }

    private static double pubackMillis(int port) throws IOException {
        try (PublisherSwarm one = new PublisherSwarm(port, 1)) {
            return medianMillis(() -> one.publish(1, 1));
        }
    }

    /** Overwrites an allocated page, as the journal does. */
    private double fsyncMillis() throws IOException {
        try (FileChannel file =
                FileChannel.open(Files.write(directory.resolve("fsync"), new byte[4_096]), StandardOpenOption.WRITE)) {
            return medianMillis(() -> {
                file.write(ByteBuffer.allocate(300), 0);
                file.force(false);
            });
        }
    }

    private static double medianMillis(Step step) throws IOException {
        double[] millis = new double[SAMPLES];
        for (int i = 0; i < SAMPLES; i++) {
            long start = System.nanoTime();
            step.run();
            millis[i] = (System.nanoTime() - start) / 1e6;
        }
        return median(millis);
    }

    static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }

    /** The histogram follows a full collection, and ends with its total. */
    static long liveHeapBytes(ServiceProcess service) throws IOException {
        Process jcmd = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                        "" + service.pid(),
                        "GC.class_histogram")
                .start();
        String histogram = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1));
    }
}
