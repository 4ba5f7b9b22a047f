package dev.mqttdq.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import tools.jackson.databind.JsonNode;

/**
 * A service follows its ConfigMap through the Kubernetes API. That which most tests share has a process of its own, and
 * starts without the ConfigMap.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
@Tag("kubernetes")
class ConfigMapIT {

    private static final Duration SOON = Duration.ofMinutes(1);

    @TempDir
    private static Path directory;

    private static Pod running;
    private static int bridgesAtFirst;

    @BeforeAll
    static void start() {
        running = new Pod("config-map", null);
        running.api.start();
        running.start();
        bridgesAtFirst = running.service().json("/status").get("bridge_count").asInt();
    }

    @AfterAll
    static void stop() {
        running.close();
    }

    /** The service that runs, with both bridges connected. */
    private static Pod running() {
        running.put("north");
        until(() -> running.filterTopic().equals("north/#"));
        running.service().status().awaitOk("to-cloud");
        running.service().status().awaitOk("to-plant");
        return running;
    }

    @Test
    void aPatchRebuildsOneBridgeAndLeavesTheOtherConnected() {
        Pod pod = running();
        int cloudConnections = pod.cloud.connections();
        Connections ofPlant = Connections.of(pod.plant);

        pod.put("south");

        // The new filter shows before the bridge is rebuilt.
        until(() -> pod.filterTopic().equals("south/#"));
        until(() -> pod.cloud.connections() > cloudConnections);
        pod.service().status().awaitOk("to-cloud");
        assertThat(Connections.of(pod.plant)).isEqualTo(ofPlant);
    }

    @Test
    void rejectsAnInvalidVersionAndAppliesTheNextValidOne() {
        Pod pod = running();
        Connections connections = Connections.of(pod.cloud);

        pod.put("south/#/north");
        until(pod::isRejected);
        assertThat(pod.filterTopic()).isEqualTo("north/#");
        assertThat(Connections.of(pod.cloud)).isEqualTo(connections);

        pod.put("west");
        until(() -> pod.filterTopic().equals("west/#"));
        assertThat(pod.isRejected()).isFalse();
    }

    @Test
    void keepsTheLastGoodConfigurationWhileTheConfigMapIsDeleted() {
        Pod pod = running();
        Connections connections = Connections.of(pod.cloud);

        pod.api.delete();
        until(pod::isRejected);
        assertThat(pod.filterTopic()).isEqualTo("north/#");
        assertThat(Connections.of(pod.cloud)).isEqualTo(connections);

        pod.put("south");
        until(() -> pod.filterTopic().equals("south/#"));
        assertThat(pod.isRejected()).isFalse();
    }

    @Test
    void keepsTheLastGoodConfigurationWhileTheApiIsUnreachable() {
        Pod pod = running();
        int logged = pod.log().length();
        pod.api.stop();
        // Either the watch or a poll notices it first.
        until(() -> pod.log().substring(logged).matches("(?s).*(will reconnect|Cannot watch ConfigMap).*"));
        pod.api.start();
        pod.put("east");
        until(() -> pod.filterTopic().equals("east/#"));

        pod.api.stop();
        int failures = pod.failures();
        assertThat(pod.service().managementPost("/actuator/refresh", "").statusCode())
                .isEqualTo(200);
        assertThat(pod.filterTopic()).isEqualTo("east/#");
        assertThat(pod.failures()).isGreaterThan(failures);

        pod.api.start();
        pod.put("south");
        until(() -> pod.filterTopic().equals("south/#"));
    }

    @Test
    void ignoresInvalidYaml(CapturedOutput output) {
        try (Pod pod = new Pod("broken-config-map", output)) {
            pod.api.start().put("mqtt-dq: [");
            pod.start();
            until(() -> pod.log().contains("Cannot watch ConfigMap"));
            pod.put("north");
            until(() -> pod.filterTopic().equals("north/#"));
            pod.service().status().awaitOk("to-cloud");
            Connections connections = Connections.of(pod.cloud);
            int failures = pod.failures();

            pod.api.put("mqtt-dq: [");
            until(() -> pod.failures() > failures);
            assertThat(pod.filterTopic()).isEqualTo("north/#");
            assertThat(Connections.of(pod.cloud)).isEqualTo(connections);

            pod.put("south");
            until(() -> pod.filterTopic().equals("south/#"));
        }
    }

    @Test
    void startsWhileTheApiDeniesAccessAndReadsTheConfigMapLater(CapturedOutput output) {
        try (Pod pod = new Pod("refused-config-map", output)) {
            pod.api.refuse();
            pod.start();
            assertThat(pod.service().json("/status").get("bridge_count").asInt())
                    .isZero();
            until(() -> pod.log().contains("Cannot watch ConfigMap"));

            pod.api.start();
            pod.put("north");
            until(() -> pod.filterTopic().equals("north/#"));
            pod.put("south");
            until(() -> pod.filterTopic().equals("south/#"));
        }
    }

    @Test
    void startsWithoutTheConfigMapAndAppliesItOnceCreated() {
        assertThat(bridgesAtFirst).isZero();
        assertThat(running().filterTopic()).isEqualTo("north/#");
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(SOON).until(condition);
    }

    /** Equal as long as none is lost and none is made. */
    private record Connections(int made, int open) {

        static Connections of(TcpProxy link) {
            return new Connections(link.connections(), link.open());
        }
    }

    /** A service, the API of its cluster, and the links to its remote broker. */
    private static final class Pod implements AutoCloseable {

        final KubernetesApi api = new KubernetesApi();
        /** Its own, because all pods have the same client IDs. */
        private final TestBroker broker = TestBroker.started();

        final TcpProxy cloud = TcpProxy.to(broker);
        final TcpProxy plant = TcpProxy.to(broker);
        private final ServiceProcess.Builder builder;
        private final @Nullable CapturedOutput output;
        private @Nullable ServiceProcess service;

        /** @param output of this JVM, to run the service in it; null for a process */
        Pod(String name, @Nullable CapturedOutput output) {
            this.output = output;
            builder = api.pod(ServiceProcess.builder(name, directory.resolve(name)))
                    .property("mqtt-dq.local.server", broker.address());
            if (output != null) {
                builder.property("spring.main.cloud-platform", "kubernetes")
                        .property("spring.profiles.active", "kubernetes")
                        .inside();
            }
        }

        void start() {
            service = builder.start().awaitReady();
        }

        ServiceProcess service() {
            return Objects.requireNonNull(service, "not started");
        }

        String log() {
            return output == null ? service().log() : output.getAll();
        }

        /** Puts both bridges into the ConfigMap, of which the first has this filter. */
        void put(String filter) {
            api.put("""
                    mqtt-dq:
                      remotes:
                        cloud: {server: "%s"}
                        plant: {server: "%s"}
                      bridges:
                        to-cloud: {remote: cloud, filter_topic: "%s/#", remote_topic: "cloud/${topic}"}
                        to-plant: {remote: plant, filter_topic: "plant/#", remote_topic: "far/${topic}"}
                    """.formatted(cloud.address(), plant.address(), filter));
        }

        /** Spring Cloud Kubernetes logs the failures of a manual refresh, and the watch those of its own. */
        int failures() {
            return log().split("Failed to load source|Cannot read every ConfigMap and Secret", -1).length - 1;
        }

        boolean isRejected() {
            return service().json("/status").path("config").asString("").equals("rejected");
        }

        String filterTopic() {
            JsonNode config = service().json("/config");
            return config.at("/bridges/to-cloud/filter_topic").asString("");
        }

        @Override
        public void close() {
            if (service != null) {
                service.close();
            }
            cloud.close();
            plant.close();
            broker.close();
            api.close();
        }
    }
}
