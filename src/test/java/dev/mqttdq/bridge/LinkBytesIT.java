package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TcpProxy;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@RequiresPrograms("mosquitto")
class LinkBytesIT {

    @Test
    void theCountMatchesThatOfAProxyOverTlsWithCutsAndARestart(@TempDir Path directory) {
        CertificateAuthority authority = CertificateAuthority.create(directory, "private");
        try (Mosquitto local = Mosquitto.started();
                Mosquitto cloud =
                        Mosquitto.builder().tls(authority.issue("localhost")).build();
                Publisher sensor = Publisher.to(local)) {
            cloud.start();
            try (TcpProxy link = TcpProxy.to(cloud.tlsPort());
                    Publisher operator = Publisher.to(cloud)) {
                ServiceProcess.Builder builder = ServiceProcess.builder("link-bytes", directory.resolve("data"))
                        .config("""
                        local.server = "%s"
                        remotes.cloud { server = "localhost:%d", ssl { enable = true, cacertfile = "%s" } }
                        bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", max_publish_rate = 0 }
                        bridges.down { source = cloud, remote = local, filter_topic = "b/#", remote_topic = "${topic}" }
                        """.formatted(local.address(), link.port(), authority.certificate()));
                for (int run = 0; run < 2; run++) {
                    try (ServiceProcess service = builder.start().awaitReady()) {
                        for (int round = 1; round <= 3; round++) {
                            link.cut();
                            service.status().awaitOk("up");
                            service.status().awaitOk("down");
                            sensor.payloadBytes(1_000).publishEach(200, 1, "a/1", "a/2");
                            operator.payloadBytes(1_000).publishEach(100, 1, "b/1");
                            int rounds = round;
                            service.status().await("up", stats -> stats.publish() >= 400L * rounds);
                            service.status().await("down", stats -> stats.publish() >= 100L * rounds);
                        }
                        await().untilAsserted(() -> assertThat(service.bridge("up")
                                        .at("/link_bytes/cloud")
                                        .asLong())
                                .isCloseTo(link.carried(), withinPercentage(2)));
                        await().until(() -> service.management("/actuator/prometheus")
                                .body()
                                .contains("mqtt_dq_link_month_bytes{remote=\"cloud\"}"));
                        service.terminate();
                    }
                }
            }
        }
    }
}
