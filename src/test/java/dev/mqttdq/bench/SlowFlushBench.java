package dev.mqttdq.bench;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/**
 * Publishers that each await their PUBACK, on an emulated device whose flush takes 10 ms. With five bridges, each gets
 * a fifth of the publishers. Needs gcc. {@code -Dflush.ms} sets another time, which makes a busy machine matter less.
 */
final class SlowFlushBench {

    private static final int PUBLISHERS = 50;
    private static final int FLUSH_MILLIS = Integer.getInteger("flush.ms", 10);

    private SlowFlushBench() {}

    public static void main(String[] args) throws Exception {
        Path directory = Files.createTempDirectory("slow-flush-bench");
        try (Mosquitto remote = BridgeBench.broker()) {
            String library = compileLibrary(directory);
            System.out.println("| Flushes of " + FLUSH_MILLIS
                    + " ms | Bridges | Publishers | Messages/s | Median PUBACK, ms | 99th percentile, ms |");
            System.out.println("|---|---|---:|---:|---:|---:|");
            for (String device : List.of("Merged", "In series")) {
                int port = Ports.free();
                try (ServiceProcess service = ServiceProcess.builder("slow-flush-bench", directory.resolve(device))
                        .config(configuration(remote, port))
                        .env("LD_PRELOAD", library)
                        .env("FLUSH_MS", Integer.toString(FLUSH_MILLIS))
                        .env("FLUSH_MERGE", device.equals("Merged") ? "1" : "0")
                        .start()
                        .awaitReady()) {
                    service.status().awaitOk("interval");
                    measure(device + " | One", port, PUBLISHERS, Scale.of(5_000, 100), number -> "b0/" + number);
                    measure(
                            device + " | Five",
                            port,
                            PUBLISHERS,
                            Scale.of(2_000, 100),
                            number -> "b" + number % 5 + "/" + number);
                    measure(device + " | One", port, 1, Scale.of(2_000, 100), number -> "b0/0");
                    measure(
                            device + " | One, `commit_interval = 1s`",
                            port,
                            1,
                            Scale.of(2_000, 100),
                            number -> "interval/0");
                }
            }
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    /** Returns the path for {@code LD_PRELOAD}. */
    static String compileLibrary(Path directory) throws IOException, InterruptedException {
        String library = directory.resolve("slow-flush.so").toString();
        if (!Programs.succeeds("gcc", "-shared", "-fPIC", "-o", library, "src/test/c/slow-flush.c")) {
            throw new IOException("gcc cannot compile src/test/c/slow-flush.c");
        }
        return library;
    }

    private static String configuration(Mosquitto remote, int port) {
        return Stream.of("b0", "b1", "b2", "b3", "b4", "interval")
                        .map(name ->
                                "bridges.%1$s { source = listener, remote = far, filter_topic = \"%1$s/#\", remote_topic = \"${topic}\" }\n"
                                        .formatted(name))
                        .collect(Collectors.joining())
                + """
                bridges.interval.queue.commit_interval = 1s
                remotes.far.server = "%s"
                listener { port = %d, allow_anonymous = true, rules = [{ allow = true, publish = true, topics = ["#"] }] }
                """.formatted(remote.address(), port);
    }

    private static void measure(String title, int port, int publishers, int flushTimeMillis, IntFunction<String> topics)
            throws IOException {
        int messages = flushTimeMillis / FLUSH_MILLIS;
        try (PublisherSwarm swarm = new PublisherSwarm(port, publishers, topics)) {
            // Compiles the code, and grows the journals.
            swarm.publish(messages, 1);
            LongStream.Builder latencies = LongStream.builder();
            long start = System.nanoTime();
            swarm.publish(messages, 1, latencies);
            double rate = 1e9 * publishers * messages / (System.nanoTime() - start);
            long[] nanos = latencies.build().sorted().toArray();
            System.out.printf(
                    "| %s | %d | %,.0f | %.0f | %.0f |%n",
                    title, publishers, rate, nanos[nanos.length / 2] / 1e6, nanos[nanos.length * 99 / 100] / 1e6);
        }
    }
}
