package dev.mqttdq.bench;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.LoadClient;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Releases;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.slf4j.bridge.SLF4JBridgeHandler;
import org.springframework.util.FileSystemUtils;

/**
 * Measures how soon current messages pass a backlog, and the rate of mixed QoS on one partition.
 * Each figure stands beside mosquitto's bridge or the last release.
 */
final class CurrentFirstBench {

    private static final int PAYLOAD_BYTES = 256;
    private static final int SLOW_BACKLOG = Scale.of(10_000, 100);
    private static final int PACED_BACKLOG = Scale.of(20_000, 200);
    private static final int MIXED_MESSAGES = Scale.of(640, 20);

    /** The delay of one new message depends on how much is in flight at that moment, so several are timed. */
    private static final int SAMPLES = Scale.of(41, 3);

    private static final int FIRST_SAMPLE_MILLIS = Scale.of(3_000, 0);
    private static final int SAMPLE_INTERVAL_MILLIS = Scale.of(1_370, 10);
    private static final String ALARM = "devices/alarm";

    /** A busy topic of the {@link LoadClient}. */
    private static final String READING = "devices/1/temperature";

    private static final String CONFIG = """
            local.server = "%s"
            remotes.far.server = "127.0.0.1:%d"
            bridges.bulk { remote = far, filter_topic = "devices/#", exclude_topic = "devices/alarm", %s }
            bridges.alarms { remote = far, filter_topic = "devices/alarm", priority = 9 }
            """;

    /** The seconds that each new message took, sorted, and those of the whole drain. */
    private record Times(double[] delays, double drain) {

        String medianAndRange() {
            return "%.2f s (%.2f–%.2f)".formatted(delays[SAMPLES / 2], delays[0], delays[SAMPLES - 1]);
        }
    }

    /** The service, with its data directory. */
    private record Site(Path data, ServiceProcess.Builder builder) implements AutoCloseable {

        static Site of(Mosquitto local, int remotePort, String settings) throws IOException {
            Path data = Files.createTempDirectory("current-first-bench");
            return new Site(
                    data,
                    ServiceProcess.builder("current-first-bench", data)
                            // The default; tests turn the optimizing compiler off.
                            .jvmOption("-XX:TieredStopAtLevel=4")
                            .jvmOption("-Xmx128m")
                            .config(CONFIG.formatted(local.address(), remotePort, settings)));
        }

        @Override
        public void close() throws IOException {
            FileSystemUtils.deleteRecursively(data);
        }
    }

    private CurrentFirstBench() {}

    static void print() throws Exception {
        // Otherwise Paho prints two lines into the table for each QoS 2 message.
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
        System.out.println("| Measurement | mqtt-dq | Beside it |\n|---|---:|---:|");
        UnaryOperator<ServiceProcess.Builder> lastRelease = builder -> builder.release(Releases.LATEST);
        System.out.printf(
                "| A new reading with `live_first`, behind %,d messages at 256 kbit/s and 200 ms | %s | Last release: %s; mosquitto: %s |%n",
                SLOW_BACKLOG,
                onSlowLink("live_first = true", READING, builder -> builder).medianAndRange(),
                onSlowLink("live_first = true", READING, lastRelease).medianAndRange(),
                mosquittoOnSlowLink().medianAndRange());
        Times alarm = onSlowLink("", ALARM, builder -> builder);
        Times released = onSlowLink("", ALARM, lastRelease);
        System.out.printf(
                "| A new alarm on a bridge with `priority`, behind the same | %s | Last release: %s |%n",
                alarm.medianAndRange(), released.medianAndRange());
        row("The whole of that drain", alarm.drain, "Last release", released.drain);
        row(
                "%d messages of alternating QoS 1 and 2 on one partition, over 300 ms".formatted(MIXED_MESSAGES),
                mixedQos(true),
                "mosquitto",
                mixedQos(false));
        System.out.printf(
                "| Disk writes while %,d messages drain beside 10 new ones a second, with `live_first` | %.1f MB | Without: %.1f MB |%n",
                PACED_BACKLOG, megabytesWrittenInDrain(true), megabytesWrittenInDrain(false));
    }

    private static void row(String title, double seconds, String other, double otherSeconds) {
        System.out.printf("| %s | %.2f s | %s: %.2f s |%n", title, seconds, other, otherSeconds);
    }

    private static EmulatedLink slowLink(Mosquitto remote) throws IOException {
        return new EmulatedLink(remote.port(), 256_000, Duration.ofMillis(200), Duration.ofSeconds(30));
    }

    private static Times onSlowLink(String settings, String topic, UnaryOperator<ServiceProcess.Builder> version)
            throws Exception {
        try (Mosquitto remote = LinkBench.broker(20);
                Mosquitto local = LinkBench.broker(1_000);
                EmulatedLink link = slowLink(remote);
                Site site = Site.of(local, link.port(), settings);
                ServiceProcess service = version.apply(site.builder).start().awaitReady()) {
            service.status().awaitOk("bulk");
            LinkBench.operate(service, "pause");
            return drain(local, remote, topic, () -> {
                service.status().await("bulk", stats -> stats.enqueue() >= SLOW_BACKLOG);
                TimeUnit.SECONDS.sleep(Scale.of(30, 0));
                LinkBench.operate(service, "resume");
            });
        }
    }

    private static Times mosquittoOnSlowLink() throws Exception {
        try (Mosquitto remote = LinkBench.broker(20);
                EmulatedLink link = slowLink(remote);
                Mosquitto local = bridging(link, 1)) {
            return drain(local, remote, ALARM, () -> {});
        }
    }

    private static Mosquitto bridging(EmulatedLink link, int qos) {
        return LinkBench.broker(
                20, "connection bulk", "address 127.0.0.1:" + link.port(), "topic devices/# out " + qos);
    }

    private interface Step {
        void run() throws InterruptedException;
    }

    /** Publishes new messages to the topic during the drain of a backlog. */
    private static Times drain(Mosquitto local, Mosquitto remote, String topic, Step begin) throws Exception {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        try (LoadClient publisher = new LoadClient(local.port(), "publisher");
                Subscriber subscriber = Subscriber.to(remote, "devices/#");
                Publisher device = Publisher.to(local)) {
            publisher.publish(SLOW_BACKLOG, 1, PAYLOAD_BYTES);
            begin.run();
            long began = System.nanoTime();
            List<Long> published = new CopyOnWriteArrayList<>();
            Runnable publish = () -> {
                published.add(System.nanoTime());
                device.publish(topic, 1);
            };
            for (long sample = 0; sample < SAMPLES; sample++) {
                timer.schedule(publish, FIRST_SAMPLE_MILLIS + sample * SAMPLE_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            }
            double[] delays = new double[SAMPLES];
            for (int sample = 0; sample < SAMPLES; sample++) {
                int earlier = sample;
                long arrived = nanosWhen(() -> newMessages(subscriber, topic) > earlier);
                delays[sample] = (arrived - published.get(sample)) / 1e9;
            }
            Arrays.sort(delays);
            return new Times(delays, secondsUntil(began, () -> subscriber.log().size() >= SLOW_BACKLOG + SAMPLES));
        } finally {
            timer.shutdownNow();
        }
    }

    private static long newMessages(Subscriber subscriber, String topic) {
        return subscriber.log().arrivals(topic).stream()
                .filter(arrival -> arrival.payload().length != PAYLOAD_BYTES)
                .map(Arrival::seq)
                .distinct()
                .count();
    }

    private static double mixedQos(boolean ofService) throws Exception {
        try (Mosquitto remote = LinkBench.broker(20);
                EmulatedLink link =
                        new EmulatedLink(remote.port(), 10_000_000, Duration.ofMillis(300), Duration.ofSeconds(30));
                Mosquitto local = ofService ? LinkBench.broker(1_000) : bridging(link, 2);
                Site site = Site.of(local, link.port(), "buffer_pool_size = 1, pool_size = 1");
                ServiceProcess service = ofService ? site.builder.start().awaitReady() : null;
                Subscriber subscriber = Subscriber.to(remote, "devices/#");
                Publisher device = Publisher.to(local)) {
            if (service != null) {
                service.status().awaitOk("bulk");
            }
            TimeUnit.SECONDS.sleep(2);
            long began = System.nanoTime();
            for (int index = 0; index < MIXED_MESSAGES; index++) {
                device.publish("devices/" + index % 2, 1 + index % 2);
                TimeUnit.MILLISECONDS.sleep(30);
            }
            return secondsUntil(began, () -> subscriber.log().distinct() == MIXED_MESSAGES);
        }
    }

    private static double megabytesWrittenInDrain(boolean liveFirst) throws Exception {
        try (Mosquitto remote = LinkBench.broker(20);
                Mosquitto local = LinkBench.broker(1_000);
                Site site = Site.of(local, remote.port(), "max_publish_rate = 200, live_first = " + liveFirst);
                ServiceProcess service = site.builder.start().awaitReady();
                Subscriber subscriber = Subscriber.to(remote, "devices/#");
                LoadClient publisher = new LoadClient(local.port(), "publisher");
                Publisher device = Publisher.to(local)) {
            service.status().awaitOk("bulk");
            LinkBench.operate(service, "pause");
            publisher.publish(PACED_BACKLOG, 1, PAYLOAD_BYTES);
            service.status().await("bulk", stats -> stats.enqueue() >= PACED_BACKLOG);
            TimeUnit.SECONDS.sleep(Scale.of(10, 0));
            long before = DeviceQueuesBench.writtenBytes(service);
            LinkBench.operate(service, "resume");
            for (int live = 0; subscriber.log().size() < PACED_BACKLOG + live; live++) {
                device.publish("devices/" + live % 16 + "/temperature", 1);
                TimeUnit.MILLISECONDS.sleep(100);
            }
            return (DeviceQueuesBench.writtenBytes(service) - before) / 1e6;
        }
    }

    private static double secondsUntil(long sinceNanos, Callable<Boolean> condition) {
        return (nanosWhen(condition) - sinceNanos) / 1e9;
    }

    private static long nanosWhen(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(10))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .until(condition);
        return System.nanoTime();
    }
}
