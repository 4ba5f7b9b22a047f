package dev.mqttdq.brokers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.BrokerProcess;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A site whose primary and standby are nodes of a NATS cluster, which share its session. */
@Tag("system")
@Tag("brokers")
@RequiresPrograms({"mosquitto", "mosquitto_pub", "nats-server"})
class NatsClusterIT {

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path directory;

    private final List<Integer> routePorts = Ports.free(3);
    private int commands;

    @Test
    void aFailoverAndTheReturnLoseNoCommand() throws Exception {
        try (TestBroker first = node(0);
                TestBroker second = node(1);
                TestBroker third = node(2);
                Mosquitto local = Mosquitto.started();
                TcpProxy toPrimary = TcpProxy.to(first);
                Subscriber device = Subscriber.to(local, "commands/#")) {
            List.of(first, second, third).forEach(TestBroker::start);
            // A node refuses MQTT clients until the cluster has elected its leaders.
            for (TestBroker node : List.of(first, second, third)) {
                await().atMost(PATIENCE).until(() -> publish(node, "ready"));
            }
            String settings = """
                    local.server = "%s"
                    remotes.cloud { server = "%s", fallback_servers = ["%s"], primary_retry_s = 2, proto_ver = v4 }
                    bridges.down { source = cloud, remote = local, filter_topic = "commands/+" }
                    """.formatted(local.address(), toPrimary.address(), second.address());
            try (ServiceProcess service = ServiceProcess.builder("nats-cluster", directory.resolve("data"))
                    .config(settings)
                    .start()
                    .awaitReady()) {
                service.status().awaitOk("down");

                toPrimary.refuse();
                commandUntil(third, service, "switching to");
                toPrimary.accept();
                commandUntil(third, service, "shares the session");
                assertThat(publish(third, "commands/" + ++commands)).isTrue();

                for (int number = 1; number <= commands; number++) {
                    String topic = "commands/" + number;
                    await(topic)
                            .atMost(PATIENCE)
                            .until(() -> !device.log().arrivals(topic).isEmpty());
                }
                assertThat(service.log()).doesNotContain("ended the session");
                service.status().awaitOk("down");
            }
        }
    }

    private TestBroker node(int index) throws IOException {
        return BrokerProcess.natsNode(Files.createDirectory(directory.resolve("node" + index)), index, routePorts);
    }

    private void commandUntil(TestBroker node, ServiceProcess service, String logged) {
        await(logged).atMost(PATIENCE).pollInterval(Duration.ofMillis(200)).until(() -> {
            assertThat(publish(node, "commands/" + ++commands)).isTrue();
            return service.log().contains(logged);
        });
    }

    private static boolean publish(TestBroker node, String topic) throws Exception {
        String line = "mosquitto_pub -V mqttv311 -h 127.0.0.1 -p %d -q 1 -t %s -m go".formatted(node.port(), topic);
        return Programs.succeeds(line.split(" "));
    }
}
