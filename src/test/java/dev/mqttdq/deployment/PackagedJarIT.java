package dev.mqttdq.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.jar.JarFile;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** What is delivered, without the classes that only tests have: nothing is missing in it, and nothing too much. */
class PackagedJarIT {

    private static final Path JAR = Path.of("target", "mqtt-dq.jar");
    private static final Duration SOON = Duration.ofMinutes(1);

    @TempDir
    Path directory;

    private final KubernetesApi api = new KubernetesApi();

    @AfterEach
    void stop() {
        api.close();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void isSmallAndListsItsContentsAndLicences() throws IOException {
        assertThat(Files.size(JAR)).isLessThan(72_000_000);
        try (JarFile jar = new JarFile(JAR.toFile())) {
            List<String> names = jar.stream().map(ZipEntry::getName).toList();
            assertThat(names)
                    .contains("META-INF/LICENSE", "META-INF/NOTICE", "META-INF/sbom/application.cdx.json")
                    .noneMatch(name -> name.contains("/vertx-"));
        }
    }

    @Test
    @Tag("slow")
    void watchesItsConfigMapAndChecksItsStatefulSetBeforeDraining() throws IOException {
        int absent = Ports.free();
        api.start().scale(1);
        api.put("mqtt-dq.remotes.far.server: \"127.0.0.1:2\"");
        try (ServiceProcess service = api.pod(ServiceProcess.builder("packaged", directory.resolve("data")))
                .plainJar()
                .property("mqtt-dq.cluster.enabled", "true")
                .property("mqtt-dq.cluster.peers", "127.0.0.1:" + absent)
                .env("HOSTNAME", "mqtt-dq-1")
                .start()
                .awaitReady()) {
            assertThat(service.log()).contains("mqtt-dq " + VersionTest.projectVersion() + " (commit ");
            await().atMost(SOON)
                    .until(() -> service.json("/status")
                            .at("/cluster/failed_nodes/0/node")
                            .asString("")
                            .equals("127.0.0.1:" + absent));
            assertThat(service.json("/config").at("/remotes/far/server").asString(""))
                    .isEqualTo("127.0.0.1:2");
            api.put("mqtt-dq.remotes.far.server: \"127.0.0.1:3\"");
            await().atMost(SOON)
                    .until(() -> service.json("/config")
                            .at("/remotes/far/server")
                            .asString("")
                            .equals("127.0.0.1:3"));

            JsonNode drain = ServiceProcess.parse(
                    service.managementPost("/actuator/drain", "{\"deadline_s\": 5, \"if_leaving\": true}"));

            assertThat(drain.toString())
                    .contains("StatefulSet mqtt-dq is scaled to 1 replicas, which removes this pod");
        }
    }

    @Test
    void explainsInvalidSpringYamlWithoutQuotingIt() throws IOException {
        Path yaml = Files.writeString(directory.resolve("application.yaml"), "a: 1\npassword: hunter2: x\n");

        try (ServiceProcess process = ServiceProcess.builder("invalid-yaml", directory.resolve("data"))
                .plainJar()
                .property("spring.config.additional-location", yaml.toString())
                .start()) {
            assertThat(process.awaitExit()).isEqualTo(1);
            assertThat(process.log()).contains("line 2 must be valid YAML").doesNotContain("hunter2", "Exception");
        }
    }

    /** As the image, the chart and the service unit have it: half a service would be worse than none. */
    @Test
    @Tag("slow")
    void exitsOnOutOfMemory() throws IOException {
        List<String> image =
                Dockerfile.read(Path.of("Dockerfile")).last("ENTRYPOINT").array();
        ServiceProcess.Builder service = ServiceProcess.builder("out-of-memory", directory.resolve("data"))
                .plainJar()
                .jvmOption("-Xmx8m");
        image.stream().filter(word -> word.startsWith("-XX:+")).forEach(service::jvmOption);

        try (ServiceProcess process = service.start()) {
            assertThat(process.awaitExit()).isEqualTo(3);
            assertThat(process.log()).contains("Terminating due to java.lang.OutOfMemoryError");
        }
    }
}
