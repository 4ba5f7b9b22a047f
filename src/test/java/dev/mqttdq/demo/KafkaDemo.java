package dev.mqttdq.demo;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.EmbeddedBroker;
import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.Subscriber;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Scanner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * One Kafka node, two instances and a bridge with counted traffic. Enter kills the bridge's owner. Nothing is kept
 * between runs.
 */
final class KafkaDemo {
    private static final List<String> NODES = List.of("demo-a", "demo-b");

    private final KafkaCluster kafka = KafkaCluster.of(1);
    private final EmbeddedBroker local = EmbeddedBroker.started();
    private final EmbeddedBroker remote = EmbeddedBroker.started();
    private final Map<String, ServiceProcess.Builder> builders =
            NODES.stream().collect(Collectors.toMap(Function.identity(), this::configure));
    private final Map<String, ServiceProcess> instances = new ConcurrentHashMap<>();

    private KafkaDemo() {}

    static void run() {
        // The brokers' threads would keep a failed demo alive.
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            System.err.println("The demo failed; see target/service-logs: " + failure);
            System.exit(1);
        });
        System.out.println("Starting Kafka and two instances. The first run downloads Kafka.");
        KafkaDemo demo = new KafkaDemo();
        demo.start();
        Scanner input = new Scanner(System.in, StandardCharsets.UTF_8);
        while (input.hasNextLine()) {
            input.nextLine();
            demo.killOwner();
        }
    }

    private ServiceProcess.Builder configure(String node) {
        return kafka.configure(ServiceProcess.builder(node, Path.of("target", "demo", node)), "demo", node)
                .property("server.address", "127.0.0.1")
                .property("management.server.address", "127.0.0.1")
                .config("""
                        local.server = "%s"
                        remotes.site.server = "%s"
                        queues.listener.enabled = false
                        bridges.demo { remote = site, proto_ver = v5, filter_topic = "devices/#", remote_topic = "up/${topic}" }
                        """.formatted(local.address(), remote.address()));
    }

    private void start() {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> instances.values().forEach(ServiceProcess::close)));
        startMissing();
        System.out.printf("%nThe bridge \"demo\" runs on %s and forwards 10 messages a second.%n%n", awaitOwner());
        instances.forEach((node, instance) -> System.out.printf(
                "  Web UI    http://localhost:%d/ (%s; user %s, password %s)%n",
                instance.port(), node, StatusApi.USERNAME, StatusApi.PASSWORD));
        System.out.printf(
                "  Logs      target/service-logs%n  Failover  press Enter to kill the owner%n  Quit      Ctrl-C%n%n");

        Subscriber subscriber = Subscriber.to(remote, "up/#");
        Publisher publisher = Publisher.to(local);
        ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
        var unused = clock.scheduleWithFixedDelay(
                () -> {
                    System.out.printf(
                            "   published %d, arrived %d, duplicates %d%n",
                            publisher.acknowledgedCount(),
                            subscriber.log().distinct(),
                            subscriber.log().duplicates());
                    publisher.publishEach(10, 1, "devices/boiler/temperature");
                },
                0,
                1,
                TimeUnit.SECONDS);
    }

    private void startMissing() {
        builders.forEach((node, builder) -> instances.computeIfAbsent(node, any -> builder.start()));
        instances.values().forEach(ServiceProcess::awaitReady);
    }

    private void killOwner() {
        String owner = awaitOwner();
        Objects.requireNonNull(instances.remove(owner)).kill();
        long killedAt = System.nanoTime();
        System.out.printf("Killed %s. The local broker holds new messages until the takeover.%n", owner);
        String next = awaitOwner();
        System.out.printf(
                "%s took over after %d s. Restarting %s.%n",
                next, TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - killedAt), owner);
        startMissing();
        System.out.printf("%s is ready. Press Enter to kill the owner again.%n", owner);
    }

    private String awaitOwner() {
        return await("a subscribed owner")
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(250))
                .until(
                        () -> {
                            JsonNode bridge = instances
                                    .values()
                                    .iterator()
                                    .next()
                                    .json("/bridges")
                                    .at("/bridges/0");
                            return bridge.path("local_connected").asBoolean(false)
                                    ? bridge.path("owner").asString("")
                                    : "";
                        },
                        instances::containsKey);
    }
}
