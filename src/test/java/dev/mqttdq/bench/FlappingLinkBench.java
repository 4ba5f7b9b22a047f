package dev.mqttdq.bench;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.LoadClient;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.JsonNode;

/**
 * Counts what this service and mosquitto's bridge deliver over links that are cut again and again. Each has a link of
 * its own, and those of a row are cut at the same moments. The rows of one cut interval run at once. All together
 * would saturate two processors, which lengthens every round trip.
 */
final class FlappingLinkBench {

    private static final int BITS_PER_SECOND = 256_000;
    private static final int PAYLOAD_BYTES = 256;
    private static final int BACKLOG = 500;
    private static final int BACKLOG_TOPICS = 16;
    private static final int DEFAULT_INFLIGHT = 20;
    private static final int NUMBERS_PER_FLOW = 1_000_000;

    private enum Variant {
        QOS_1("QoS 1", 1, ""),
        QOS_2("QoS 2", 2, ""),
        PERSISTENT("QoS 2, persistent session", 2, "bridges.NAME.remote_session = persistent"),
        SHARED("Shared connection", 1, "remotes.NAME.connections = 1"),
        BATCHES("Batches with receipts", 1, "bridges.NAME.batch { topic = batches/NAME, receipts = true }"),
        INBOUND("Inbound", 1, "bridges.NAME { source = NAME, remote = local }");

        final String label;
        final int qos;
        final String settings;

        Variant(String label, int qos, String settings) {
            this.label = label;
            this.qos = qos;
            this.settings = settings;
        }

        /** The nearest that mosquitto has. */
        Variant peer() {
            return this == INBOUND ? this : qos == 2 ? QOS_2 : QOS_1;
        }
    }

    private record Conditions(int lifetimeSeconds, int rttMillis, boolean backlog) {}

    /** The messages of one bridge. */
    private final class Flow {
        final int index = flows.size();
        final String name = "f" + index;
        final Conditions conditions;
        final Variant variant;
        final boolean ours;
        final EmulatedLink link;
        final BitSet arrived = new BitSet();
        final int[] newestByTopic;
        int published;
        int duplicates;
        int reordered;

        Flow(Conditions conditions, Variant variant, boolean ours, Mosquitto remote) throws IOException {
            this.conditions = conditions;
            this.variant = variant;
            this.ours = ours;
            newestByTopic = new int[conditions.backlog ? BACKLOG_TOPICS : 1];
            link = new EmulatedLink(remote.port(), BITS_PER_SECOND, ofMillis(conditions.rttMillis), ofSeconds(2));
        }

        String prefix() {
            return (variant == Variant.INBOUND ? "in/" : "out/") + name + "/";
        }

        String configuration() {
            if (!ours) {
                return "connection %s%naddress 127.0.0.1:%d%ntopic %s# %s %d%n"
                        .formatted(name, link.port(), prefix(), variant == Variant.INBOUND ? "in" : "out", variant.qos);
            }
            return """
                    remotes.NAME.server = "127.0.0.1:%d"
                    bridges.NAME { remote = NAME, max_publish_rate = 0, filter_topic = "%s#", remote_topic = "${topic}" }
                    %s
                    """.formatted(link.port(), prefix(), variant.settings).replace("NAME", name);
        }

        void publishFor(int seconds, Mosquitto broker) throws IOException, InterruptedException {
            long start = System.nanoTime();
            try (LoadClient source = new LoadClient(broker.port(), "source-" + name)) {
                for (int tick = 1; tick <= 2 * seconds; tick++) {
                    long due = start + ofMillis(500L * tick).toNanos();
                    if (!conditions.backlog || due - System.nanoTime() > 0) {
                        publish(source);
                    }
                    TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
                }
            }
        }

        /** One live message, or as many as refill the backlog. */
        private void publish(LoadClient source) throws IOException, InterruptedException {
            int missing = conditions.backlog ? delivered() + BACKLOG - published : 1;
            // mosquitto drops QoS 2 messages beyond its in-flight limit.
            for (; missing > 0; missing -= DEFAULT_INFLIGHT) {
                source.publish(Math.min(missing, DEFAULT_INFLIGHT), variant.qos, any -> nextMessage());
            }
        }

        private Map.Entry<String, byte[]> nextMessage() {
            byte[] payload = new byte[PAYLOAD_BYTES];
            ThreadLocalRandom.current().nextBytes(payload);
            int number = published++;
            ByteBuffer.wrap(payload).putInt(PAYLOAD_BYTES - Integer.BYTES, index * NUMBERS_PER_FLOW + number);
            return Map.entry(prefix() + number % newestByTopic.length, payload);
        }

        void cutRepeatedly(ScheduledExecutorService timer, Random random) {
            timer.schedule(
                    () -> {
                        link.cut();
                        cutRepeatedly(timer, random);
                        return null;
                    },
                    conditions.lifetimeSeconds * (250L + random.nextInt(1_750)),
                    TimeUnit.MILLISECONDS);
        }

        synchronized void arrived(int number) {
            int topic = number % newestByTopic.length;
            if (arrived.get(number)) {
                duplicates++;
            } else if (number < newestByTopic[topic]) {
                reordered++;
            } else {
                newestByTopic[topic] = number;
            }
            arrived.set(number);
        }

        synchronized int delivered() {
            return arrived.cardinality();
        }

        @Override
        public synchronized String toString() {
            return "%,d / %,d / %d".formatted(delivered(), duplicates, link.connections());
        }
    }

    private final List<Flow> flows = new ArrayList<>();

    static void print(int seconds) throws Exception {
        for (int lifetime : List.of(2, 10, 60)) {
            print(seconds, lifetime);
        }
    }

    private static void print(int seconds, int lifetime) throws Exception {
        Path data = Files.createTempDirectory("flapping-bench");
        FlappingLinkBench bench = new FlappingLinkBench();
        try (Mosquitto remote = broker("")) {
            bench.createFlows(remote, lifetime);
            bench.run(remote, data.resolve("data"), seconds);
        } finally {
            for (Flow flow : bench.flows) {
                flow.link.close();
            }
            FileSystemUtils.deleteRecursively(data);
        }
    }

    private static Mosquitto broker(String bridges) {
        return LinkBench.broker(DEFAULT_INFLIGHT, "set_tcp_nodelay true", bridges);
    }

    private void createFlows(Mosquitto remote, int lifetime) throws IOException {
        for (Variant variant : Variant.values()) {
            for (boolean backlog : List.of(false, true)) {
                for (int rttMillis : List.of(50, 600)) {
                    Conditions conditions = new Conditions(lifetime, rttMillis, backlog);
                    flows.add(new Flow(conditions, variant, true, remote));
                    if (variant.peer() == variant) {
                        flows.add(new Flow(conditions, variant, false, remote));
                    }
                }
            }
        }
    }

    private List<Flow> flows(boolean ours) {
        return flows.stream().filter(flow -> flow.ours == ours).toList();
    }

    private String configuration(boolean ours) {
        return flows(ours).stream().map(Flow::configuration).collect(Collectors.joining());
    }

    private void run(Mosquitto remote, Path data, int seconds) throws Exception {
        try (Mosquitto local = broker(configuration(false));
                ServiceProcess service = ServiceProcess.builder("flapping-bench", data)
                        .jvmOption("-Xmx2g")
                        .config("""
                                local.server = "%s"
                                remotes.hub.server = "%s"
                                bridges.hub {
                                  source = hub, remote = local, unbatch = true
                                  filter_topic = "batches/+", strip_prefix = "batches/+/", remote_topic = "in/${topic}"
                                }
                                """.formatted(local.address(), remote.address()) + configuration(true))
                        .start()
                        .awaitReady();
                LoadClient atRemote = counter(remote, "out/#");
                LoadClient atLocal = counter(local, "in/#")) {
            flows(true).forEach(flow -> service.status().awaitOk(flow.name));
            publishWhileFlapping(local, remote, seconds);
            printTable();
            System.out.printf(
                    "%nReordered: %d. Dropped or dead-lettered: %d.%n",
                    flows(true).stream().mapToInt(flow -> flow.reordered).sum(),
                    service.json("/bridges").findValues("drop").stream()
                            .mapToLong(JsonNode::asLong)
                            .sum());
        }
    }

    private LoadClient counter(Mosquitto broker, String filter) throws IOException {
        return new LoadClient(broker.port(), "counter")
                .onArrival(number -> flows.get(number / NUMBERS_PER_FLOW).arrived(number % NUMBERS_PER_FLOW))
                .subscribe(filter, 0);
    }

    private void publishWhileFlapping(Mosquitto local, Mosquitto remote, int seconds) throws Exception {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        ExecutorService publishers = Executors.newCachedThreadPool();
        try {
            flows.forEach(flow -> flow.cutRepeatedly(timer, new Random(flow.conditions.lifetimeSeconds)));
            List<Callable<Void>> tasks = new ArrayList<>();
            for (Flow flow : flows) {
                tasks.add(() -> {
                    flow.publishFor(seconds, flow.variant == Variant.INBOUND ? remote : local);
                    return null;
                });
            }
            // A machine that cannot keep up fails the run.
            for (Future<Void> result : publishers.invokeAll(tasks, seconds + 10L, TimeUnit.SECONDS)) {
                result.get();
            }
            // The last live message needs the delay of a batch and two round trips, even without a cut.
            TimeUnit.SECONDS.sleep(2);
        } finally {
            timer.shutdownNow();
            publishers.shutdownNow();
        }
    }

    private void printTable() throws IOException {
        List<String> rows = flows(true).stream().map(this::row).toList();
        System.out.printf(
                "Delivered / duplicates / connections%n%n| Bridge | Traffic | Round trip | Cut every | mqtt-dq | %s | Ratio |%n|---|---|--:|--:|--:|--:|--:|%n",
                LinkBench.mosquittoVersion());
        rows.forEach(System.out::println);
    }

    private String row(Flow ours) {
        Conditions conditions = ours.conditions;
        Flow peer = flows(false).stream()
                .filter(flow -> flow.variant == ours.variant.peer() && flow.conditions.equals(conditions))
                .findFirst()
                .orElseThrow();
        return "| %s | %s | %d ms | %d s | %s | %s | %.2f |"
                .formatted(
                        ours.variant.label,
                        conditions.backlog ? "backlog" : "live",
                        conditions.rttMillis,
                        conditions.lifetimeSeconds,
                        ours,
                        peer,
                        (double) ours.delivered() / peer.delivered());
    }
}
