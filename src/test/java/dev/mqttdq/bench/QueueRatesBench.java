package dev.mqttdq.bench;

import static dev.mqttdq.bench.DirectBench.median;
import static dev.mqttdq.bench.QueueBench.inBackground;
import static dev.mqttdq.bench.QueueBench.secondsSince;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.BrokerProcess;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Releases;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TestBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The throughput of one warm queue. Two subjects take turns, and each ratio is computed within a turn. */
final class QueueRatesBench {

    private static final int WARM_UP_TURNS = Scale.of(8, 0);
    private static final int TURNS = Scale.of(5, 1);
    private static final int TOPICS = 1_000;
    private static final int WORKERS = 10;

    private final Path directory;
    private final int messages;
    private final int port = Ports.free();

    QueueRatesBench(Path directory, int messages) {
        this.directory = directory;
        this.messages = messages;
    }

    /**
     * Both servers get the same MQTT client. RabbitMQ keeps a persistent session in a quorum queue, and sends a PUBACK
     * when that queue has confirmed the message.
     */
    void besideRabbitMq() throws Exception {
        Path home = Files.createDirectory(directory.resolve("rabbitmq"));
        try (TestBroker rabbit = BrokerProcess.rabbitMq(home, "mqtt.durable_queue_type = quorum");
                ServiceProcess service = start(queue("plain", ""))) {
            rabbit.start();
            createSession(rabbit.port(), "plain/#");
            createSession(port, "$queue/plain");
            try (Stream<Path> files = Files.walk(home)) {
                assertThat(files)
                        .as("a quorum queue")
                        .anyMatch(file -> file.toString().matches(".*/quorum/.*/2F_MQT.*"));
            }
            compare(
                    service,
                    "mqtt-dq | RabbitMQ",
                    List.of("Store", "Drain", "Live"),
                    () -> storeDrainLive(port),
                    () -> storeDrainLive(rabbit.port()));
        }
    }

    private static void createSession(int server, String filter) throws IOException {
        try (BlockingClient consumer = new BlockingClient(server, "consumer", true)) {
            consumer.subscribe(filter).disconnect();
        }
    }

    private double[] storeDrainLive(int server) throws Exception {
        double store = publish(server, "plain");
        try (BlockingClient consumer = new BlockingClient(server, "consumer", true)) {
            double drain = consumeInOrder(consumer);
            Future<Double> published = inBackground(() -> publish(server, "plain"));
            double live = consumeInOrder(consumer);
            consumer.disconnect();
            published.get();
            return new double[] {store, drain, live};
        }
    }

    private double publish(int server, String queue) throws IOException {
        try (BlockingClient publisher = new BlockingClient(server, "publisher", false)) {
            long start = System.nanoTime();
            publisher.publish(messages, number -> queue + "/" + number % TOPICS);
            return messages / secondsSince(start);
        }
    }

    private double consumeInOrder(BlockingClient consumer) throws IOException {
        long start = System.nanoTime();
        for (int expected = 0; expected < messages; expected++) {
            int number = consumer.consume();
            if (number != expected) {
                throw new IOException("received message " + number + " instead of " + expected);
            }
        }
        return messages / secondsSince(start);
    }

    void withGroups() throws Exception {
        try (ServiceProcess service = start(queue("plain", "") + queue("grouped", "group_levels = 2"))) {
            compare(
                    service,
                    "1,000 groups | No groups",
                    List.of("Store", "Drain, ten workers"),
                    () -> new double[] {publish(port, "grouped"), work(service, port, "grouped")},
                    () -> new double[] {publish(port, "plain"), work(service, port, "plain")});
        }
    }

    /** The outcomes form a history of 20 for each group, so that each one also pushes out another. */
    void withOutcomes() throws Exception {
        String queues = queue("plain", "group_levels = 2")
                + queue("recorded", "group_levels = 2, outcome_queue = results")
                + queue("results", "group_levels = 2, limits.max_group_message_count = 20");
        try (ServiceProcess service = start(queues)) {
            compare(
                    service,
                    "With outcomes | Without",
                    List.of("Drain 1,000 groups"),
                    () -> new double[] {fillAndDrain(service, port, "recorded")},
                    () -> new double[] {fillAndDrain(service, port, "plain")});
            assertThat(service.queues().counts("results").enqueued())
                    .isEqualTo(service.queues().counts("recorded").enqueued());
        }
    }

    void besideLastRelease() throws Exception {
        String queues = queue("plain", "") + queue("grouped", "group_levels = 2");
        int releasePort = Ports.free();
        try (ServiceProcess service = start(queues);
                ServiceProcess release = QueueBench.service(directory.resolve("release"), releasePort, queues)
                        .program(Launch.java(Releases.jar(Releases.LATEST), List.of("-Xmx256m")))
                        .start()
                        .awaitReady()) {
            for (int turn = 1; turn < WARM_UP_TURNS; turn++) {
                drainBoth(release, releasePort);
            }
            compare(
                    service,
                    "This build | " + Releases.LATEST,
                    List.of("Drain", "Drain 1,000 groups"),
                    () -> drainBoth(service, port),
                    () -> drainBoth(release, releasePort));
        }
    }

    private double[] drainBoth(ServiceProcess service, int server) throws Exception {
        return new double[] {fillAndDrain(service, server, "plain"), fillAndDrain(service, server, "grouped")};
    }

    private double fillAndDrain(ServiceProcess service, int server, String queue) throws Exception {
        publish(server, queue);
        return work(service, server, queue);
    }

    private double work(ServiceProcess service, int server, String queue) throws Exception {
        CountDownLatch remaining = new CountDownLatch(messages);
        List<BlockingClient> workers = new ArrayList<>();
        List<Future<?>> running = new ArrayList<>();
        try {
            long start = System.nanoTime();
            for (int i = 0; i < WORKERS; i++) {
                BlockingClient worker = new BlockingClient(server, "worker-" + i, false).subscribe("$queue/" + queue);
                workers.add(worker);
                running.add(inBackground(() -> {
                    while (true) {
                        worker.consume();
                        remaining.countDown();
                    }
                }));
            }
            assertThat(remaining.await(5, TimeUnit.MINUTES))
                    .as("all messages arrive")
                    .isTrue();
            double rate = messages / secondsSince(start);
            service.queues().await(queue, counts -> counts.messages() == 0);
            assertThat(running).as("no worker has failed").noneMatch(Future::isDone);
            return rate;
        } finally {
            for (BlockingClient worker : workers) {
                worker.close();
            }
        }
    }

    private void compare(
            ServiceProcess service,
            String subjects,
            List<String> rows,
            Callable<double[]> first,
            Callable<double[]> second)
            throws Exception {
        second.call();
        for (int turn = 0; turn < WARM_UP_TURNS; turn++) {
            first.call();
        }
        double[][] own = new double[TURNS][];
        double[][] peer = new double[TURNS][];
        long cpuBefore = BridgeBench.cpuMicros(service.pid());
        for (int turn = 0; turn < TURNS; turn++) {
            own[turn] = first.call();
            peer[turn] = second.call();
        }
        long cpu = BridgeBench.cpuMicros(service.pid()) - cpuBefore;
        System.out.println("| Messages/s | " + subjects + " | Ratio |\n|---|---:|---:|---:|");
        for (int row = 0; row < rows.size(); row++) {
            print(rows.get(row), column(own, row), column(peer, row));
        }
        System.out.printf(
                "%nProcessor time of the service per stored and consumed message: %d microseconds%n",
                cpu / (2L * TURNS * messages));
    }

    private static double[] column(double[][] turns, int index) {
        return Stream.of(turns).mapToDouble(turn -> turn[index]).toArray();
    }

    private static void print(String row, double[] own, double[] peer) {
        double[] ratios = IntStream.range(0, TURNS)
                .mapToDouble(turn -> own[turn] / peer[turn])
                .sorted()
                .toArray();
        System.out.printf(
                "| %s | %,.0f | %,.0f | %.2f (%.2f–%.2f) |%n",
                row, median(own), median(peer), median(ratios), ratios[0], ratios[TURNS - 1]);
    }

    private ServiceProcess start(String queues) {
        return QueueBench.service(directory.resolve("data"), port, queues)
                .start()
                .awaitReady();
    }

    private static String queue(String name, String settings) {
        return "queues.declare.%1$s { source = listener, topic_filter = \"%1$s/#\", %2$s }\n".formatted(name, settings);
    }
}
