package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RequiresPrograms("mosquitto")
class DefaultsIT {

    @TempDir
    private Path directory;

    /**
     * 0.14.0 had other defaults for client IDs and queue types. The remote is unreachable during the upgrade, so the
     * disk and the former sessions all hold messages.
     */
    @Test
    @Tag("system")
    @Tag("ci")
    void aFileWithEarlierDefaultsKeepsBacklogsSessionsAndQueueTypes() throws IOException {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                TcpProxy link = TcpProxy.to(remote);
                Subscriber readings = Subscriber.to(remote, "devices/#");
                Subscriber commands = Subscriber.to(local, "commands/#")) {
            String file = """
                    local.server = "%s"
                    remotes.cloud { server = "%s", max_reconnect_delay_s = 1 }
                    bridges.up { remote = cloud, filter_topic = "devices/#", remote_topic = "${topic}" }
                    bridges.down { source = cloud, remote = local, filter_topic = "commands/#", remote_topic = "${topic}" }
                    queues.listener.enabled = false
                    queues.declare.state.topic_filter = "state/#"
                    """.formatted(local.address(), link.address());
            write(file);
            try (ServiceProcess service = builder().release("6bb7d018").start().awaitReady()) {
                service.status().awaitOk("up");
                service.status().awaitOk("down");
                service.queues().awaitConnected("state");

                link.refuse();
                Publisher.publishAll(local, 50, 1, "devices/before", "state/a");
                Publisher.publishAll(remote, 50, 1, "commands/before");
                service.status().await("up", stats -> stats.enqueue() == 50);

                service.terminate();
            }
            write(file + "queues.declare.jobs.topic_filter = \"jobs/#\"\n");
            Publisher.publishAll(local, 50, 1, "devices/during");

            try (ServiceProcess service = start()) {
                await().until(() -> service.queues().exists("jobs"));
                link.accept();

                readings.awaitDistinct(100);
                commands.awaitDistinct(50);
                await().until(() -> remote.log().matches("(?s).* as dq-[0-9a-f]{8}-cloud\\.down .*"));
                service.status().awaitOk("down");
                Publisher.publishAll(remote, 50, 1, "commands/after");
                commands.awaitDistinct(100);
                assertQueueTypes(service);
            }
            try (ServiceProcess restarted = start()) {
                assertQueueTypes(restarted);
            }
        }
    }

    /** Earlier releases used the placeholder literally. */
    @Test
    @Tag("system")
    void sessionsWithALiteralPlaceholderKeepTheirMessages() throws IOException {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Subscriber readings = Subscriber.to(remote, "devices/#");
                Subscriber commands = Subscriber.to(local, "commands/#")) {
            write("""
                    local { server = "%s", clientid_prefix = "${node}-" }
                    remotes.cloud { server = "%s", clientid_prefix = "${node}-" }
                    bridges.up { remote = cloud, filter_topic = "devices/#", remote_topic = "${topic}" }
                    bridges.down { source = cloud, remote = local, filter_topic = "commands/#", remote_topic = "${topic}" }
                    """.formatted(local.address(), remote.address()));
            try (ServiceProcess released = builder().release("691928e9").start().awaitReady()) {
                released.status().awaitOk("up");
                released.status().awaitOk("down");
            }
            assertThat(remote.log()).contains(" as ${node}-cloud.down ");
            Publisher.publishAll(local, 50, 1, "devices/before");
            Publisher.publishAll(remote, 50, 1, "commands/before");

            try (ServiceProcess service = builder()
                    .property("mqtt-dq.node-name", "plant-7")
                    .inside()
                    .start()
                    .awaitReady()) {
                readings.awaitDistinct(50);
                commands.awaitDistinct(50);
                await().until(() -> remote.log().contains(" as plant-7-cloud.down "));
                service.status().awaitOk("down");
                Publisher.publishAll(remote, 50, 1, "commands/after");
                commands.awaitDistinct(100);
            }
        }
    }

    private static void assertQueueTypes(ServiceProcess service) {
        assertThat(isLastValue(service, "state")).isTrue();
        assertThat(isLastValue(service, "jobs")).isFalse();
        service.queues().await("state", counts -> counts.messages() == 1);
    }

    private static boolean isLastValue(ServiceProcess service, String queue) {
        return ServiceProcess.parse(service.queues().send("GET", "/queue/" + queue, ""))
                .required("is_lastvalue")
                .booleanValue();
    }

    private void write(String config) throws IOException {
        Path written = Files.writeString(directory.resolve("next.conf"), config);
        Files.move(written, directory.resolve("bridges.conf"), StandardCopyOption.ATOMIC_MOVE);
    }

    private ServiceProcess start() {
        return builder().inside().start().awaitReady();
    }

    private ServiceProcess.Builder builder() {
        return ServiceProcess.builder("defaults", directory.resolve("data"))
                .property(
                        "mqtt-dq.config-file", directory.resolve("bridges.conf").toString());
    }
}
