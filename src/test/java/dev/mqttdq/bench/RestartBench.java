package dev.mqttdq.bench;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.springframework.util.FileSystemUtils;

/**
 * Measures the messages that a default mosquitto acknowledges to a device and that never reach the remote, at 200 per
 * second: when the service restarts, and when the broker is down for 20 s. Prints a table in Markdown.
 *
 * <p>Arguments: the launches (LAUNCHER and JAR). The broker outage runs with the first.
 */
final class RestartBench {

    private static final int RATE = 200;
    private static final Duration OUTAGE = Duration.ofSeconds(Scale.of(20, 1));
    private static final String TOPIC = "devices/1";

    private final Mosquitto local;
    private final Subscriber cloud;
    private final Publisher device;
    private final ServiceProcess.Builder builder;
    private ServiceProcess service;
    private int lostBefore;

    private RestartBench(Mosquitto local, Subscriber cloud, Publisher device, ServiceProcess.Builder builder) {
        this.local = local;
        this.cloud = cloud;
        this.device = device;
        this.builder = builder;
        service = builder.start();
    }

    public static void main(String[] args) throws Exception {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(2));
        List<Launch> launches =
                args.length > 0 ? Stream.of(args).map(Launch::valueOf).toList() : List.of(Launch.LAUNCHER, Launch.JAR);
        System.out.println("| Event | Launch | Start to first stored message | Lost |\n|---|---|---:|---:|");
        for (Launch launch : launches) {
            Path directory = Files.createTempDirectory("restart-bench");
            // The test kit raises the queue limit, and this line restores mosquitto's default.
            try (Mosquitto local = Mosquitto.builder()
                            .lines("max_queued_messages 1000")
                            .build();
                    Mosquitto remote = Mosquitto.started()) {
                local.start();
                ServiceProcess.Builder builder = ServiceProcess.builder("restart-bench", directory.resolve("data"))
                        .config("""
                        defaults = v2
                        local.server = "%s"
                        remotes.cloud.server = "%s"
                        bridges.up { remote = cloud, filter_topic = "devices/#", remote_topic = "${topic}" }
                        """.formatted(local.address(), remote.address()));
                try (Subscriber cloud = Subscriber.to(remote, TOPIC);
                        Publisher device = Publisher.to(local)) {
                    new RestartBench(local, cloud, device, launch.applyTo(builder))
                            .run(launch, launch == launches.get(0));
                }
            } finally {
                FileSystemUtils.deleteRecursively(directory);
            }
        }
    }

    private void run(Launch launch, boolean withOutage) throws IOException, InterruptedException {
        try {
            service.awaitReady();
            await().until(() -> service.bridge("up").path("status").asString().equals("ok"));
            report("mqtt-dq restarts", launch, withTraffic(this::restartService));
            if (launch != Launch.JAR) {
                Launch.invalidateArchive();
                report("mqtt-dq restarts without its archive", launch, withTraffic(this::restartService));
            }
            if (withOutage) {
                local.stop();
                TimeUnit.SECONDS.sleep(OUTAGE.toSeconds());
                local.start();
                device.reconnect();
                report("The broker is down for 20 s", launch, withTraffic(this::untilStored));
            }
        } finally {
            service.close();
        }
    }

    private Duration restartService() {
        cloud.awaitDistinct(RATE);
        service.terminate();
        service = builder.start();
        Duration start = untilStored();
        service.awaitReady();
        return start;
    }

    /** The service acknowledges a message when it is stored. */
    private Duration untilStored() {
        long startNanos = System.nanoTime();
        int logged = local.log().length();
        await().pollInterval(Duration.ofMillis(25))
                .until(() -> local.log().indexOf("Received PUBACK from", logged) >= 0);
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    private Duration withTraffic(Supplier<Duration> event) throws InterruptedException {
        ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();
        try {
            Future<?> traffic =
                    ticks.scheduleAtFixedRate(() -> device.publish(TOPIC, 1), 0, 1_000 / RATE, TimeUnit.MILLISECONDS);
            Duration result = event.get();
            if (traffic.isDone()) {
                throw new IllegalStateException("the device stopped publishing");
            }
            return result;
        } finally {
            ticks.shutdown();
            ticks.awaitTermination(1, TimeUnit.MINUTES);
        }
    }

    private void report(String event, Launch launch, Duration start) {
        device.awaitAcknowledged();
        // A topic keeps its order, so nothing is under way once its last message has arrived.
        long last = Collections.max(device.acknowledged().get(TOPIC));
        await().until(() -> cloud.log().firstArrivals(TOPIC).contains(last));
        int lost = cloud.log()
                .missing(device.acknowledged(), topic -> topic)
                .getOrDefault(TOPIC, Set.of())
                .size();
        System.out.printf(
                "| %s | %s | %.1f s | %d |%n", event, launch.title, start.toMillis() / 1e3, lost - lostBefore);
        lostBefore = lost;
    }
}
