package dev.mqttdq.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.cluster.view.PeerAccess;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.testkit.ServiceProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import tools.jackson.databind.JsonNode;

@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
@Tag("ci")
class ClusterWithoutSecretIT {

    @TempDir
    private Path directory;

    @Test
    void peersUseTheApiCredentialsAndLogADeprecationWarning(CapturedOutput output) {
        ServiceProcess.Builder first = node("first");
        ServiceProcess.Builder second = node("second");
        String peers = "127.0.0.1:%d,127.0.0.1:%d".formatted(first.port(), second.port());

        try (ServiceProcess one =
                        first.property("mqtt-dq.cluster.peers", peers).start().awaitReady();
                ServiceProcess other =
                        second.property("mqtt-dq.cluster.peers", peers).start().awaitReady()) {
            for (ServiceProcess node : List.of(one, other)) {
                await().untilAsserted(() -> {
                    JsonNode cluster = node.json("/status").get("cluster");
                    assertThat(cluster.get("failed_nodes")).isEmpty();
                    assertThat(cluster.get("responded_nodes"))
                            .extracting(JsonNode::asString)
                            .containsExactly("first", "second");
                });
            }
            assertThat(output).contains("A cluster without mqtt-dq.cluster.secret is deprecated");
        }
    }

    @Test
    void theApiCredentialsDoNotGrantThePeerRole() {
        PeerAccess access = new PeerAccess(() -> new Secret(""), null, "").withFallback("ops", "password");

        assertThat(access.admits(access.authorization())).isFalse();
        assertThat(access.admits("Bearer ")).isFalse();
    }

    private ServiceProcess.Builder node(String name) {
        return ServiceProcess.builder(name, directory.resolve(name))
                .property("mqtt-dq.node-name", name)
                .property("mqtt-dq.cluster.enabled", "true")
                .property("mqtt-dq.cluster.secret", "")
                .inside();
    }
}
