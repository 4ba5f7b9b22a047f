package dev.mqttdq.bench;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Signals;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/**
 * Measures live traffic, storing and draining beside mosquitto's own bridge and a {@link BareRelay}, with payloads of
 * several sizes on 100 topics. The bridges take turns, and each ratio is computed within a turn.
 * Prints tables in Markdown.
 *
 * <p>Arguments: the number of measured turns (3), then any launches (IMAGE) and the names of loads (all). The load
 * {@code slow} measures the cost and the delay of 50 messages a second.
 */
final class ClientsBench {

    private record Load(String name, int bytes, int qos, boolean tls, int messages) {

        /** The bridge of mosquitto 2.0.11 exceeds its window in a burst, and the remote drops the excess with QoS 2. */
        Remote remote() {
            return new Remote(tls, qos == 2 ? 65_535 : 1_000);
        }
    }

    private record Remote(boolean tls, int maxInflight) {}

    private static final List<Load> LOADS = List.of(
            new Load("256", 256, 1, false, 50_000),
            new Load("256-qos0", 256, 0, false, 100_000),
            new Load("256-qos2", 256, 2, false, 20_000),
            new Load("2k", 2_048, 1, false, 30_000),
            new Load("16k", 16_384, 1, false, 10_000),
            new Load("300k", 300_000, 1, false, 800),
            new Load("256-tls", 256, 1, true, 50_000),
            new Load("16k-tls", 16_384, 1, true, 10_000));

    private static final Load SLOW = new Load("slow", 256, 1, false, Scale.of(1_500, 50));
    private static final int SLOW_PER_SECOND = 50;

    /** A gateway runs for weeks, so its code is compiled. This many messages take 17 minutes at the slow rate. */
    private static final Load SLOW_WARM_UP = new Load("slow", 256, 1, false, Scale.of(50_000, 200));

    private static final int WARM_UP_PER_SECOND = 500;
    private static final int WARM_UP_TURNS = Scale.of(2, 0);

    /** In messages per second. A bridge of mosquitto keeps no QoS 0 message, so that has only a live rate. */
    private record Rates(double live, double storing, double draining) {}

    /** @param seconds from the first arrival to the last, so that the back-off before a reconnect does not count */
    private record Arrivals(double seconds, double medianMillis, double p99Millis) {}

    private final Path directory;
    private final int turns;
    private final List<Launch> launches;
    private final Path client;
    private final CertificateAuthority authority;
    private final KeyPairFiles certificate;
    private final List<Subject> subjects = new ArrayList<>();

    private ClientsBench(Path directory, int turns, List<Launch> launches) throws Exception {
        this.directory = directory;
        this.turns = turns;
        this.launches = launches;
        client = directory.resolve("load");
        if (!Programs.succeeds("gcc", "-O2", "-o", client.toString(), "src/test/c/load.c", "-lmosquitto")) {
            throw new IOException("gcc cannot compile src/test/c/load.c; it needs libmosquitto-dev");
        }
        authority = CertificateAuthority.create(directory, "ca");
        certificate = authority.issue(CertificateAuthority.KeyFormat.PKCS8, "127.0.0.1");
    }

    public static void main(String[] args) throws Exception {
        int turns = args.length > 0 ? Integer.parseInt(args[0]) : 3;
        String[] launchNames =
                Stream.of(args).filter(word -> word.matches("[A-Z_]+")).toArray(String[]::new);
        List<String> names =
                Stream.of(args).skip(1).filter(word -> !word.matches("[A-Z_]+")).toList();
        Path directory = Files.createTempDirectory("clients-bench");
        ClientsBench bench = new ClientsBench(directory, turns, Launch.parse(launchNames, 0, List.of(Launch.IMAGE)));
        try {
            bench.printRates(LOADS.stream()
                    .filter(load -> names.isEmpty() || names.contains(load.name))
                    .toList());
            if (names.isEmpty() || names.contains(SLOW.name)) {
                bench.printSlow();
            }
        } finally {
            bench.subjects.forEach(Subject::close);
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    /** The first subject is the peer. */
    private void startSubjects(Remote setup) throws IOException {
        subjects.forEach(Subject::close);
        subjects.clear();
        subjects.add(new MosquittoBridge(setup));
        if (!setup.tls) {
            subjects.add(new Relay(setup));
        }
        for (Launch launch : launches) {
            subjects.add(new Service(launch, setup));
        }
    }

    private void printRates(List<Load> loads) throws Exception {
        System.out.println("| Load | Bridge | Live, messages/s | Ratio | Storing | Ratio | Draining | Ratio |");
        System.out.println("|---|---|---:|---:|---:|---:|---:|---:|");
        for (Load full : loads) {
            Load load = new Load(full.name, full.bytes, full.qos, full.tls, Scale.of(full.messages, 100));
            if (subjects.isEmpty() || !subjects.get(0).setup.equals(load.remote())) {
                startSubjects(load.remote());
            }
            Payloads.write(directory.resolve("payloads"), load.bytes);
            List<Subject> able = subjects.stream()
                    .filter(subject -> load.qos == 1 || !(subject instanceof Relay))
                    .toList();
            able.forEach(subject -> subject.turns.clear());
            for (int turn = -WARM_UP_TURNS; turn < turns; turn++) {
                for (Subject subject : able) {
                    Rates rates = subject.measure(load);
                    System.err.printf("%d %s %s: %s%n", turn, load.name, subject.title, rates);
                    if (turn >= 0) {
                        subject.turns.add(rates);
                    }
                }
            }
            able.forEach(subject -> System.out.printf(
                    "| %s | %s | %s | %s | %s |%n",
                    load.name,
                    subject.title,
                    cells(subject, Rates::live),
                    cells(subject, Rates::storing),
                    cells(subject, Rates::draining)));
        }
    }

    /** The median rate, and the median and range of its ratio to the peer. */
    private String cells(Subject subject, ToDoubleFunction<Rates> phase) {
        double[] rates = subject.turns.stream().mapToDouble(phase).toArray();
        double[] ratios = IntStream.range(0, turns)
                .mapToDouble(turn ->
                        rates[turn] / phase.applyAsDouble(subjects.get(0).turns.get(turn)))
                .sorted()
                .toArray();
        Arrays.sort(rates);
        if (Double.isNaN(rates[0])) {
            return "|";
        }
        if (subject.equals(subjects.get(0))) {
            return "%,.0f |".formatted(rates[turns / 2]);
        }
        return "%,.0f | %.2f (%.2f–%.2f)".formatted(rates[turns / 2], ratios[turns / 2], ratios[0], ratios[turns - 1]);
    }

    /** It starts new processes, because a heap that has grown under load would flatter the result. */
    private void printSlow() throws Exception {
        startSubjects(SLOW.remote());
        Payloads.write(directory.resolve("payloads"), SLOW.bytes);
        System.out.printf("%n| At %d messages/s | Processor time, µs/message |", SLOW_PER_SECOND);
        System.out.println(" Median delay, ms | 99th percentile, ms |\n|---|---:|---:|---:|");
        for (Subject subject : subjects) {
            if (!(subject instanceof MosquittoBridge)) {
                subject.live(SLOW_WARM_UP, WARM_UP_PER_SECOND);
                subject.live(SLOW, SLOW_PER_SECOND);
            }
            Duration before = Processes.processorTime(subject.pid());
            Arrivals arrivals = subject.live(SLOW, SLOW_PER_SECOND);
            double micros = Processes.processorTime(subject.pid()).minus(before).toNanos() / 1e3 / SLOW.messages;
            System.out.printf(
                    "| %s | %,.0f | %.2f | %.2f |%n", subject.title, micros, arrivals.medianMillis, arrivals.p99Millis);
        }
    }

    private Process startClient(Object... arguments) throws IOException {
        List<String> line = Stream.concat(Stream.of(client), Stream.of(arguments))
                .map(String::valueOf)
                .toList();
        return new ProcessBuilder(line)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** One bridge with its two brokers. Only the bridge's connection to the remote uses TLS. */
    private abstract class Subject {
        final String title;
        final Remote setup;
        final List<Rates> turns = new ArrayList<>();
        final Mosquitto remote;
        long published;

        Subject(String title, Remote setup) {
            this.title = title;
            this.setup = setup;
            remote = Mosquitto.builder()
                    .maxInflight(setup.maxInflight)
                    .lines("log_type none", "max_queued_messages 1000000")
                    .tls(certificate)
                    .build();
            remote.start();
        }

        abstract Mosquitto local();

        abstract long pid();

        abstract void awaitStored();

        abstract void setFrozen(boolean frozen);

        void awaitPublished(LongSupplier stored) {
            await().atMost(Processes.PATIENCE)
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(25))
                    .until(() -> stored.getAsLong() >= published);
        }

        String remoteAddress() {
            return "127.0.0.1:" + (setup.tls ? remote.tlsPort() : remote.port());
        }

        void close() {
            local().close();
            remote.close();
        }

        Rates measure(Load load) throws Exception {
            double live = load.messages / live(load, 0).seconds;
            if (load.qos == 0) {
                return new Rates(live, Double.NaN, Double.NaN);
            }
            remote.stop();
            long began = System.nanoTime();
            publish(load, 0);
            awaitStored();
            double storing = load.messages * 1e9 / (System.nanoTime() - began);

            // The remote keeps nothing, so the subscriber must connect before the bridge does.
            setFrozen(true);
            remote.start();
            Process subscriber = subscribe(load);
            setFrozen(false);
            return new Rates(live, storing, load.messages / arrivals(subscriber).seconds);
        }

        Arrivals live(Load load, int perSecond) throws Exception {
            Process subscriber = subscribe(load);
            publish(load, perSecond);
            return arrivals(subscriber);
        }

        private void publish(Load load, int perSecond) throws Exception {
            Path payloads = directory.resolve("payloads");
            Processes.awaitSuccess(
                    startClient("pub", local().port(), load.qos, load.messages, payloads, load.bytes, perSecond));
            published += load.messages;
        }

        private Process subscribe(Load load) throws IOException {
            Process subscriber = startClient("sub", remote.port(), load.qos, load.messages);
            if (!"ready".equals(subscriber.inputReader(StandardCharsets.UTF_8).readLine())) {
                throw new IOException("the subscriber has failed");
            }
            return subscriber;
        }

        private Arrivals arrivals(Process subscriber) throws Exception {
            Processes.awaitSuccess(subscriber);
            try (BufferedReader output = subscriber.inputReader(StandardCharsets.UTF_8)) {
                double[] values = Stream.of(output.readLine().split(" "))
                        .mapToDouble(Double::parseDouble)
                        .toArray();
                return new Arrivals(values[0], values[1], values[2]);
            }
        }
    }

    private final class MosquittoBridge extends Subject {
        private final Mosquitto local = LinkBench.broker(
                1_000,
                "connection c",
                "address " + remoteAddress(),
                setup.tls ? "bridge_cafile " + authority.certificate() : "",
                "topic devices/# out 2 \"\" fwd/",
                "cleansession false",
                "restart_timeout 1 1");

        MosquittoBridge(Remote setup) {
            super("mosquitto, in memory", setup);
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
        void setFrozen(boolean frozen) {
            if (frozen) {
                local.freeze();
            } else {
                local.thaw();
            }
        }
    }

    private final class Relay extends Subject {
        private final Mosquitto local = BridgeBench.broker();
        private final Process process;
        private final ByteBuffer stored;

        Relay(Remote setup) throws IOException {
            super("Bare relay, with fsync", setup);
            Path data = Files.createTempDirectory(directory, "relay");
            stored = BareRelay.storedCount(data);
            process = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:+UseSerialGC",
                            "-cp",
                            System.getProperty("java.class.path"),
                            BareRelay.class.getName(),
                            Integer.toString(local.port()),
                            Integer.toString(remote.port()),
                            data.toString())
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            if (!"ready".equals(process.inputReader(StandardCharsets.UTF_8).readLine())) {
                throw new IOException("the relay has failed");
            }
        }

        @Override
        Mosquitto local() {
            return local;
        }

        @Override
        long pid() {
            return process.pid();
        }

        @Override
        void awaitStored() {
            awaitPublished(() -> stored.getLong(0));
        }

        @Override
        void setFrozen(boolean frozen) {
            if (frozen) {
                Signals.freeze(process);
            } else {
                Signals.thaw(process);
            }
        }

        @Override
        void close() {
            Signals.kill(process);
            super.close();
        }
    }

    private final class Service extends Subject {
        private final Mosquitto local = BridgeBench.broker();
        private final ServiceProcess service;

        Service(Launch launch, Remote setup) throws IOException {
            super(launch.title, setup);
            String ssl = "remotes.far.ssl { enable = true, cacertfile = \"" + authority.certificate() + "\" }\n";
            Path data = Files.createTempDirectory(directory, launch.name());
            service = launch.applyTo(ServiceProcess.builder("clients-" + launch, data))
                    .config(BridgeBench.CONFIG.formatted(local.address(), remoteAddress(), "v5")
                            + (setup.tls ? ssl : "")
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

        @Override
        void awaitStored() {
            awaitPublished(() -> service.status().bridge("bench").enqueue());
        }

        @Override
        void setFrozen(boolean frozen) {
            if (frozen) {
                service.freeze();
            } else {
                service.thaw();
            }
        }

        @Override
        void close() {
            service.close();
            super.close();
        }
    }
}
