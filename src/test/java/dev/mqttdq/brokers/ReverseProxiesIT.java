package dev.mqttdq.brokers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ReverseProxy;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The service with a remote behind real nginx and HAProxy. */
@Tag("system")
@RequiresPrograms("mosquitto")
@Tag("brokers")
class ReverseProxiesIT {

    /** On a loaded machine, a late ping or a late close restarts the count. */
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    @TempDir
    Path directory;

    /** With MQTT 3.1.1, mosquitto would acknowledge the denied messages. */
    @Test
    @RequiresPrograms("haproxy")
    void keepsMqtt5BehindHaproxyWithOneOfTwoNodesDown() throws IOException {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote =
                        Mosquitto.builder().acl("topic readwrite data/allowed").build();
                ReverseProxy proxy = ReverseProxy.haproxy(directory, List.of(Ports.free(), remote.port()))) {
            remote.start();
            try (ServiceProcess service = ServiceProcess.builder("haproxy", directory.resolve("data"))
                    .config("""
                            local.server = "%s"
                            remotes.cloud.server = "127.0.0.1:%d"
                            bridges.up { remote = cloud, filter_topic = "data/#", remote_topic = "${topic}" }
                            """.formatted(local.address(), proxy.port()))
                    .inside()
                    .start()
                    .awaitReady()) {
                service.status().awaitOk("up");

                Publisher.publishAll(local, 20, 1, "data/denied");
                Publisher.publishAll(local, 5, 1, "data/allowed");

                service.status().await("up", stats -> stats.publish() >= 5);
                assertThat(service.bridge("up").path("proto_ver").asString()).isEqualTo("v5");
                assertThat(service.status()
                                .await(
                                        "up",
                                        stats -> String.valueOf(stats.reason()).contains("not authorized"))
                                .publish())
                        .isEqualTo(5);
            }
        }
    }

    @Test
    @RequiresPrograms("nginx")
    void pingsBeforeTheTimeoutOfNginxOrNamesIt() throws IOException {
        int webSocket = Ports.free();
        try (Mosquitto broker = Mosquitto.builder()
                        .lines("listener " + webSocket + " 127.0.0.1", "protocol websockets")
                        .build();
                ReverseProxy proxy = ReverseProxy.nginx(directory, webSocket, Duration.ofSeconds(5))) {
            broker.start();
            try (ServiceProcess service = ServiceProcess.builder("nginx", directory.resolve("data"))
                    .config("""
                            local.server = "%s"
                            remotes.equal { server = "127.0.0.1:%2$d", transport = ws, keepalive_s = 5, max_reconnect_delay_s = 1 }
                            remotes.longer { server = "127.0.0.1:%2$d", transport = ws, keepalive_s = 60, max_reconnect_delay_s = 1 }
                            bridges.equal { remote = equal, filter_topic = a, remote_topic = out, clientid_prefix = equal- }
                            bridges.longer { remote = longer, filter_topic = b, remote_topic = out }
                            """.formatted(broker.address(), proxy.port()))
                    .start()
                    .awaitReady()) {

                await("one connection has outlived the timeout twice")
                        .atMost(PATIENCE)
                        .until(() -> {
                            String log = broker.log();
                            return log.substring(Math.max(0, log.lastIndexOf(" as equal-0 ")))
                                            .lines()
                                            .filter(line -> line.endsWith("PINGREQ from equal-0"))
                                            .count()
                                    > 2;
                        });

                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(service.bridge("longer").path("warnings"))
                                .anySatisfy(warning -> assertThat(
                                                warning.path("kind").asString())
                                        .isEqualTo("idle_timeout")));
                assertThat(service.log())
                        .containsPattern(
                                "remotes.longer: connections to remote 'longer' are closed after \\d+ s without traffic");
            }
        }
    }
}
