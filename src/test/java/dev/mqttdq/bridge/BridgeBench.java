package dev.mqttdq.bridge;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * Measures a bridge, as it is by default, beside mosquitto's own bridge, which keeps its messages in
 * memory, with the same messages in the same run: publisher, brokers, the service and the subscriber share one machine. Prints
 * a table in Markdown.
 *
 * <p>Arguments: messages for each figure (100,000), QoS (1), {@code proto_ver} towards the remote (v4), {@code max_inflight} (32).
 */
final class BridgeBench {

    private static final int PAYLOAD_BYTES = 256;
    static final long TICKS_PER_SECOND = 100;
    /** The local broker, the remote one, and {@code proto_ver} towards it. */
    static final String CONFIG = """
            local { server = "%s" }
            remotes { far { server = "%s" } }
            bridges { bench { remote = far, filter_topic = "devices/#", remote_topic = "fwd/${topic}", proto_ver = %s } }
            """;

    private final int messages;
    private final int qos;
    private final String version;
    private final String maxInflight;

    BridgeBench(String[] args) {
        messages = args.length > 0 ? Integer.parseInt(args[0]) : 100_000;
        qos = args.length > 1 ? Integer.parseInt(args[1]) : 1;
        version = args.length > 2 ? args[2] : "v4";
        maxInflight = args.length > 3 ? args[3] : "32";
    }

    public static void main(String[] args) throws Exception {
        new BridgeBench(args).run();
    }

    private void run() throws Exception {
        Figures theirs = mosquitto();
        Figures ours = service(UnaryOperator.identity());
        double plain = plainSubscriber();
        System.out.printf("%n%d messages of %d bytes, QoS %d, %s:%n%n", messages, PAYLOAD_BYTES, qos, version);
        System.out.println("| what | messages/s | µs of CPU a message | mosquitto's bridge, messages/s | ratio |");
        System.out.println("|---|---:|---:|---:|---:|");
        row("live", ours.live, theirs.live);
        row("onto the disk, remote away", ours.onto, theirs.onto);
        row("off the disk, remote back", ours.off, theirs.off);
        if (Double.isNaN(theirs.off.perSecond)) {
            System.out.println("\nNaN: mosquitto's bridge stopped before it had sent all.");
        }
        System.out.printf(
                "%nA client that only counts gets %,.0f messages/s from the same local broker; onto the disk is %.2f of that.%n",
                plain, ours.onto.perSecond / plain);
    }

    /** @param cpuMicros of the service, for each message */
    record Figure(double perSecond, double cpuMicros) {}

    record Figures(Figure live, Figure onto, Figure off) {}

    static void row(String what, Figure ours, Figure theirs) {
        System.out.printf(
                "| %s | %,.0f | %.1f | %,.0f | %.2f |%n",
                what, ours.perSecond, ours.cpuMicros, theirs.perSecond, ours.perSecond / theirs.perSecond);
    }

    /** With new brokers each time: at QoS 2 those of the last time may hold messages that mosquitto's bridge does not send on. */
    private Figures mosquitto() throws Exception {
        return lastOfThree(number -> mosquittoOnce());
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
        Path data = Files.createTempDirectory("bridge-bench");
        try (Mosquitto remote = broker();
                Mosquitto local = broker();
                ServiceProcess service = options.apply(ServiceProcess.builder("bench", data)
                                // What java -jar does by itself.
                                .jvmOption("-XX:TieredStopAtLevel=4")
                                .jvmOption("-XX:-UseSerialGC")
                                .jvmOption("-XX:+UseG1GC")
                                .jvmOption("-Xmx512m")
                                .jvmOption("-XX:-UseDynamicNumberOfCompilerThreads")
                                .config(CONFIG.formatted(local.address(), remote.address(), version)
                                        + "bridges.bench.max_inflight = " + maxInflight + reconnectDelay()))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("bench");
            Path stat = Path.of("/proc/" + service.pid() + "/stat");
            Cpu withCompiler = () -> ticks(Files.readString(stat)) * 1_000_000 / TICKS_PER_SECOND;
            return lastOfThree(number -> {
                Figures figures = round(
                        local,
                        remote,
                        number == 1 ? withCompiler : () -> cpuMicros(service.pid()),
                        () -> service.status().await("bench", stats -> stats.enqueue() >= 2L * number * messages));
                if (number == 1) {
                    System.out.printf(
                            "First %d live messages after the start: %.1f µs of CPU each, including JIT compilation%n",
                            messages, figures.live.cpuMicros);
                }
                return figures;
            });
        }
    }

    /** As for mosquitto's bridge; otherwise a drain includes the back-off of the last connection. Earlier releases lack both settings. */
    private String reconnectDelay() {
        return maxInflight.equals("auto") ? "\nremotes.far.max_reconnect_delay_s = 1" : "";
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

    @FunctionalInterface
    private interface Round {
        Figures run(int number) throws Exception;
    }

    /** Java compiles for a minute or two what a service does for months. */
    private static Figures lastOfThree(Round round) throws Exception {
        round.run(1);
        round.run(2);
        return round.run(3);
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
            publisher.publish(messages, qos, PAYLOAD_BYTES);
            boolean all = subscriber.awaitArrived(messages);
            live = figure(all ? (subscriber.lastArrival() - begun) / 1e9 : Double.NaN, cpu.micros() - cpuBefore);
        }
        remote.stop();
        Figure onto;
        try (LoadClient publisher = new LoadClient(local.port(), "publisher")) {
            long cpuBefore = cpu.micros();
            long begun = System.nanoTime();
            publisher.publish(messages, qos, PAYLOAD_BYTES);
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
            System.out.printf(
                    "Drain: the remote broker used %.1f µs of CPU per message%n",
                    (double) cpuMicros(remote.pid()) / messages);
            return new Figures(live, onto, figure(seconds, cpu.micros() - cpuBefore));
        }
    }

    private Figure figure(double seconds, long cpuMicros) {
        return new Figure(messages / seconds, (double) cpuMicros / messages);
    }

    /**
     * Of a process, as Linux counts it, without Java's compilers, which must not come and go: these rest when a service has run
     * for a while.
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
