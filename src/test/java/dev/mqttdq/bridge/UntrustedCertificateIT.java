package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@RequiresPrograms("mosquitto")
class UntrustedCertificateIT {

    @Test
    void theAdviceNamesTheCaFileInBothDirections(@TempDir Path directory) {
        try (Mosquitto broker = Mosquitto.builder()
                .tls(CertificateAuthority.create(directory, "private").issue("localhost"))
                .build()) {
            broker.start();
            try (ServiceProcess service = ServiceProcess.builder("untrusted", directory.resolve("data"))
                    .config("""
                    local.server = "%s"
                    remotes.cloud { server = "localhost:%d", ssl.enable = true }
                    bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
                    bridges.down { source = cloud, remote = local, filter_topic = "b/#", remote_topic = "${topic}" }
                    """.formatted(broker.address(), broker.tlsPort()))
                    .start()
                    .awaitReady()) {
                for (String bridge : List.of("up", "down")) {
                    await().untilAsserted(() -> assertThat(
                                    service.bridge(bridge).path("advice").toString())
                            .contains("remotes.cloud.ssl.cacertfile"));
                }
            }
        }
    }
}
