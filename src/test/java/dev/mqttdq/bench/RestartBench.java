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
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.springframework.util.FileSystemUtils;

/**
 * Measures the messages that a default mosquitto acknowledges to a device and that never reach the remote, at 200 per
 * second: when the service restarts, and when the broker is down for 20 s. Prints a table in Markdown.
 *
 * <p>Arguments: the launches (those of this build). They take turns. The broker outage runs with the first.
 */
final class RestartBench implements AutoCloseable {

    private static final int TURNS = Scale.of(5, 1);

    private static final int RATE = 200;
    private static final Duration OUTAGE = Duration.ofSeconds(Scale.of(20, 1));
    private static final String TOPIC = "devices/1";

    // The test kit raises the queue limit, and this line restores mosquitto's default.
    private final Mosquitto local =
            Mosquitto.builder().lines("max_queued_messages 1000").build();
    private final Mosquitto remote = Mosquitto.started();
    private final Subscriber cloud = Subscriber.to(remote, TOPIC);
    private final List<Result> restarts = new ArrayList<>();
    private final Launch launch;
    private final Publisher device;
    private final ServiceProcess.Builder builder;
    private ServiceProcess service;
    private int lostBefore;

    private record Result(double seconds, int lost) {}

    private RestartBench(Launch launch, Path directory) throws IOException {
        this.launch = launch;
        local.start();
        device = Publisher.to(local);
        builder = launch.applyTo(ServiceProcess.builder("restart-" + launch, directory.resolve(launch.name())))
                .config("""
                defaults = v2
                local.server = "%s"
                remotes.cloud.server = "%s"
                bridges.up { remote = cloud, filter_topic = "devices/#", remote_topic = "${topic}" }
                """.formatted(local.address(), remote.address()));
        service = builder.start().awaitReady();
        service.status().awaitOk("up");
        service.freeze();
    }

    public static void main(String[] args) throws Exception {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(2));
        Path directory = Files.createTempDirectory("restart-bench");
        List<RestartBench> subjects = new ArrayList<>();
        try {
            for (Launch launch : Launch.parse(args, 0, Launch.CURRENT)) {
                subjects.add(new RestartBench(launch, directory));
            }
            for (int turn = 0; turn < TURNS; turn++) {
                for (RestartBench subject : subjects) {
                    subject.takeTurn();
                }
            }
            System.out.println(
                    "| Event | Launch | Start to first stored message, s | Most lost |\n|---|---|---:|---:|");
            subjects.forEach(subject -> subject.report("mqtt-dq restarts", subject.restarts));
            subjects.get(0).reportOutage();
        } finally {
            subjects.forEach(RestartBench::close);
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    /** The service is frozen between its turns, because its JIT compiler would slow down the next one's start. */
    private void takeTurn() throws InterruptedException {
        service.thaw();
        restarts.add(measure(this::restartService));
        service.freeze();
    }

    private void reportOutage() throws InterruptedException {
        service.thaw();
        local.stop();
        TimeUnit.SECONDS.sleep(OUTAGE.toSeconds());
        local.start();
        device.reconnect();
        report("The broker is down for 20 s", List.of(measure(this::untilStored)));
    }

    private Duration restartService() {
        cloud.awaitDistinct(cloud.log().firstArrivals(TOPIC).size() + RATE);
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

    private Result measure(Supplier<Duration> event) throws InterruptedException {
        Duration start = withTraffic(event);
        device.awaitAcknowledged();
        // A topic keeps its order, so nothing is under way once its last message has arrived.
        long last = Collections.max(device.acknowledged().get(TOPIC));
        await().until(() -> cloud.log().firstArrivals(TOPIC).contains(last));
        int lost = cloud.log()
                .missing(device.acknowledged(), topic -> topic)
                .getOrDefault(TOPIC, Set.of())
                .size();
        Result result = new Result(start.toMillis() / 1e3, lost - lostBefore);
        lostBefore = lost;
        return result;
    }

    private void report(String event, List<Result> results) {
        double[] seconds =
                results.stream().mapToDouble(Result::seconds).sorted().toArray();
        System.out.printf(
                "| %s | %s | %.1f (%.1f–%.1f) | %d |%n",
                event,
                launch.title,
                seconds[seconds.length / 2],
                seconds[0],
                seconds[seconds.length - 1],
                results.stream().mapToInt(Result::lost).max().orElseThrow());
    }

    @Override
    public void close() {
        service.close();
        device.close();
        cloud.close();
        local.close();
        remote.close();
    }
}
