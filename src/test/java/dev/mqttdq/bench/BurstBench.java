package dev.mqttdq.bench;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Releases;
import dev.mqttdq.testkit.ServiceProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/**
 * Stores bursts of large messages on one topic during an outage, on an emulated device whose flush takes 100 ms. This
 * build and the releases take turns. Prints a table in Markdown. Needs gcc; {@code -Dflush.ms} sets another time.
 *
 * <p>Arguments: the number of measured turns (3), and the commits of releases.
 */
final class BurstBench {

    private static final int FLUSH_MILLIS = Integer.getInteger("flush.ms", 100);
    private static final int BURST_BYTES = Scale.of(48 << 20, 1 << 20);
    private static final List<Integer> PAYLOAD_BYTES = List.of(16_384, 409_600);

    private BurstBench() {}

    public static void main(String[] args) throws Exception {
        int turns = args.length > 0 ? Integer.parseInt(args[0]) : 3;
        Path directory = Files.createTempDirectory("burst-bench");
        List<Subject> subjects = new ArrayList<>();
        try {
            String library = SlowFlushBench.compileLibrary(directory);
            subjects.add(new Subject("this", Launch.PACKAGED, library, directory));
            for (String commit : Stream.of(args).skip(1).toList()) {
                subjects.add(new Subject(commit, Releases.jar(commit), library, directory));
            }
            System.out.println("| Bytes | Build | MB/s |\n|---:|---|---:|");
            for (int bytes : PAYLOAD_BYTES) {
                measure(subjects, bytes, turns, directory);
            }
        } finally {
            subjects.forEach(Subject::close);
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private static void measure(List<Subject> subjects, int bytes, int turns, Path directory) throws Exception {
        int messages = BURST_BYTES / bytes;
        Path payloads = Files.write(directory.resolve("payloads"), Collections.nCopies(messages, "x".repeat(bytes)));
        subjects.forEach(subject -> subject.rates.clear());
        // The first turn only warms up.
        for (int turn = -1; turn < turns; turn++) {
            for (Subject subject : subjects) {
                double seconds = subject.store(payloads, messages);
                if (turn >= 0) {
                    subject.rates.add(1e-6 * bytes * messages / seconds);
                }
            }
        }
        for (Subject subject : subjects) {
            List<Double> rates = subject.rates.stream().sorted().toList();
            System.out.printf(
                    "| %,d | %s | %.1f (%.1f–%.1f) |%n",
                    bytes, subject.name, rates.get(turns / 2), rates.get(0), rates.get(turns - 1));
        }
    }

    private static final class Subject {
        final String name;
        final List<Double> rates = new ArrayList<>();
        private final Mosquitto local = BridgeBench.broker();
        private final ServiceProcess service;
        private long published;

        Subject(String name, Path jar, String library, Path directory) {
            this.name = name;
            service = ServiceProcess.builder("burst-" + name, directory.resolve(name))
                    .program(Launch.java(jar, List.of("-Xmx460m", "-XX:+UseSerialGC")))
                    .config(BridgeBench.CONFIG.formatted(local.address(), "127.0.0.1:" + Ports.free(), "v5"))
                    .env("LD_PRELOAD", library)
                    .env("FLUSH_MS", Integer.toString(FLUSH_MILLIS))
                    .env("FLUSH_MERGE", "1")
                    .start()
                    .awaitReady();
            await().until(() ->
                    service.bridge("bench").required("local_connected").asBoolean());
        }

        /** Returns the seconds until all are stored. The broker gets them first, so that only the store is measured. */
        double store(Path payloads, int messages) throws Exception {
            service.freeze();
            Processes.awaitSuccess(Processes.client("mosquitto_pub", local, "-t", "devices/7", "-l")
                    .redirectInput(payloads.toFile())
                    .start());
            published += messages;
            long start = System.nanoTime();
            service.thaw();
            service.status().await("bench", stats -> stats.enqueue() >= published);
            return (System.nanoTime() - start) / 1e9;
        }

        void close() {
            service.close();
            local.close();
        }
    }
}
