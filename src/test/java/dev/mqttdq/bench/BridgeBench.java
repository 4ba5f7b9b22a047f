package dev.mqttdq.bench;

import dev.mqttdq.testkit.LoadClient;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.springframework.util.FileSystemUtils;

/**
 * Measures a bridge, as it is by default, beside mosquitto's own bridge, which keeps its messages in memory, with the
 * same messages in the same run: publisher, brokers, the service and the subscriber share one machine. Prints a table
 * in Markdown.
 *
 * <p>Arguments: messages for each figure (100,000), QoS (1), {@code proto_ver} towards the remote (v5),
 * {@code max_inflight} (auto), and the peer: {@code mosquitto} or the commit of a release from 0.4.0 on. {@code top}
 * instead measures {@code traffic.count_topics} beside the same build without it, and {@code arrival} does so for
 * {@code arrival_field}, with JSON payloads. Two services run side by side and take turns, and each figure is the
 * median of their passes.
 */
final class BridgeBench {

    private static final int PAYLOAD_BYTES = 256;
    /** JIT compilation takes a minute or two of a service's life. */
    private static final int WARM_UP_PASSES = 2;

    private static final int TURNS = 11;
    static final long TICKS_PER_SECOND = 100;
    /** The local broker, the remote one, and {@code proto_ver} towards it. */
    static final String CONFIG = """
            local { server = "%s" }
            remotes { far { server = "%s" } }
            bridges { bench { remote = far, filter_topic = "devices/#", remote_topic = "fwd/${topic}", proto_ver = %s } }
            bridges.bench.max_publish_rate = 0
            """;

    private final int messages;
    private final int qos;
    private final String version;
    private final String maxInflight;
    private final String peer;

    BridgeBench(String[] args) {
        messages = args.length > 0 ? Integer.parseInt(args[0]) : 100_000;
        qos = args.length > 1 ? Integer.parseInt(args[1]) : 1;
        version = args.length > 2 ? args[2] : "v5";
        maxInflight = args.length > 3 ? args[3] : "auto";
        peer = args.length > 4 ? args[4] : "mosquitto";
    }

    public static void main(String[] args) throws Exception {
        new BridgeBench(args).run();
    }

    private void run() throws Exception {
        List<Figures> both = switch (peer) {
            case "mosquitto" -> List.of(mosquitto(), service(builder -> builder));
            case "top" -> withoutAndWith("traffic.count_topics", "true");
            case "arrival" -> withoutAndWith("bridges.bench.arrival_field", "time");
            default -> inTurns(builder -> builder.release(peer), builder -> builder);
        };
        Figures theirs = both.get(0);
        Figures ours = both.get(1);
        System.out.printf("%n%d messages of %d bytes, QoS %d, %s:%n", messages, PAYLOAD_BYTES, qos, version);
        print("mqtt-dq", ours, peer.matches("top|arrival") ? "without the setting" : peer, theirs);
        if (Double.isNaN(theirs.off.perSecond)) {
            System.out.println("\nNaN: the peer stopped before it had sent all messages.");
        }
        System.out.println("\n| Limit | Value |\n|---|---:|");
        System.out.printf(
                "| Source broker to a subscriber that only counts, messages/s | %,.0f |%n", plainSubscriber());
        System.out.printf("| Remote broker's CPU while draining, µs/message | %.1f |%n", ours.remoteCpuMicros);
        System.out.printf("| Service CPU in the first live pass, with JIT, µs/message | %.1f |%n", ours.coldCpuMicros);
    }

    private List<Figures> withoutAndWith(String setting, String value) throws Exception {
        return inTurns(builder -> builder, builder -> builder.property("mqtt-dq." + setting, value));
    }

    private void publishAll(LoadClient publisher) throws IOException, InterruptedException {
        if (peer.equals("arrival")) {
            publisher.publishJson(messages, qos, PAYLOAD_BYTES);
        } else {
            publisher.publish(messages, qos, PAYLOAD_BYTES);
        }
    }

    /** @param cpuMicros of the service, for each message */
    record Figure(double perSecond, double cpuMicros) {

        static Figure median(List<Figures> passes, Function<Figures, Figure> phase) {
            return new Figure(
                    BridgeBench.median(passes, pass -> phase.apply(pass).perSecond),
                    BridgeBench.median(passes, pass -> phase.apply(pass).cpuMicros));
        }
    }

    private static double median(List<Figures> passes, ToDoubleFunction<Figures> value) {
        return passes.stream().mapToDouble(value).sorted().toArray()[passes.size() / 2];
    }

    record Figures(Figure live, Figure onto, Figure off, double remoteCpuMicros, double coldCpuMicros) {}

    static void print(String name, Figures ours, String peer, Figures theirs) {
        System.out.printf(
                "%n| Phase | %s, messages/s | CPU, µs/message | %s, messages/s | CPU, µs/message | Ratio |%n|---|---:|---:|---:|---:|---:|%n",
                name, peer);
        row("Live", ours.live, theirs.live);
        row("Storing during an outage", ours.onto, theirs.onto);
        row("Draining the backlog", ours.off, theirs.off);
    }

    private static void row(String what, Figure ours, Figure theirs) {
        System.out.printf(
                "| %s | %,.0f | %.1f | %,.0f | %s | %.2f |%n",
                what,
                ours.perSecond,
                ours.cpuMicros,
                theirs.perSecond,
                theirs.cpuMicros > 0 ? "%.1f".formatted(theirs.cpuMicros) : "",
                ours.perSecond / theirs.perSecond);
    }

    /**
     * One pass to warm up the load clients. Each has new brokers, because at QoS 2 mosquitto's bridge can leave
     * messages behind.
     */
    private Figures mosquitto() throws Exception {
        mosquittoOnce();
        return mosquittoOnce();
    }

    private Figures mosquittoOnce() throws Exception {
        try (Mosquitto remote = broker();
                Mosquitto local = Mosquitto.builder()
                        .lines(
                                // A line for each packet would cost more than the packet.
                                "log_type none",
                                "max_queued_messages 1000000",
                                "max_inflight_messages 1000",
                                "connection c",
                                "address " + remote.address(),
                                "topic devices/# out 2 \"\" fwd/",
                                "cleansession false",
                                "restart_timeout 1 1")
                        .build()) {
            local.start();
            return round(local, remote, () -> 0L, () -> {});
        }
    }

    Figures service(UnaryOperator<ServiceProcess.Builder> options) throws Exception {
        try (Mosquitto remote = broker();
                Mosquitto local = broker();
                Subject subject = new Subject(local, remote, options)) {
            for (int pass = 0; pass <= WARM_UP_PASSES; pass++) {
                subject.pass();
            }
            return subject.figures();
        }
    }

    /**
     * One pass varies by a third with the machine's speed and the JIT compiler's work, which would hide any smaller
     * difference.
     */
    private List<Figures> inTurns(
            UnaryOperator<ServiceProcess.Builder> one, UnaryOperator<ServiceProcess.Builder> other) throws Exception {
        try (Mosquitto firstRemote = broker();
                Mosquitto firstLocal = broker();
                Mosquitto secondRemote = broker();
                Mosquitto secondLocal = broker();
                Subject first = new Subject(firstLocal, firstRemote, one);
                Subject second = new Subject(secondLocal, secondRemote, other)) {
            for (int pass = 0; pass < WARM_UP_PASSES + TURNS; pass++) {
                // Neither always inherits the other's pending compilation and disk writes.
                for (Subject subject : pass % 2 == 0 ? List.of(first, second) : List.of(second, first)) {
                    subject.pass();
                }
            }
            return List.of(first.figures(), second.figures());
        }
    }

    /** A running service and the passes that it has made. */
    private final class Subject implements AutoCloseable {

        private final Path data = Files.createTempDirectory("bridge-bench");
        private final List<Figures> passes = new ArrayList<>();
        private final Mosquitto local;
        private final Mosquitto remote;
        private final ServiceProcess service;

        Subject(Mosquitto local, Mosquitto remote, UnaryOperator<ServiceProcess.Builder> options) throws IOException {
            this.local = local;
            this.remote = remote;
            service = options.apply(ServiceProcess.builder("bench-" + local.port(), data)
                            // What java -jar does by itself.
                            .jvmOption("-XX:TieredStopAtLevel=4")
                            .jvmOption("-XX:-UseSerialGC")
                            .jvmOption("-XX:+UseG1GC")
                            .jvmOption("-Xmx512m")
                            .jvmOption("-XX:-UseDynamicNumberOfCompilerThreads")
                            // As for mosquitto's bridge; otherwise a drain includes the back-off of the last
                            // connection.
                            .config(CONFIG.formatted(local.address(), remote.address(), version)
                                    + "remotes.far.max_reconnect_delay_s = 1, bridges.bench.max_inflight = "
                                    + maxInflight))
                    .start();
        }

        void pass() throws Exception {
            service.awaitReady().status().awaitOk("bench");
            Path stat = Path.of("/proc/" + service.pid() + "/stat");
            Cpu withCompiler = () -> ticks(Files.readString(stat)) * 1_000_000 / TICKS_PER_SECOND;
            Cpu cpu = passes.isEmpty() ? withCompiler : () -> cpuMicros(service.pid());
            long stored = 2L * (passes.size() + 1) * messages;
            passes.add(round(
                    local, remote, cpu, () -> service.status().await("bench", stats -> stats.enqueue() >= stored)));
        }

        Figures figures() {
            List<Figures> warm = passes.subList(WARM_UP_PASSES, passes.size());
            return new Figures(
                    Figure.median(warm, Figures::live),
                    Figure.median(warm, Figures::onto),
                    Figure.median(warm, Figures::off),
                    median(warm, Figures::remoteCpuMicros),
                    passes.get(0).live.cpuMicros);
        }

        @Override
        public void close() throws IOException {
            service.close();
            FileSystemUtils.deleteRecursively(data);
        }
    }

    /** How fast the local broker gives messages to anybody. */
    private double plainSubscriber() throws Exception {
        double perSecond = 0;
        try (Mosquitto local = broker()) {
            for (int round = 0; round < 2; round++) {
                try (LoadClient publisher = new LoadClient(local.port(), "publisher");
                        LoadClient subscriber = new LoadClient(local.port(), "counter").subscribe("devices/#", qos)) {
                    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> {
                        publisher.publish(1, 1, PAYLOAD_BYTES);
                        return subscriber.hasArrived();
                    });
                    subscriber.forget();
                    long begun = System.nanoTime();
                    publisher.publish(messages, qos, PAYLOAD_BYTES);
                    subscriber.awaitArrived(messages);
                    perSecond = messages / ((subscriber.lastArrival() - begun) / 1e9);
                }
            }
        }
        return perSecond;
    }

    static Mosquitto broker() {
        Mosquitto broker = Mosquitto.builder()
                .lines("log_type none", "max_queued_messages 1000000", "max_inflight_messages 1000")
                .build();
        broker.start();
        return broker;
    }

    @FunctionalInterface
    private interface Cpu {
        long micros() throws IOException;
    }

    private Figures round(Mosquitto local, Mosquitto remote, Cpu cpu, Runnable untilStored) throws Exception {
        Figure live;
        try (LoadClient publisher = new LoadClient(local.port(), "publisher");
                LoadClient subscriber = new LoadClient(remote.port(), "subscriber").subscribe("fwd/#", qos)) {
            // Until the subscription is there, and the bridge too.
            Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> {
                publisher.publish(1, 1, PAYLOAD_BYTES);
                return subscriber.hasArrived();
            });
            subscriber.forget();
            long cpuBefore = cpu.micros();
            long begun = System.nanoTime();
            publishAll(publisher);
            boolean all = subscriber.awaitArrived(messages);
            live = figure(all ? (subscriber.lastArrival() - begun) / 1e9 : Double.NaN, cpu.micros() - cpuBefore);
        }
        remote.stop();
        Figure onto;
        try (LoadClient publisher = new LoadClient(local.port(), "publisher")) {
            long cpuBefore = cpu.micros();
            long begun = System.nanoTime();
            publishAll(publisher);
            untilStored.run();
            onto = figure((System.nanoTime() - begun) / 1e9, cpu.micros() - cpuBefore);
        }
        long cpuBefore = cpu.micros();
        // It must be there before the bridge is: the remote keeps nothing for it.
        CompletableFuture<LoadClient> subscribing =
                CompletableFuture.supplyAsync(() -> LoadClient.subscribedSoon(remote.port(), "fwd/#", qos));
        remote.start();
        try (LoadClient subscriber = subscribing.join()) {
            // Of the second half: by then all connections are back from their different back-offs.
            double seconds = subscriber.awaitArrived(messages) ? 2 * subscriber.secondsOfSecondHalf() : Double.NaN;
            Figure off = figure(seconds, cpu.micros() - cpuBefore);
            return new Figures(live, onto, off, (double) cpuMicros(remote.pid()) / messages, Double.NaN);
        }
    }

    private Figure figure(double seconds, long cpuMicros) {
        return new Figure(messages / seconds, (double) cpuMicros / messages);
    }

    /**
     * Of a process, as Linux counts it, without Java's compilers, which must not come and go: these rest when a service
     * has run for a while.
     */
    static long cpuMicros(long pid) throws IOException {
        Path process = Path.of("/proc/" + pid);
        long ticks = ticks(Files.readString(process.resolve("stat")));
        try (Stream<Path> threads = Files.list(process.resolve("task"))) {
            for (Path thread : threads.toList()) {
                try {
                    String stat = Files.readString(thread.resolve("stat"));
                    ticks -= stat.contains("CompilerThre") ? ticks(stat) : 0;
                } catch (IOException e) {
                    // Idle store threads exit at any time.
                    if (Files.exists(thread)) {
                        throw e;
                    }
                }
            }
        }
        return ticks * 1_000_000 / TICKS_PER_SECOND;
    }

    /** What a {@code stat} file of {@code /proc} says was used, by the program and by the system for it. */
    static long ticks(String stat) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
    }
}
