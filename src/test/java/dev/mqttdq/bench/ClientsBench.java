package dev.mqttdq.bench;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.springframework.util.FileSystemUtils;

/**
 * Measures each {@link Launch} beside mosquitto's own bridge, with {@code mosquitto_pub} and {@code mosquitto_sub} as
 * the clients. The bridges take turns, and each ratio is computed within a turn. Prints a table in Markdown.
 *
 * <p>Arguments: the number of measured turns (5), and the launches (those of this build).
 */
final class ClientsBench {

    /** mosquitto_pub exits too early once its packet IDs wrap. */
    private static final int MESSAGES = Scale.of(50_000, 1_000);

    private static final int PAYLOAD_BYTES = 256;
    private static final int WARM_UP_TURNS = Scale.of(3, 1);

    /** The turns, including the warm-up, whose processor time is reported. */
    private static final int FIRST_TURNS = Scale.of(5, 1);

    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private final Path directory;
    private final Path payloads;

    /** In messages per second. */
    private record Rates(double live, double draining) {}

    private ClientsBench(Path directory) throws IOException {
        this.directory = directory;
        payloads = Files.write(directory.resolve("payloads"), Collections.nCopies(MESSAGES, "x".repeat(PAYLOAD_BYTES)));
    }

    public static void main(String[] args) throws Exception {
        int turns = args.length > 0 ? Integer.parseInt(args[0]) : 5;
        List<Launch> launches = Launch.parse(args, 1, Launch.CURRENT);
        Path directory = Files.createTempDirectory("clients-bench");
        try {
            new ClientsBench(directory).run(turns, launches);
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private void run(int turns, List<Launch> launches) throws Exception {
        List<Subject> subjects = new ArrayList<>();
        try {
            subjects.add(new MosquittoBridge());
            for (Launch launch : launches) {
                subjects.add(new Service(launch));
            }
            int firstTurns = Math.min(FIRST_TURNS, WARM_UP_TURNS + turns);
            subjects.forEach(subject -> subject.atStart = processorTime(subject.pid()));
            for (int turn = -WARM_UP_TURNS; turn < turns; turn++) {
                for (Subject subject : subjects) {
                    Rates rates = new Rates(subject.live(), subject.draining());
                    System.err.printf("%d %s: %s%n", turn, subject.title, rates);
                    if (turn + WARM_UP_TURNS < firstTurns) {
                        subject.inFirstTurns = processorTime(subject.pid()).minus(subject.atStart);
                    }
                    if (turn >= 0) {
                        subject.turns.add(rates);
                    }
                }
            }
            System.out.printf(
                    "| Bridge | Live, messages/s | Ratio | Draining, messages/s | Ratio | Processor time for the first %,d, s |%n|---|---:|---:|---:|---:|---:|%n",
                    2 * MESSAGES * firstTurns);
            subjects.forEach(subject -> System.out.printf(
                    "| %s | %s | %s | %.1f |%n",
                    subject.title,
                    cells(subject, subjects.get(0), Rates::live),
                    cells(subject, subjects.get(0), Rates::draining),
                    subject.inFirstTurns.toMillis() / 1e3));
        } finally {
            subjects.forEach(Subject::close);
        }
    }

    /** The median rate, and the median and range of its ratio to the peer. */
    private static String cells(Subject subject, Subject peer, ToDoubleFunction<Rates> phase) {
        double[] rates = subject.turns.stream().mapToDouble(phase).toArray();
        double[] ratios = IntStream.range(0, rates.length)
                .mapToDouble(turn -> rates[turn] / phase.applyAsDouble(peer.turns.get(turn)))
                .sorted()
                .toArray();
        double median = subject.turns.stream().mapToDouble(phase).sorted().toArray()[rates.length / 2];
        return subject == peer
                ? "%,.0f |".formatted(median)
                : "%,.0f | %.2f (%.2f–%.2f)"
                        .formatted(median, ratios[ratios.length / 2], ratios[0], ratios[ratios.length - 1]);
    }

    static Duration processorTime(long pid) {
        return ProcessHandle.of(pid)
                .flatMap(process -> process.info().totalCpuDuration())
                .orElseThrow();
    }

    static ProcessBuilder client(String program, Mosquitto broker, String... arguments) {
        List<String> line = new ArrayList<>(List.of(program, "-p", Integer.toString(broker.port()), "-q", "1"));
        line.addAll(List.of(arguments));
        return new ProcessBuilder(line).redirectError(ProcessBuilder.Redirect.INHERIT);
    }

    /** The retained message shows that the subscription exists. */
    static Process subscribe(Mosquitto remote, int messages, Path arrivals) throws Exception {
        awaitSuccess(client("mosquitto_pub", remote, "-t", "fwd/ready", "-r", "-m", "1")
                .start());
        Process subscriber = client(
                        "mosquitto_sub", remote, "-t", "fwd/#", "-F", "%U", "-C", Integer.toString(messages + 1))
                .redirectOutput(arrivals.toFile())
                .start();
        await().atMost(PATIENCE).until(() -> Files.size(arrivals) > 0);
        return subscriber;
    }

    static void awaitSuccess(Process process) throws IOException, InterruptedException {
        if (!process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS) || process.exitValue() != 0) {
            process.destroyForcibly();
            throw new IOException("a mosquitto client failed or timed out");
        }
    }

    /** One bridge with its two brokers. */
    private abstract class Subject {
        final String title;
        final Mosquitto remote = BridgeBench.broker();
        final List<Rates> turns = new ArrayList<>();
        Duration atStart = Duration.ZERO;
        Duration inFirstTurns = Duration.ZERO;
        private final Path arrivals = directory.resolve("arrivals");

        Subject(String title) {
            this.title = title;
        }

        abstract Mosquitto local();

        abstract long pid();

        abstract void awaitStored();

        abstract void freeze();

        abstract void thaw();

        void close() {
            local().close();
            remote.close();
        }

        double live() throws Exception {
            Process subscriber = subscribe(remote, MESSAGES, arrivals);
            publish();
            return rate(subscriber);
        }

        double draining() throws Exception {
            remote.stop();
            publish();
            awaitStored();
            // The remote keeps nothing, so the subscriber must connect before the bridge does.
            freeze();
            remote.start();
            Process subscriber = subscribe(remote, MESSAGES, arrivals);
            thaw();
            return rate(subscriber);
        }

        private void publish() throws Exception {
            awaitSuccess(client("mosquitto_pub", local(), "-t", "devices/7", "-l")
                    .redirectInput(payloads.toFile())
                    .start());
        }

        /** From the first message to the last, so that the back-off before a reconnect does not count. */
        private double rate(Process subscriber) throws Exception {
            awaitSuccess(subscriber);
            List<String> seconds = Files.readAllLines(arrivals);
            return MESSAGES / (Double.parseDouble(seconds.get(MESSAGES)) - Double.parseDouble(seconds.get(1)));
        }
    }

    private final class MosquittoBridge extends Subject {
        private final Mosquitto local = LinkBench.broker(
                1_000,
                "connection c",
                "address " + remote.address(),
                "topic devices/# out 1 \"\" fwd/",
                "cleansession false",
                "restart_timeout 1 1");

        MosquittoBridge() {
            super("mosquitto, in memory");
        }

        @Override
        Mosquitto local() {
            return local;
        }

        @Override
        long pid() {
            return local.pid();
        }

        /** The broker has queued a message when it acknowledges it. */
        @Override
        void awaitStored() {}

        @Override
        void freeze() {
            local.freeze();
        }

        @Override
        void thaw() {
            local.thaw();
        }
    }

    private final class Service extends Subject {
        private final Mosquitto local = BridgeBench.broker();
        private final ServiceProcess service;
        private long published;

        Service(Launch launch) throws IOException {
            super(launch.title);
            service = launch.applyTo(ServiceProcess.builder("clients-" + launch, directory.resolve(launch.name())))
                    .config(BridgeBench.CONFIG.formatted(local.address(), remote.address(), "v5")
                            + "remotes.far.max_reconnect_delay_s = 1")
                    .start()
                    .awaitReady();
            service.status().awaitOk("bench");
        }

        @Override
        Mosquitto local() {
            return local;
        }

        @Override
        long pid() {
            return service.pid();
        }

        /** A turn publishes twice. */
        @Override
        void awaitStored() {
            published += 2L * MESSAGES;
            service.status().await("bench", stats -> stats.enqueue() >= published);
        }

        @Override
        void freeze() {
            service.freeze();
        }

        @Override
        void thaw() {
            service.thaw();
        }

        @Override
        void close() {
            service.close();
            super.close();
        }
    }
}
