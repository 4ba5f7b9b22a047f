package dev.mqttdq.ha;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Instances of the service on one Kafka cluster, between a local and a remote broker. */
final class Site implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(Integer.getInteger("patience", 180));
    private static final int STACK_TRACE_LINES = 15;

    /** With the default in-flight limit, and the queue size that the manual asks for. */
    final Mosquitto local = Mosquitto.builder().maxInflight(20).build();

    final Mosquitto remote = Mosquitto.started();
    final List<Instance> instances = new ArrayList<>();

    Site(KafkaCluster kafka, String deployment, Path directory, int size, String config) {
        local.start();
        for (int i = 0; i < size; i++) {
            Instance instance = new Instance(deployment + "-" + i, directory);
            kafka.configure(instance.builder, deployment, instance.name);
            instance.configure(config);
            instances.add(instance);
        }
    }

    final class Instance {
        final String name;
        final Path dataDir;
        final int listenerPort = Ports.free();
        final ServiceProcess.Builder builder;
        private @Nullable ServiceProcess process;

        Instance(String name, Path directory) {
            this.name = name;
            dataDir = directory.resolve(name);
            builder = ServiceProcess.builder(name, dataDir);
        }

        void configure(String config) {
            builder.config("""
                    local.server = "%s"
                    remotes.far { server = "%s", max_reconnect_delay_s = 2 }
                    queues.listener { port = %d, allow_anonymous = true, rules = [{ allow = true, topics = ["$queue/#", "#"] }] }
                    """.formatted(local.address(), remote.address(), listenerPort) + config);
        }

        ServiceProcess start() {
            process = builder.start();
            return process;
        }

        ServiceProcess process() {
            return Objects.requireNonNull(process);
        }

        boolean isRunning() {
            return process != null && process.isAlive();
        }

        List<JsonNode> bridges() {
            return process().json("/bridges").path("bridges").valueStream().toList();
        }

        JsonNode bridge(String bridge) {
            return process().bridge(bridge);
        }

        List<JsonNode> queues() {
            return ServiceProcess.parse(process().queues().send("GET", "/queues", ""))
                    .path("data")
                    .valueStream()
                    .toList();
        }

        JsonNode queue(String queue) {
            return ServiceProcess.parse(process().queues().send("GET", "/queue/" + queue, ""));
        }

        HttpResponse<String> send(String method, String path, String body) {
            return process().queues().send(method, "/plugin_api/emqx_bridge_mqtt_dq" + path, body);
        }
    }

    static String bridge(String name, String topic, String settings) {
        return "bridges.%s { remote = far, filter_topic = \"%s\", remote_topic = \"${topic}\"\n%s }\n"
                .formatted(name, topic, settings);
    }

    static void eventually(ThrowingRunnable assertion) {
        await().atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(assertion);
    }

    List<Instance> running() {
        return instances.stream().filter(Instance::isRunning).toList();
    }

    Instance any() {
        return running().get(0);
    }

    Instance named(JsonNode node) {
        return instances.stream()
                .filter(one -> one.name.equals(node.asString("")))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no owner: " + node));
    }

    Instance ownerOfBridge(String bridge) {
        return named(any().bridge(bridge).path("owner"));
    }

    Instance ownerOfQueue(String queue) {
        return named(any().queue(queue).path("node"));
    }

    Instance other(Instance than) {
        return running().stream().filter(one -> !one.equals(than)).findFirst().orElseThrow();
    }

    void startAll() {
        instances.stream()
                .filter(one -> !one.isRunning())
                .map(Instance::start)
                .toList()
                .forEach(ServiceProcess::awaitReady);
    }

    /**
     * Waits until so many units are subscribed and spread evenly over the running instances, as seen by each of them.
     */
    void awaitBalanced(int units) {
        eventually(() -> running().forEach(viewer -> {
            List<JsonNode> bridges = viewer.bridges();
            List<JsonNode> queues = viewer.queues();
            assertThat(bridges)
                    .allMatch(bridge -> bridge.path("local_connected").asBoolean());
            assertThat(queues)
                    .allMatch(queue -> queue.at("/stats/local_connected").asBoolean());
            List<String> owners = Stream.concat(
                            bridges.stream().map(bridge -> bridge.path("owner")),
                            queues.stream().map(queue -> queue.path("node")))
                    .map(owner -> named(owner).name)
                    .toList();
            assertThat(owners).hasSize(units);
            running()
                    .forEach(one -> assertThat(Collections.frequency(owners, one.name))
                            .as("%s", owners)
                            .isGreaterThanOrEqualTo(units / running().size()));
        }));
    }

    /** A failure shows the stack trace, because CI keeps no service logs. */
    void assertNoBugIsLogged() {
        for (Instance one : instances) {
            assertThat(one.process()
                            .log()
                            .lines()
                            .dropWhile(line -> !line.contains("bug"))
                            .limit(STACK_TRACE_LINES))
                    .as("log of %s", one.name)
                    .isEmpty();
        }
    }

    @Override
    public void close() {
        running().forEach(one -> one.process().close());
        local.close();
        remote.close();
    }
}
