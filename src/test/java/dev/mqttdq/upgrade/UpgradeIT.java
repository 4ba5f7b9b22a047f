package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.QueueConsumer;
import dev.mqttdq.testkit.Releases;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.WireClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Replaces the running jar of each release with the packaged one. */
@Tag("system")
@RequiresPrograms({"mosquitto", "mosquitto_sub", "git"})
class UpgradeIT {

    private static final String JOBS = "queues.declare.jobs { topic_filter = \"a/#\", is_lastvalue = false }\n";
    private static final String LISTENER =
            "queues.listener { port = %d, allow_anonymous = true, rules = [{ allow = true, topics = [\"$queue/#\"] }] }\n";

    @TempDir
    Path directory;

    static List<String> releasesWithDefaultsV2() {
        return Releases.ALL.subList(Releases.ALL.indexOf("691928e9"), Releases.ALL.size());
    }

    static List<String> olderReleases() {
        return Releases.olderFrom("9966f4f");
    }

    @Test
    @Tag("ci")
    void theLatestReleaseKeepsItsData() {
        keepsBacklogQueuesAndBrokerSessions(Releases.LATEST);
    }

    @ParameterizedTest
    @MethodSource("olderReleases")
    @Tag("upgrades")
    void keepsBacklogQueuesAndBrokerSessions(String release) {
        upgrade(release, state -> {});
    }

    @ParameterizedTest
    @MethodSource("releasesWithDefaultsV2")
    @Tag("upgrades")
    void keepsThemIfTheReleaseRanWithDefaultsV2(String release) {
        upgrade(release, StoredState::useDefaultsV2);
    }

    private void upgrade(String release, Consumer<StoredState> prepare) {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = StoredState.strictRemote();
                StoredState state =
                        new StoredState(release, "upgrade-" + release, directory.resolve("data"), local, remote)) {
            prepare.accept(state);
            try (ServiceProcess old = state.service.release(release).start().awaitReady()) {
                state.fill(old);
                old.terminate();
            }
            state.publish(100, "up/a");

            state.service.packaged();
            state.startAndVerify(100);
        }
    }

    @Test
    @Tag("upgrades")
    void threeInstancesOfTheLatestReleaseUpgradeOneByOneUnderTraffic() {
        List<ServiceProcess.Builder> builders = IntStream.range(0, 3)
                .mapToObj(i -> ServiceProcess.builder("rolling-" + i, directory.resolve("data-" + i))
                        .property("mqtt-dq.node-name", "node-" + i))
                .toList();
        List<Integer> listeners = Ports.free(3);
        List<ServiceProcess> nodes = new ArrayList<>();
        ScheduledExecutorService traffic = Executors.newSingleThreadScheduledExecutor();
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Subscriber cloud = Subscriber.to(remote, "#");
                Publisher publisher = Publisher.to(local)) {
            // A disk cluster refuses new queues, but still runs one whose data an instance holds.
            try (ServiceProcess alone = builders.get(0)
                    .release(Releases.LATEST)
                    .config(clusterConfig(local, remote, listeners.get(0)) + JOBS)
                    .start()
                    .awaitReady()) {
                alone.queues().awaitConnected("jobs");
                alone.terminate();
            }
            for (ServiceProcess.Builder builder : builders) {
                nodes.add(builder.release(Releases.LATEST)
                        .property("mqtt-dq.cluster.enabled", "true")
                        .property(
                                "mqtt-dq.cluster.peers",
                                builders.stream()
                                        .map(peer -> "127.0.0.1:" + peer.port())
                                        .collect(Collectors.joining(",")))
                        .config(clusterConfig(local, remote, listeners.get(nodes.size())) + JOBS)
                        .start());
            }
            awaitHealthy(nodes);
            Future<?> publishing =
                    traffic.scheduleWithFixedDelay(() -> publisher.publish("a/b", 1), 0, 20, TimeUnit.MILLISECONDS);

            for (int i = 0; i < nodes.size(); i++) {
                nodes.get(i).terminate();
                nodes.set(i, builders.get(i).packaged().start());
                awaitHealthy(nodes);
            }

            assertThat(publishing).isNotDone();
            traffic.shutdown();
            await().until(traffic::isTerminated);
            assertThat(publisher.awaitAcknowledged()).isZero();
            int sent = publisher.acknowledgedCount();
            assertThat(cloud.awaitDistinct(sent).missing(publisher.acknowledged(), topic -> topic))
                    .isEmpty();

            List<Integer> holders = IntStream.range(0, nodes.size())
                    .filter(i -> nodes.get(i).queues().counts("jobs").localConnected())
                    .boxed()
                    .toList();
            assertThat(holders).hasSize(1);
            ServiceProcess holder = nodes.get(holders.get(0));
            holder.queues().await("jobs", counts -> counts.messages() >= sent);
            for (ServiceProcess node : nodes) {
                assertThat(node.get("/status").body())
                        .contains("degraded", "a disk cluster does not support message queues");
            }
            assertThat(holder.queues()
                            .send("POST", "/queues", "{\"name\": \"new\", \"topic_filter\": \"b\"}")
                            .body())
                    .contains("separate instance", "Kafka");

            try (WireClient worker = WireClient.mqtt5(listeners.get(holders.get(0)), "worker")) {
                worker.subscribe("$queue/jobs");
                assertThat(WireClient.text(worker.nextPublish())).isNotEmpty();
            }
            holder.queues().await("jobs", counts -> counts.subscribers() == 0 && counts.inflight() == 0);

            // The changelog's step.
            int port = Ports.free();
            try (ServiceProcess separate = ServiceProcess.builder("separate", directory.resolve("separate"))
                    .packaged()
                    .config("local.server = \"" + local.address() + "\"\n" + LISTENER.formatted(port) + JOBS)
                    .start()
                    .awaitReady()) {
                separate.queues().awaitConnected("jobs");
                String file = directory.resolve("jobs.ndjson").toString();
                assertThat(Commands.run(holder, "messages", "export", "jobs", "--output=" + file, "--remove"))
                        .containsPattern("Removed (\\d+) of \\1 ");
                assertThat(Commands.run(separate, "messages", "import", "jobs", file))
                        .containsPattern("Imported (\\d+) of \\1 ");
                try (QueueConsumer consumer = QueueConsumer.start(port, "mqttv5", "$queue/jobs")) {
                    await().untilAsserted(() ->
                            assertThat(Set.copyOf(consumer.numbers())).hasSize(sent));
                }
            }
            for (int i = 0; i < nodes.size(); i++) {
                ServiceProcess node = nodes.get(i);
                builders.get(i).config(clusterConfig(local, remote, listeners.get(i)));
                await().untilAsserted(() -> node.queues().delete("jobs"));
            }
            await().untilAsserted(() ->
                    assertThat(holder.json("/status").path("status").asString()).isEqualTo("ok"));

            builders.get(holders.get(0)).config(clusterConfig(local, remote, listeners.get(holders.get(0))) + JOBS);
            await().untilAsserted(() -> assertThat(holder.get("/status").body())
                    .contains("rejected", "queues.declare.jobs", "separate instance"));
        } finally {
            traffic.shutdownNow();
            nodes.forEach(ServiceProcess::close);
        }
    }

    private static String clusterConfig(Mosquitto local, Mosquitto remote, int listenerPort) {
        return """
                local.server = "%s"
                remotes.cloud.server = "%s"
                bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
                """.formatted(local.address(), remote.address()) + LISTENER.formatted(listenerPort);
    }

    /** Old and new instances must understand each other's status, and one of them must run the queue. */
    private static void awaitHealthy(List<ServiceProcess> nodes) {
        nodes.forEach(ServiceProcess::awaitReady);
        for (ServiceProcess node : nodes) {
            await().untilAsserted(() -> {
                assertThat(node.json("/stats").at("/cluster/responded_nodes")).hasSize(nodes.size());
                assertThat(nodes).anyMatch(one -> one.queues().counts("jobs").localConnected());
            });
            node.status().awaitOk("up");
        }
    }
}
