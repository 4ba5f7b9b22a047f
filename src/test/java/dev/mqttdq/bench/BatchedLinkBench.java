package dev.mqttdq.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.LoadClient;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.zip.GZIPInputStream;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;

/**
 * Drains a backlog over an emulated link in batches, beside mosquitto's tuned bridge. The capture has one message per
 * line: a time, a topic and a JSON payload. The published figures use vehicle positions of Helsinki Region Transport
 * (HSL).
 */
final class BatchedLinkBench {

    private static final Duration ROUND_TRIP = Duration.ofMillis(600);
    private static final int METERED_BYTES = 5 << 10;
    private static final int WARM_UP_SECONDS = Scale.of(8, 3);
    private static final int MEASURED_SECONDS = Scale.of(12, 3);
    private static final int ALARMS = Scale.of(4, 1);

    /** A header omits optional flags that are false. */
    private static final ObjectReader HEADER = JsonMapper.shared()
            .readerFor(BatchHeader.class)
            .without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);

    private static final String CONFIG = """
            local.server = "%s"
            remotes.far.server = "127.0.0.1:%d"
            bridges.bulk { remote = far, filter_topic = "#", exclude_topic = alarm, remote_topic = "${topic}", batch { topic = "batches/site", receipts = false } }
            """;
    private static final String ALARM_BRIDGE =
            "bridges.alarms { remote = far, filter_topic = alarm, remote_topic = alarm, priority = 9 }";

    /** @param batchedBytes roughly what a message takes in a batch, to size the backlog */
    private record Traffic(String name, int batchedBytes, IntFunction<Map.Entry<String, byte[]>> messages) {}

    /** Totals at the arrival of a packet. */
    private record Sample(long nanos, long messages, long metered, long bytes) {}

    /** Counts what reaches the remote broker. */
    private static final class Meter {
        private final EmulatedLink link;
        private Sample last = new Sample(0, 0, 0, 0);

        Meter(EmulatedLink link) {
            this.link = link;
        }

        synchronized void arrived(String topic, byte[] payload) throws IOException {
            long messages = 1;
            if (topic.startsWith("batches/")) {
                // The header has the count; unpacking the rest would compete with the bridge for the CPU.
                try (BufferedReader lines = new BufferedReader(
                        new InputStreamReader(new GZIPInputStream(new ByteArrayInputStream(payload)), UTF_8))) {
                    BatchHeader header = HEADER.readValue(lines.readLine());
                    messages = header.streams().stream()
                            .mapToLong(BatchHeader.Section::size)
                            .sum();
                }
            }
            long metered = (topic.length() + payload.length + METERED_BYTES - 1L) / METERED_BYTES;
            last = new Sample(
                    System.nanoTime(), last.messages + messages, last.metered + metered, link.bytesDelivered());
        }

        synchronized Sample last() {
            return last;
        }
    }

    private record Result(
            double perSecond,
            double bytesPerMessage,
            double meteredPerMessage,
            double utilization,
            double alarmSeconds) {}

    private final int kbit;
    private final Traffic traffic;

    private BatchedLinkBench(int kbit, Traffic traffic) {
        this.kbit = kbit;
        this.traffic = traffic;
    }

    /** The topic and the payload of each line. */
    static List<Map.Entry<String, byte[]>> read(Path captureFile) throws IOException {
        return Files.readAllLines(captureFile).stream()
                .map(line -> Map.entry(
                        line.substring(line.indexOf(' ') + 1, line.indexOf('{') - 1),
                        line.substring(line.indexOf('{')).getBytes(UTF_8)))
                .toList();
    }

    static void print(Path captureFile, List<Integer> rates) throws Exception {
        List<Map.Entry<String, byte[]>> lines = read(captureFile);
        Traffic capture = new Traffic("capture", 65, number -> lines.get(number % lines.size()));
        Random random = new Random(1);
        Traffic noise = new Traffic("random", 270, number -> {
            byte[] payload = new byte[256];
            random.nextBytes(payload);
            return Map.entry("devices/" + number % 100 + "/temperature", payload);
        });
        System.out.println(
                "| Link | Payloads | Bridge | Messages/s | Ratio | Bytes per message | Metered messages, % | Utilization, % | Alarm latency, s |");
        System.out.println("|---|---|---|---:|---:|---:|---:|---:|---:|");
        for (int kbit : rates) {
            for (Traffic traffic : List.of(capture, noise)) {
                BatchedLinkBench bench = new BatchedLinkBench(kbit, traffic);
                Result peer = bench.mosquitto();
                bench.row(LinkBench.mosquittoVersion() + ", tuned", peer, peer);
                bench.row("mqtt-dq, batches", bench.service(false), peer);
                if (traffic.equals(capture)) {
                    bench.row("mqtt-dq, batches beside alarms", bench.service(true), peer);
                }
            }
        }
    }

    private void row(String bridge, Result result, Result peer) {
        System.out.printf(
                "| %,d kbit/s | %s | %s | %,.0f | %.2f | %.0f | %.1f | %.0f | %s |%n",
                kbit,
                traffic.name,
                bridge,
                result.perSecond,
                result.perSecond / peer.perSecond,
                result.bytesPerMessage,
                100 * result.meteredPerMessage,
                100 * result.utilization,
                result.alarmSeconds == 0 ? "" : "%.2f".formatted(result.alarmSeconds));
    }

    private int backlog(int bytesPerMessage, boolean alarms) {
        return (WARM_UP_SECONDS + MEASURED_SECONDS + (alarms ? 3 * ALARMS : 3)) * (kbit * 1_000 / 8) / bytesPerMessage;
    }

    private EmulatedLink linkTo(Mosquitto remote) throws IOException {
        return new EmulatedLink(remote.port(), kbit * 1_000L, ROUND_TRIP, Duration.ofSeconds(30));
    }

    /** The remote has mosquitto's default Receive Maximum of 20. */
    private Result service(boolean alarms) throws Exception {
        Path data = Files.createTempDirectory("link-bench");
        try (Mosquitto remote = LinkBench.broker(20);
                Mosquitto local = LinkBench.broker(1_000);
                EmulatedLink link = linkTo(remote);
                ServiceProcess service = ServiceProcess.builder("link-bench", data)
                        .jvmOption("-XX:TieredStopAtLevel=4")
                        .config(CONFIG.formatted(local.address(), link.port()) + (alarms ? ALARM_BRIDGE : ""))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("bulk");
            LinkBench.operate(service, "pause");
            int backlog = backlog(traffic.batchedBytes, alarms);
            return measure(local, remote, link, backlog, alarms, () -> {
                service.status().await("bulk", stats -> stats.enqueue() >= backlog);
                LinkBench.operate(service, "resume");
            });
        } finally {
            FileSystemUtils.deleteRecursively(data);
        }
    }

    /** Its window is twice the bandwidth-delay product, and its remote allows that. */
    private Result mosquitto() throws Exception {
        int window = (int) (2L * kbit * ROUND_TRIP.toMillis() / 8 / 256);
        try (Mosquitto remote = LinkBench.broker(65_535);
                EmulatedLink link = linkTo(remote);
                Mosquitto local = LinkBench.broker(
                        window, "connection bulk", "address 127.0.0.1:" + link.port(), "topic # out 1")) {
            return measure(local, remote, link, backlog(256, false), false, () -> {});
        }
    }

    private Result measure(
            Mosquitto local, Mosquitto remote, EmulatedLink link, int backlog, boolean alarms, Runnable whenPublished)
            throws Exception {
        Meter meter = new Meter(link);
        Semaphore alarmArrived = new Semaphore(0);
        MqttClient observer = new MqttClient(remote.uri(), "observer", new MemoryPersistence());
        observer.connect();
        try (LoadClient publisher = new LoadClient(local.port(), "publisher")) {
            observer.subscribe("#", 0, (topic, message) -> {
                if (topic.equals("alarm")) {
                    alarmArrived.release();
                } else {
                    meter.arrived(topic, message.getPayload());
                }
            });
            publisher.publish(backlog, traffic.messages);
            whenPublished.run();
            TimeUnit.SECONDS.sleep(WARM_UP_SECONDS);
            Sample first = meter.last();
            TimeUnit.SECONDS.sleep(MEASURED_SECONDS);
            Sample last = meter.last();
            double slowest = 0;
            for (int alarm = 0; alarms && alarm < ALARMS; alarm++) {
                long raised = System.nanoTime();
                publisher.publish(1, number -> Map.entry("alarm", new byte[16]));
                if (!alarmArrived.tryAcquire(1, TimeUnit.MINUTES)) {
                    throw new IllegalStateException("an alarm did not arrive");
                }
                slowest = Math.max(slowest, (System.nanoTime() - raised) / 1e9);
                TimeUnit.MILLISECONDS.sleep(500);
            }
            double seconds = (last.nanos - first.nanos) / 1e9;
            double messages = (double) (last.messages - first.messages);
            double bytes = (double) (last.bytes - first.bytes);
            return new Result(
                    messages / seconds,
                    bytes / messages,
                    (last.metered - first.metered) / messages,
                    bytes / seconds / (kbit * 1_000.0 / 8),
                    slowest);
        } finally {
            observer.disconnect();
            observer.close();
        }
    }
}
