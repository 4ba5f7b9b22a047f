package dev.mqttdq.bench;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.BridgeStats;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.LoadClient;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/**
 * Measures a bridge beside that of the last release, with the same launch. The two take turns, and each ratio is
 * computed within a turn. Prints a table in Markdown.
 *
 * <p>Arguments: the number of measured turns (5), the launch (IMAGE), and the {@link Load}s (all).
 */
final class ReleaseBench {

    private static final int WARM_UP_TURNS = Scale.of(2, 0);
    private static final int FLUSH_MILLIS = 20;

    private enum Remote {
        PLAIN,
        /** Serving a subscriber takes mosquitto more time than the bridge needs, which hides a difference. */
        WITHOUT_SUBSCRIBER,
        TLS,
        /** The listener of a second service, which acknowledges after an emulated flush. Needs gcc. */
        LISTENER
    }

    private enum Load {
        SMALL("256 bytes", 256, 100_000, 1, "v5", Remote.PLAIN),
        SMALL_V4("256 bytes, MQTT 3.1.1, no subscriber", 256, 100_000, 1, "v4", Remote.WITHOUT_SUBSCRIBER),
        LARGE("16 KB over TLS", 16_384, 10_000, 1, "v5", Remote.TLS),
        LARGE_TOPICS("16 KB over TLS, eight topics", 16_384, 10_000, 8, "v5", Remote.TLS),
        SMALL_LATE("256 bytes to a listener with a slow fsync", 256, 50_000, 1, "v5", Remote.LISTENER),
        LARGE_LATE("16 KB to a listener with a slow fsync", 16_384, 4_000, 1, "v5", Remote.LISTENER);

        final String title;
        final int bytes;
        final int messages;
        final int topics;
        final String version;
        final Remote remote;

        Load(String title, int bytes, int messages, int topics, String version, Remote remote) {
            this.title = title;
            this.bytes = bytes;
            this.messages = Scale.of(messages, 100);
            this.topics = topics;
            this.version = version;
            this.remote = remote;
        }
    }

    /** The rates are in messages per second. */
    private record Turn(double live, double storing, double draining, double residentMegabytes) {}

    private interface Trigger {
        void run() throws IOException, InterruptedException;
    }

    private final Path directory;
    private final Load load;
    private final CertificateAuthority authority;
    private final KeyPairFiles server;
    private final List<AutoCloseable> started = new ArrayList<>();

    private ReleaseBench(Path directory, Load load) {
        this.directory = directory;
        this.load = load;
        authority = CertificateAuthority.create(directory, "ca");
        server = authority.issue(CertificateAuthority.KeyFormat.PKCS8, "127.0.0.1");
    }

    public static void main(String[] args) throws Exception {
        int turns = args.length > 0 ? Integer.parseInt(args[0]) : 5;
        Launch launch = args.length > 1 ? Launch.valueOf(args[1]) : Launch.IMAGE;
        List<Load> loads =
                args.length > 2 ? Stream.of(args).skip(2).map(Load::valueOf).toList() : List.of(Load.values());
        System.out.println("| Load | Figure | " + launch.title + " | Last release | Ratio |\n|---|---|---:|---:|---:|");
        for (Load load : loads) {
            Path directory = Files.createTempDirectory("release-bench");
            ReleaseBench bench = new ReleaseBench(directory, load);
            try {
                bench.run(turns, launch);
            } finally {
                for (AutoCloseable process : bench.started) {
                    process.close();
                }
                FileSystemUtils.deleteRecursively(directory);
            }
        }
    }

    private void run(int turns, Launch launch) throws Exception {
        Subject current = new Subject(launch);
        Subject released = new Subject(Launch.valueOf("RELEASED_" + launch));
        for (int turn = -WARM_UP_TURNS; turn < turns; turn++) {
            // Neither always inherits the other's pending compilation and disk writes.
            for (Subject subject : turn % 2 == 0 ? List.of(current, released) : List.of(released, current)) {
                Turn result = subject.turn();
                if (turn >= 0) {
                    subject.turns.add(result);
                }
            }
        }
        printRow("Live, messages/s", current, released, Turn::live);
        printRow("Storing, messages/s", current, released, Turn::storing);
        printRow("Draining, messages/s", current, released, Turn::draining);
        printRow("Resident, MB", current, released, Turn::residentMegabytes);
    }

    private void printRow(String title, Subject current, Subject released, ToDoubleFunction<Turn> figure) {
        double[] ratios = IntStream.range(0, current.turns.size())
                .mapToDouble(turn ->
                        figure.applyAsDouble(current.turns.get(turn)) / figure.applyAsDouble(released.turns.get(turn)))
                .sorted()
                .toArray();
        System.out.printf(
                "| %s | %s | %,.0f | %,.0f | %.2f (%.2f–%.2f) |%n",
                load.title,
                title,
                current.median(figure),
                released.median(figure),
                ratios[ratios.length / 2],
                ratios[0],
                ratios[ratios.length - 1]);
    }

    private <T extends AutoCloseable> T closedAtEnd(T process) {
        started.add(0, process);
        return process;
    }

    /** One service with its source and its remote. */
    private final class Subject {

        private final List<Turn> turns = new ArrayList<>();
        private final Mosquitto local = closedAtEnd(BridgeBench.broker());
        private final Mosquitto remote = closedAtEnd(Mosquitto.builder()
                .maxInflight(1_000)
                .lines("log_type none")
                .tls(server)
                .build());
        private final ServiceProcess service;
        private long published;

        Subject(Launch launch) throws IOException, InterruptedException {
            remote.start();
            int port = switch (load.remote) {
                case PLAIN, WITHOUT_SUBSCRIBER -> remote.port();
                case TLS -> remote.tlsPort();
                case LISTENER -> startListener(launch);
            };
            String ssl = "remotes.far.ssl { enable = true, cacertfile = \"" + authority.certificate() + "\" }\n";
            service = closedAtEnd(
                    launch.applyTo(ServiceProcess.builder("release-" + launch, directory.resolve(launch.name())))
                            .config(BridgeBench.CONFIG.formatted(local.address(), "127.0.0.1:" + port, load.version)
                                    + (load.remote == Remote.TLS ? ssl : "")
                                    + "bridges.bench.max_inflight = auto")
                            .start());
            service.awaitReady().status().awaitOk("bench");
        }

        /** Both subjects publish to this build's listener. Returns its port. */
        private int startListener(Launch launch) throws IOException, InterruptedException {
            int port = Ports.free();
            Path home = Files.createDirectory(directory.resolve("listener-" + launch));
            ServiceProcess listener =
                    closedAtEnd(ServiceProcess.builder("release-listener-" + launch, home.resolve("data"))
                            .program(Launch.java(List.of("-Xmx512m")))
                            .env("LD_PRELOAD", SlowFlushBench.compileLibrary(home))
                            .env("FLUSH_MS", Integer.toString(FLUSH_MILLIS))
                            .env("FLUSH_MERGE", "1")
                            .config("""
                            defaults = v2
                            remotes.far.server = "%s"
                            bridges.hub { source = listener, remote = far, filter_topic = "fwd/#", remote_topic = "${topic}" }
                            listener { port = %d, allow_anonymous = true, rules = [{ allow = true, publish = true, topics = ["#"] }] }
                            """.formatted(remote.address(), port))
                            .start());
            listener.awaitReady().status().awaitOk("hub");
            // It only stores, which leaves the processors to the subject.
            listener.status().operate("hub", "pause");
            return port;
        }

        Turn turn() throws Exception {
            double live = deliveryRate(this::publish);
            double resident = RestBench.residentMegabytes(service);

            service.status().operate("bench", "pause");
            long start = System.nanoTime();
            publish();
            double storing = rateUntil(start, stats -> stats.enqueue() >= published);

            double draining = deliveryRate(() -> service.status().operate("bench", "resume"));
            return new Turn(live, storing, draining, Math.max(resident, RestBench.residentMegabytes(service)));
        }

        /** A subscriber at the remote takes the time. Without one, the bridge's counter is polled. */
        private double deliveryRate(Trigger trigger) throws IOException, InterruptedException {
            if (load.remote == Remote.LISTENER || load.remote == Remote.WITHOUT_SUBSCRIBER) {
                long start = System.nanoTime();
                trigger.run();
                return rateUntil(start, stats -> stats.publish() >= published);
            }
            try (LoadClient subscriber = new LoadClient(remote.port(), "subscriber").subscribe("fwd/#", 1)) {
                await().until(() -> {
                    subscriber.publish(1, any -> Map.entry("fwd/ready", new byte[Integer.BYTES]));
                    return subscriber.hasArrived();
                });
                subscriber.forget();
                long start = System.nanoTime();
                trigger.run();
                if (!subscriber.awaitArrived(load.messages)) {
                    throw new IOException("only " + subscriber.arrived() + " messages arrived");
                }
                return load.messages * 1e9 / (subscriber.lastArrival() - start);
            }
        }

        /** The subscriber expects each message's number at the end of its payload. */
        private byte[] payload(int number) {
            return ByteBuffer.allocate(load.bytes)
                    .putInt(load.bytes - Integer.BYTES, number)
                    .array();
        }

        private void publish() throws IOException, InterruptedException {
            try (LoadClient publisher = new LoadClient(local.port(), "publisher")) {
                publisher.publish(
                        load.messages, number -> Map.entry("devices/" + number % load.topics, payload(number)));
            }
            published += load.messages;
        }

        private double rateUntil(long startNanos, Predicate<BridgeStats> condition) {
            await().atMost(Duration.ofMinutes(5))
                    .pollInterval(Duration.ofMillis(20))
                    .until(() -> service.status().bridge("bench"), condition);
            return load.messages / QueueBench.secondsSince(startNanos);
        }

        double median(ToDoubleFunction<Turn> figure) {
            return turns.stream().mapToDouble(figure).sorted().toArray()[turns.size() / 2];
        }
    }
}
