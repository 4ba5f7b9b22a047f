package dev.mqttdq.bench;

import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.springframework.util.FileSystemUtils;

/**
 * Drains backlogs to a remote over TLS, beside the same service without TLS and beside
 * mosquitto's bridge with TLS. The bridges take turns, and each ratio is computed within a turn. Prints a table in
 * Markdown. {@code MQTT_DQ_NATIVE_CRYPTO=false} measures the JDK's cryptography.
 *
 * <p>Arguments: the number of measured turns (5), and the launches (IMAGE LOW_MEMORY).
 */
final class TlsBench {

    private static final List<Load> LOADS =
            List.of(new Load(256, Scale.of(50_000, 1_000)), new Load(16_384, Scale.of(10_000, 200)));
    private static final int WARM_UP_TURNS = Scale.of(2, 1);

    private final Path directory;
    private final CertificateAuthority authority;
    private final KeyPairFiles server;
    private final List<Subject> subjects = new ArrayList<>();

    private record Load(int bytes, int messages) {}

    /** @param cpuMicros the bridge's processor time for each drained message */
    private record Drain(double perSecond, double cpuMicros) {}

    private record Pair(Subject tls, Subject plain) {}

    private TlsBench(Path directory) {
        this.directory = directory;
        authority = CertificateAuthority.create(directory, "ca");
        server = authority.issue(CertificateAuthority.KeyFormat.PKCS8, "127.0.0.1");
    }

    public static void main(String[] args) throws Exception {
        int turns = args.length > 0 ? Integer.parseInt(args[0]) : 5;
        List<Launch> launches = Launch.parse(args, 1, List.of(Launch.IMAGE, Launch.LOW_MEMORY));
        Path directory = Files.createTempDirectory("tls-bench");
        TlsBench bench = new TlsBench(directory);
        try {
            bench.run(turns, launches);
        } finally {
            bench.subjects.forEach(Subject::close);
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private void run(int turns, List<Launch> launches) throws Exception {
        Subject peer = new MosquittoBridge();
        List<Pair> pairs = new ArrayList<>();
        for (Launch launch : launches) {
            pairs.add(new Pair(new Service(launch, true), new Service(launch, false)));
        }
        System.out.println("| Bytes | Bridge | Messages/s | Ratio to mosquitto | Processor, µs/message | Without TLS |"
                + " Ratio |\n|---:|---|---:|---:|---:|---:|---:|");
        for (Load load : LOADS) {
            measure(load, turns);
            printRow(load, peer, "", "", "");
            for (Pair pair : pairs) {
                List<Drain> tls = pair.tls.turns;
                List<Drain> plain = pair.plain.turns;
                printRow(
                        load,
                        pair.tls,
                        ratio(turns, turn -> tls.get(turn).perSecond / peer.turns.get(turn).perSecond),
                        "%.0f".formatted(sorted(turns, turn -> plain.get(turn).cpuMicros)[turns / 2]),
                        ratio(turns, turn -> tls.get(turn).cpuMicros / plain.get(turn).cpuMicros));
            }
        }
    }

    private void measure(Load load, int turns) throws Exception {
        Path payloads =
                Files.write(directory.resolve("payloads"), Collections.nCopies(load.messages, "x".repeat(load.bytes)));
        subjects.forEach(subject -> subject.turns.clear());
        for (int turn = -WARM_UP_TURNS; turn < turns; turn++) {
            for (Subject subject : subjects) {
                Drain drain = subject.drain(payloads, load.messages);
                System.err.printf("%d %s %s%s: %s%n", turn, load, subject.title, subject.tls ? ", TLS" : "", drain);
                if (turn >= 0) {
                    subject.turns.add(drain);
                }
            }
        }
    }

    private static void printRow(Load load, Subject subject, String toPeer, String plainMicros, String toPlain) {
        int turns = subject.turns.size();
        System.out.printf(
                "| %,d | %s | %,.0f | %s | %.0f | %s | %s |%n",
                load.bytes,
                subject.title,
                sorted(turns, turn -> subject.turns.get(turn).perSecond)[turns / 2],
                toPeer,
                sorted(turns, turn -> subject.turns.get(turn).cpuMicros)[turns / 2],
                plainMicros,
                toPlain);
    }

    private static String ratio(int turns, IntToDoubleFunction inTurn) {
        double[] ratios = sorted(turns, inTurn);
        return "%.2f (%.2f–%.2f)".formatted(ratios[turns / 2], ratios[0], ratios[turns - 1]);
    }

    private static double[] sorted(int turns, IntToDoubleFunction inTurn) {
        return IntStream.range(0, turns).mapToDouble(inTurn).sorted().toArray();
    }

    /** One bridge with its two brokers. The subscriber at the remote uses no TLS. */
    private abstract class Subject {
        final String title;
        final boolean tls;
        final List<Drain> turns = new ArrayList<>();
        final Mosquitto remote = Mosquitto.builder()
                .maxInflight(1_000)
                .lines("log_type none")
                .tls(server)
                .build();

        Subject(String title, boolean tls) {
            this.title = title;
            this.tls = tls;
            remote.start();
        }

        abstract Mosquitto local();

        abstract long pid();

        abstract void awaitStored(int messages);

        abstract void freeze();

        abstract void thaw();

        String remoteAddress() {
            return "127.0.0.1:" + (tls ? remote.tlsPort() : remote.port());
        }

        void close() {
            local().close();
            remote.close();
        }

        Drain drain(Path payloads, int messages) throws Exception {
            remote.stop();
            ClientsBench.awaitSuccess(ClientsBench.client("mosquitto_pub", local(), "-t", "devices/7", "-l")
                    .redirectInput(payloads.toFile())
                    .start());
            awaitStored(messages);
            // The remote keeps nothing, so the subscriber must connect before the bridge does.
            freeze();
            remote.start();
            Path arrivals = directory.resolve("arrivals");
            Process subscriber = ClientsBench.subscribe(remote, messages, arrivals);
            Duration before = ClientsBench.processorTime(pid());
            thaw();
            ClientsBench.awaitSuccess(subscriber);
            Duration used = ClientsBench.processorTime(pid()).minus(before);
            // From the first message to the last, so that the back-off before a reconnect does not count.
            List<String> seconds = Files.readAllLines(arrivals);
            return new Drain(
                    messages / (Double.parseDouble(seconds.get(messages)) - Double.parseDouble(seconds.get(1))),
                    used.toNanos() / 1e3 / messages);
        }
    }

    private final class MosquittoBridge extends Subject {
        private final Mosquitto local = LinkBench.broker(
                1_000,
                "connection c",
                "address " + remoteAddress(),
                "bridge_cafile " + authority.certificate(),
                "topic devices/# out 1 \"\" fwd/",
                "cleansession false",
                "restart_timeout 1 1");

        MosquittoBridge() {
            super("mosquitto's own, in memory", true);
            subjects.add(this);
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
        void awaitStored(int messages) {}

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

        Service(Launch launch, boolean tls) throws IOException {
            super(launch.title, tls);
            String name = "tls-" + launch + "-" + tls;
            String ssl = "remotes.far.ssl { enable = true, cacertfile = \"" + authority.certificate() + "\" }\n";
            service = launch.applyTo(ServiceProcess.builder(name, directory.resolve(name)))
                    .config(BridgeBench.CONFIG.formatted(local.address(), remoteAddress(), "v5")
                            + (tls ? ssl : "")
                            + "remotes.far.max_reconnect_delay_s = 1")
                    .start();
            subjects.add(this);
            service.awaitReady().status().awaitOk("bench");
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
        void awaitStored(int messages) {
            published += messages;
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
