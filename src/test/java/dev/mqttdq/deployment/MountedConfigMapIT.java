package dev.mqttdq.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.source.ConfigFile;
import dev.mqttdq.config.source.ConfigMapVersions;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A pod that has its ConfigMap both as a mount and as a Spring property source, as with the chart, at a faulty API. */
@Tag("slow")
@Tag("kubernetes")
class MountedConfigMapIT {

    private static final String FIRST = "remotes.cloud.server = \"first:1883\"";

    private final KubernetesApi api = new KubernetesApi().start();

    @TempDir
    private Path directory;

    @AfterEach
    void stopApi() {
        api.close();
    }

    @Test
    void aFailedReadDuringARefreshIsRetriedAndRejectsNothing() {
        try (ServiceProcess service = start("failed-read", FIRST)) {
            api.failEverySecondRead(true);
            put(FIRST.replace("first", "second"));
            until(() -> service.log().contains("Spring Cloud Kubernetes cannot read it"));
            assertThat(service.managementPost("/actuator/refresh", "").statusCode())
                    .isEqualTo(200);
            api.failEverySecondRead(false);

            until(() -> service.json("/config").toString().contains("second:1883"));
            assertThat(service.log()).doesNotContain("Configuration rejected");
        }
    }

    @Test
    void aShutdownDuringAChangeLogsNoFailure() {
        try (TestBroker broker = TestBroker.started();
                TcpProxy link = TcpProxy.to(broker);
                ServiceProcess service = start("stopped-read", """
                        local.server = "%s"
                        remotes.cloud.server = "%1$s"
                        bridges.up { remote = cloud, filter_topic = "a", remote_topic = "b" }
                        """.formatted(link.address()))) {
            service.status().awaitOk("up");
            // Removing the bridge then waits for its disconnects, so that the shutdown begins during the reload.
            link.blackHole();
            put(FIRST);
            until(() -> service.log().contains("configuration generation 2"));

            service.terminate();

            assertThat(service.log()).doesNotContain("Client is closed", " ERROR ");
        }
    }

    @Test
    void aLastGoodVersionWithAMistakeStillProvidesItsApplicationYaml() throws IOException {
        String config = """
                local.server = "127.0.0.1:%d"
                remotes.cloud.server = "127.0.0.1:%1$d"
                bridges.up { remote = cloud, filter_topic = a, remote_topic = b, queue.max_age = 30 }
                """.formatted(Ports.free());
        String application = "logging.pattern.console: 'early %m%n'";
        ServiceProcess.Builder pod = pod("mistaken", config);
        Path mount = directory.resolve("mistaken-config");
        Files.writeString(mount.resolve("application.yaml"), application);
        api.replace(Map.of("bridges.conf", config, "application.yaml", application));
        ConfigMapVersions earlierRelease = new ConfigMapVersions(
                new ConfigFile(mount.resolve("bridges.conf")), Files.createDirectory(directory.resolve("mistaken")));
        earlierRelease.accepted(earlierRelease.newest());

        try (ServiceProcess service = pod.start().awaitReady()) {
            assertThat(service.log()).containsPattern("(?m)^early ").contains("max_age: must have a unit");
        }
    }

    private ServiceProcess.Builder pod(String name, String config) {
        return api.pod(ServiceProcess.builder(name, directory.resolve(name)))
                .config(config)
                .property("mqtt-dq.kubernetes.config-map", "mqtt-dq");
    }

    private ServiceProcess start(String name, String config) {
        put(config);
        ServiceProcess service = pod(name, config).start().awaitReady();
        until(() -> service.log().contains("Watching ConfigMap"));
        return service;
    }

    private void put(String config) {
        api.replace(Map.of("bridges.conf", config, "application.yaml", ""));
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(1)).until(condition);
    }
}
