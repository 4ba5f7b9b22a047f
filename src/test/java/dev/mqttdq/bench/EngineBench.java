package dev.mqttdq.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.LoadClient;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.JsonNode;

/** Measures the Kafka engine against one Kafka node, with instances on 256 MB of heap. Arguments select the parts. */
final class EngineBench {
    private static final int BACKLOG = Scale.of(1_000_000, 20_000);
    private static final int PAYLOAD_BYTES = 256;
    private static final int TAKEOVERS = Scale.of(3, 1);
    private static final int BRIDGES = 12;
    private static final int QUEUES = Scale.of(2_000, 2);

    private final KafkaCluster kafka;
    private final Path directory;
    private final List<ServiceProcess> instances = new ArrayList<>();

    private EngineBench(KafkaCluster kafka, Path directory) {
        this.kafka = kafka;
        this.directory = directory;
    }

    public static void main(String[] args) throws Exception {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(5));
        Path directory = Files.createTempDirectory("engine-bench");
        try (KafkaCluster kafka = KafkaCluster.of(1)) {
            for (String part : args.length > 0 ? List.of(args) : List.of("throughput", "takeover", "spread")) {
                new EngineBench(kafka, directory).run(part);
            }
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private void run(String part) throws Exception {
        try (Mosquitto local = BridgeBench.broker();
                Mosquitto remote = BridgeBench.broker()) {
            switch (part) {
                case "throughput" -> throughput();
                case "takeover" -> takeover(local, remote);
                case "queues" -> queues(local);
                case "spread" -> spread(local, remote);
                case "migrate" -> migrate(local);
                default -> throw new IllegalArgumentException("unknown part: " + part);
            }
        } finally {
            instances.forEach(ServiceProcess::close);
        }
    }

    private void throughput() throws Exception {
        BridgeBench bench = new BridgeBench(new String[] {Integer.toString(Scale.of(100_000, 200))});
        UnaryOperator<ServiceProcess.Builder> common =
                service -> service.jvmOption("-Xmx256m").property("mqtt-dq.remotes.far.max_reconnect_delay_s", "1");
        BridgeBench.Figures disk = bench.service(common);
        BridgeBench.Figures shared = bench.service(service ->
                kafka.configure(common.apply(service), UUID.randomUUID().toString(), "only"));
        BridgeBench.print("Kafka engine", shared, "Disk engine", disk);
    }

    private ServiceProcess start(String deployment, String config) {
        String node = deployment + "-" + instances.size();
        ServiceProcess started = kafka.configure(
                        ServiceProcess.builder(node, directory.resolve(node)), deployment, node)
                .config(config)
                .start();
        instances.add(started);
        return started.awaitReady();
    }

    /**
     * The pause is the longest gap between two new messages at the remote broker. The rate limit keeps the backlog from
     * draining.
     */
    private void takeover(Mosquitto local, Mosquitto remote) throws Exception {
        String config = BridgeBench.CONFIG.formatted(local.address(), remote.address(), "v5")
                + "bridges.bench.max_publish_rate = 100";
        start("takeover", config).status().awaitOk("bench");
        System.out.println("\n| Signal to the owner | Backlog | Pause, s |\n|---|---:|---:|");
        try (LoadClient publisher = new LoadClient(local.port(), "publisher");
                LoadClient subscriber = new LoadClient(remote.port(), "subscriber").subscribe("fwd/#", 1)) {
            int total = BACKLOG + BACKLOG / 20;
            publisher.publish(total, 1, PAYLOAD_BYTES);
            await().pollInterval(Duration.ofSeconds(1))
                    .until(() -> instances.get(0).status().bridge("bench").enqueue() >= total);
            for (int i = 0; i < TAKEOVERS; i++) {
                measurePause("SIGKILL", ServiceProcess::kill, config, subscriber);
                measurePause("SIGTERM", ServiceProcess::terminate, config, subscriber);
            }
        }
    }

    private void measurePause(String name, Consumer<ServiceProcess> signal, String config, LoadClient subscriber) {
        ServiceProcess owner = instances.get(instances.size() - 1);
        long backlog = start("takeover", config).status().awaitOk("bench").buffered();
        subscriber.takeLongestGap();
        signal.accept(owner);
        int before = subscriber.arrived();
        await().until(() -> subscriber.arrived() > before + 200);
        System.out.printf("| %s | %,d | %.1f |%n", name, backlog, subscriber.takeLongestGap() / 1e9);
    }

    private void spread(Mosquitto local, Mosquitto remote) throws Exception {
        String config = "local.server = \"%s\"\nremotes.far.server = \"%s\"\n"
                        .formatted(local.address(), remote.address())
                + IntStream.range(0, BRIDGES)
                        .mapToObj(index ->
                                "bridges.b%d { remote = far, remote_topic = \"${topic}\", filter_topic = [%s] }\n"
                                        .formatted(
                                                index,
                                                IntStream.iterate(index, topic -> topic < 100, topic -> topic + BRIDGES)
                                                        .mapToObj("\"devices/%d/#\""::formatted)
                                                        .collect(Collectors.joining(","))))
                        .collect(Collectors.joining());
        System.out.println(
                "\n| Instances | Bridges of each | CPU seconds of each for 60,000 messages | Messages/s |\n|---:|---|---|---:|");
        for (int count = 1; count <= 3; count++) {
            start("spread", config);
            await().pollInterval(Duration.ofSeconds(1))
                    .until(() -> owned().stream().allMatch(bridges -> bridges == BRIDGES / instances.size()));
            forward(Scale.of(20_000, 100), local, remote);
            List<Long> before = cpuMicros();
            double rate = forward(Scale.of(60_000, 100), local, remote);
            List<Long> after = cpuMicros();
            System.out.printf(
                    "| %d | %s | %s | %,.0f |%n",
                    count,
                    owned(),
                    IntStream.range(0, count)
                            .mapToObj(i -> "%.1f".formatted((after.get(i) - before.get(i)) / 1e6))
                            .toList(),
                    rate);
        }
    }

    /** Not run by default, because creating the topics takes minutes. */
    private void queues(Mosquitto local) {
        String config = "local.server = \"%s\"\nqueues { max_queue_count = %d, listener.port = %d }\n"
                        .formatted(local.address(), QUEUES, Ports.free())
                + IntStream.range(0, QUEUES)
                        .mapToObj("queues.declare.q%1$d.topic_filter = \"q/%1$d\"\n"::formatted)
                        .collect(Collectors.joining());
        System.out.println("\n| Queues | Phase | Seconds from the start until all have subscribed |\n|---:|---|---:|");
        for (String phase : List.of("create", "reopen")) {
            long begun = System.nanoTime();
            ServiceProcess service = start("queues", config);
            await().pollInterval(Duration.ofSeconds(3))
                    .until(() ->
                            ServiceProcess.parse(service.management("/actuator/health/queues"))
                                            .findValues("local_connected")
                                            .stream()
                                            .filter(JsonNode::asBoolean)
                                            .count()
                                    == QUEUES);
            System.out.printf("| %,d | %s | %.0f |%n", QUEUES, phase, (System.nanoTime() - begun) / 1e9);
            service.terminate();
        }
    }

    private void migrate(Mosquitto local) throws Exception {
        String config = BridgeBench.CONFIG.formatted(local.address(), "127.0.0.1:" + Ports.free(), "v5");
        Path file = Files.writeString(directory.resolve("migrate.conf"), config);
        System.out.println("\n| Messages on disk | Seconds of `mqtt-dq migrate` |\n|---:|---:|");
        for (int messages : List.of(100, BACKLOG)) {
            String deployment = "migrate-" + messages;
            Path data = directory.resolve(deployment);
            fill(ServiceProcess.builder(deployment, data).config(config), local, messages);
            List<String> line = new ArrayList<>(Launch.LAUNCHER.command());
            line.addAll(List.of(
                    "migrate",
                    file.toString(),
                    "--mqtt-dq.data-dir=" + data,
                    "--mqtt-dq.cluster.secret=" + UUID.randomUUID(),
                    "--mqtt-dq.engine.type=kafka",
                    "--mqtt-dq.engine.name=" + deployment,
                    "--mqtt-dq.engine.kafka.bootstrap_servers=" + kafka.servers(),
                    "--mqtt-dq.engine.kafka.replication_factor=1"));
            Path output = directory.resolve(deployment + ".txt");
            long begun = System.nanoTime();
            Processes.awaitSuccess(new ProcessBuilder(line)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .redirectOutput(output.toFile())
                    .start());
            double seconds = (System.nanoTime() - begun) / 1e9;
            assertThat(output).content().contains("Copied " + messages + " messages", "Migration complete");
            System.out.printf("| %,d | %.1f |%n", messages, seconds);
        }
    }

    private static void fill(ServiceProcess.Builder builder, Mosquitto local, int messages) throws Exception {
        try (ServiceProcess service = builder.start().awaitReady();
                LoadClient publisher = new LoadClient(local.port(), "publisher")) {
            await().until(() -> service.bridge("bench").path("local_connected").asBoolean());
            publisher.publish(messages, 1, PAYLOAD_BYTES);
            await().pollInterval(Duration.ofSeconds(1))
                    .until(() -> service.status().bridge("bench").enqueue() == messages);
            service.terminate();
        }
    }

    private List<Long> owned() {
        return instances.stream()
                .map(one -> ServiceProcess.parse(one.management("/actuator/bridges"))
                        .path("bridges")
                        .valueStream()
                        .filter(bridge -> bridge.path("status").asString().equals("ok"))
                        .count())
                .toList();
    }

    private List<Long> cpuMicros() throws IOException {
        List<Long> all = new ArrayList<>();
        for (ServiceProcess one : instances) {
            all.add(BridgeBench.cpuMicros(one.pid()));
        }
        return all;
    }

    private static double forward(int messages, Mosquitto local, Mosquitto remote) throws Exception {
        try (LoadClient subscriber = new LoadClient(remote.port(), "subscriber").subscribe("devices/#", 1);
                LoadClient publisher = new LoadClient(local.port(), "publisher")) {
            long begun = System.nanoTime();
            publisher.publish(messages, 1, PAYLOAD_BYTES);
            await().until(() -> subscriber.arrived() == messages);
            return messages / ((subscriber.lastArrival() - begun) / 1e9);
        }
    }
}
