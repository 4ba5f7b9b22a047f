package dev.mqttdq.bench;

import dev.mqttdq.testkit.LoopDevice;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.DecimalFormat;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.springframework.util.FileSystemUtils;

/**
 * Measures the bytes written to the device, beside SQLite in WAL mode. All subjects run at once, each on an ext4 file
 * system of its own. Messages of 200 bytes arrive evenly. Prints a table in Markdown. Needs root, mosquitto and
 * sqlite3.
 *
 * <p>Argument: the seconds to measure, 900 by default. A shared journal takes about 450 s for one round at 10
 * messages/s.
 */
final class WearBench {

    private static final int PAYLOAD_BYTES = 200;
    private static final int TOPICS = 16;
    private static final int KEYS = 5_000;
    private static final int TICKS_PER_SECOND = 100;
    private static final long TICK_NANOS = 1_000_000_000L / TICKS_PER_SECOND;
    private static final int WARM_UP_SECONDS = Scale.of(30, 1);

    /** The other journals reach their full size, and the history records the start. */
    private static final int SETTLING_SECONDS = Scale.of(100, 1);

    /** Lets a shared journal reach its full size, which happens once per start. */
    private static final int WARM_UP_MESSAGES_PER_TICK = 4;

    private static final String INTERVAL = "remote = cloud, queue.commit_interval = 1s";

    /** @param bridge the settings of its bridge; empty if it is none */
    private record Subject(String name, String title, double perSecond, int topics, String bridge) {}

    private static final Subject QUEUE =
            new Subject("queue", "Last-value queue, 5,000 keys, no consumer", 10, KEYS, "");
    private static final Subject IDLE = new Subject("idle", "Idle service with one bridge", 0, 0, "");
    private static final Subject SQLITE = new Subject("sqlite", "SQLite in WAL mode, insert and delete", 10, 0, "");
    private static final List<Subject> SUBJECTS = List.of(
            new Subject("sparse", "Bridge", 0.5, TOPICS, "remote = cloud"),
            new Subject("plain", "Bridge", 10, TOPICS, "remote = cloud"),
            new Subject(
                    "latest",
                    "`keep = latest`, 5,000 topics, remote unreachable",
                    10,
                    KEYS,
                    "remote = down, queue.keep = latest"),
            QUEUE,
            new Subject("slow", "Bridge, `commit_interval = 1s`", 10, TOPICS, INTERVAL),
            new Subject("fast", "Bridge, `commit_interval = 1s`", 100, TOPICS, INTERVAL),
            IDLE,
            SQLITE);

    private final Map<Subject, LoopDevice> devices = new LinkedHashMap<>();
    private final Map<Subject, Integer> sent = new LinkedHashMap<>();
    private final Random random = new Random(1);

    private WearBench() {}

    public static void main(String[] arguments) throws Exception {
        WearBench bench = new WearBench();
        Path directory = Files.createTempDirectory("wear-bench");
        try {
            for (Subject subject : SUBJECTS) {
                bench.devices.put(subject, LoopDevice.create(directory, subject.name()));
            }
            bench.run(directory, arguments.length == 0 ? 900 : Integer.parseInt(arguments[0]));
        } finally {
            for (LoopDevice device : bench.devices.values()) {
                device.close();
            }
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private void run(Path directory, int seconds) throws IOException {
        Process database = new ProcessBuilder(
                        "sqlite3", directory.resolve("sqlite/queue.db").toString())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (PrintWriter sql = new PrintWriter(database.outputWriter(), true);
                Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Publisher publisher = Publisher.to(local).payloadBytes(PAYLOAD_BYTES)) {
            sql.println(
                    "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; CREATE TABLE queue (id INTEGER PRIMARY KEY, payload);");
            String brokers = """
                    local.server = "%s"
                    remotes { cloud.server = "%s", down.server = "127.0.0.1:%d" }
                    """.formatted(local.address(), remote.address(), Ports.free());
            StringBuilder config = new StringBuilder(brokers);
            List<Subject> bridges = SUBJECTS.stream()
                    .filter(subject -> !subject.bridge().isEmpty())
                    .toList();
            bridges.forEach(subject -> config.append(bridge(
                    subject.name(),
                    subject.bridge() + ", queue.base_dir = \"" + directory.resolve(subject.name()) + "\"")));
            try (ServiceProcess busy = start(directory, QUEUE, config.toString());
                    ServiceProcess idle = start(directory, IDLE, brokers + bridge("idle", "remote = cloud"))) {
                busy.queues()
                        .create("values", "queue/#", "\"is_lastvalue\": true, \"key_expression\": \"message.topic\"");
                busy.queues().awaitConnected("values");
                idle.status().awaitOk("idle");
                for (Subject subject : SUBJECTS) {
                    IntStream.range(0, subject.topics())
                            .forEach(topic -> publisher.publish(subject.name() + "/" + topic, 1));
                }
                load(WARM_UP_SECONDS, true, publisher, sql);
                load(SETTLING_SECONDS, false, publisher, sql);
                measure(seconds, publisher, sql);
                for (Subject subject : bridges) {
                    busy.status()
                            .await(
                                    subject.name(),
                                    stats -> stats.enqueue() == subject.topics() + sent.getOrDefault(subject, 0));
                }
            }
        } finally {
            database.onExit().join();
        }
    }

    private static String bridge(String name, String settings) {
        return "bridges.%s { filter_topic = \"%s/#\", remote_topic = \"${topic}\", %s }\n"
                .formatted(name, name, settings);
    }

    private static ServiceProcess start(Path directory, Subject device, String config) {
        return ServiceProcess.builder("wear-" + device.name(), directory.resolve("unused"))
                .config(config)
                .property(
                        "mqtt-dq.data-dir",
                        directory.resolve(device.name()).resolve("data").toString())
                .start()
                .awaitReady();
    }

    private void measure(int seconds, Publisher publisher, PrintWriter sql) throws IOException {
        List<Long> before = writtenBytes();
        load(seconds, false, publisher, sql);
        List<Long> after = writtenBytes();
        int peer = SUBJECTS.indexOf(SQLITE);
        System.out.println("| Subject | Messages/s | GB per day | Bytes per message, relative to SQLite |");
        System.out.println("|---|---:|---:|---:|");
        for (int i = 0; i < SUBJECTS.size(); i++) {
            Subject subject = SUBJECTS.get(i);
            double bytes = after.get(i) - before.get(i);
            double ratio = bytes / (after.get(peer) - before.get(peer)) * SQLITE.perSecond() / subject.perSecond();
            System.out.printf(
                    "| %s | %s | %.3f | %s |%n",
                    subject.title(),
                    new DecimalFormat("0.#").format(subject.perSecond()),
                    bytes / seconds * 86_400 / 1e9,
                    subject.perSecond() == 0 ? "" : "%.2f".formatted(ratio));
        }
    }

    private List<Long> writtenBytes() throws IOException {
        List<Long> bytes = new ArrayList<>();
        for (LoopDevice device : devices.values()) {
            bytes.add(device.writtenBytes());
        }
        return bytes;
    }

    private void load(int seconds, boolean warmUp, Publisher publisher, PrintWriter sql) {
        long begun = System.nanoTime();
        for (long tick = 0; tick < (long) seconds * TICKS_PER_SECOND; tick++) {
            for (Subject subject : SUBJECTS) {
                boolean due = subject.perSecond() > 0 && tick % Math.round(TICKS_PER_SECOND / subject.perSecond()) == 0;
                int count = warmUp && subject.bridge().equals(INTERVAL) ? WARM_UP_MESSAGES_PER_TICK : due ? 1 : 0;
                for (int i = 0; i < count; i++) {
                    send(subject, publisher, sql);
                }
            }
            for (long rest; (rest = begun + (tick + 1) * TICK_NANOS - System.nanoTime()) > 0; ) {
                LockSupport.parkNanos(rest);
            }
        }
    }

    private void send(Subject subject, Publisher publisher, PrintWriter sql) {
        int number = sent.merge(subject, 1, Integer::sum);
        if (subject.equals(SQLITE)) {
            sql.printf(
                    "INSERT INTO queue VALUES (%d, randomblob(%d)); DELETE FROM queue WHERE id = %d;%n",
                    number, PAYLOAD_BYTES, number);
        } else {
            // Random keys scatter the settlements, which is the expensive case.
            int topic = subject.topics() == KEYS ? random.nextInt(KEYS) : number % TOPICS;
            publisher.publish(subject.name() + "/" + topic, 1);
        }
    }
}
