package dev.mqttdq.brokers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.BrokerProcess;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** NATS resends an unacknowledged message only after 30 s, and answers pings meanwhile. */
@Tag("system")
@Tag("brokers")
@RequiresPrograms({"mosquitto", "mosquitto_pub", "nats-server"})
class NatsDeadlineIT {

    @Test
    void aCommandThatIsResentAfterItsDeadlineIsNotDelivered(@TempDir Path directory) throws Exception {
        try (TestBroker nats = BrokerProcess.nats(directory);
                Mosquitto local = Mosquitto.started();
                TcpProxy link = TcpProxy.to(nats);
                Subscriber device = Subscriber.to(local, "commands/#")) {
            nats.start();
            String settings = """
                    local.server = "%s"
                    remotes.cloud { server = "%s", proto_ver = v4 }
                    bridges.commands { source = cloud, remote = local, filter_topic = "commands/+", deadline = 20s }
                    """.formatted(local.address(), link.address());
            try (ServiceProcess service = ServiceProcess.builder("nats-deadline", directory.resolve("data"))
                    .config(settings)
                    .start()
                    .awaitReady()) {
                service.status().awaitOk("commands");
                publishUntilItArrives(nats, device, "before");

                link.pause(TcpProxy.Direction.TO_CLIENT);
                publish(nats, "interrupted");
                link.refuse();
                link.resume();
                publish(nats, "during");
                link.accept();
                publishUntilItArrives(nats, device, "after");

                await().atMost(Duration.ofMinutes(1))
                        .until(() ->
                                !device.log().arrivals("commands/interrupted").isEmpty()
                                        || service.bridge("commands")
                                                        .at("/drop_by_reason/late")
                                                        .asInt()
                                                > 0);
                assertThat(device.log().arrivals()).map(Arrival::text).doesNotContain("interrupted");
            }
        }
    }

    private static void publishUntilItArrives(TestBroker nats, Subscriber device, String command) {
        await().pollInterval(Duration.ofMillis(500)).until(() -> {
            publish(nats, command);
            return !device.log().arrivals("commands/" + command).isEmpty();
        });
    }

    private static void publish(TestBroker nats, String command) throws Exception {
        String line = "mosquitto_pub -V mqttv311 -h 127.0.0.1 -p %d -q 1 -t commands/%s -m %2$s"
                .formatted(nats.port(), command);
        assertThat(Programs.succeeds(line.split(" "))).isTrue();
    }
}
