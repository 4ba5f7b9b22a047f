package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One service forwards from the site to the cloud, and commands from the cloud to the site. */
@RequiresPrograms("mosquitto")
@Tag("slow")
@Tag("ci")
class BothWaysIT {

    @TempDir
    Path directory;

    private Mosquitto site;
    private Mosquitto cloud;

    @BeforeEach
    void startBrokers() {
        site = Mosquitto.started();
        cloud = Mosquitto.builder().persistence().build();
        cloud.start();
    }

    @AfterEach
    void stopBrokers() {
        site.close();
        cloud.close();
    }

    private String config(String... bridges) {
        return "remotes.cloud { server = \"%s\", clientid_prefix = \"site7-\" }%nbridges { %s }"
                .formatted(cloud.address(), String.join("\n", bridges));
    }

    private static final String UP = """
            up { remote = cloud, filter_topic = ["devices/#", "alarms/#"], exclude_topic = "devices/+/debug"
                 remote_topic = "site7/${topic}" }
            """;
    private static final String DOWN = """
            down { source = cloud, remote = local, proto_ver = v5, filter_topic = "site7/cmd/#", strip_prefix = "site7/"
                   remote_topic = "${topic}" }
            """;

    @Test
    void aCommandSurvivesAKilledServiceAndARestartedBroker() {
        ServiceProcess.Builder builder = ServiceProcess.builder("both-ways", directory.resolve("data"))
                .config(config(UP, DOWN))
                .property("mqtt-dq.local.server", site.address());
        try (Publisher inTheCloud = Publisher.to(cloud)) {
            try (ServiceProcess service = builder.start().awaitReady()) {
                service.status().awaitOk("down");
                site.stop();
                inTheCloud.publishEach(50, 1, "site7/cmd/1", "site7/cmd/2");
                service.status().await("down", stats -> stats.enqueue() == 100);
                service.kill();
            }
            inTheCloud.publishEach(50, 2, "site7/cmd/1", "site7/cmd/2");
            assertThat(inTheCloud.awaitAcknowledged()).isZero();
            site.start();
            try (Subscriber device = Subscriber.to(site, "cmd/#");
                    ServiceProcess service = builder.inside().start().awaitReady()) {
                device.awaitDistinct(200);

                assertThat(device.log().outOfOrder()).isEmpty();
                service.status().awaitClosed("down");
            }
        }
    }

    @Test
    void removingABridgeWithItsRemoteEndsItsSessionThere() {
        try (InProcessService service = InProcessService.start(
                        directory, config(UP, DOWN), "--mqtt-dq.local.server=" + site.address());
                Publisher atTheSite = Publisher.to(site);
                Publisher inTheCloud = Publisher.to(cloud);
                Subscriber everything = Subscriber.to(cloud, "#");
                Subscriber device = Subscriber.to(site, "cmd/#")) {
            service.status().awaitOk("up");
            service.status().awaitOk("down");
            atTheSite.publishEach(5, 1, "devices/1/temp", "devices/1/debug", "alarms/fire", "other");
            inTheCloud.publishEach(5, 1, "site7/cmd/1", "site7/other");
            device.awaitSize(5);
            everything.awaitSize(20);

            assertThat(device.log().arrivals()).extracting(Arrival::topic).containsOnly("cmd/1");
            assertThat(everything.log().arrivals())
                    .extracting(Arrival::topic)
                    .containsOnly("site7/devices/1/temp", "site7/alarms/fire", "site7/cmd/1", "site7/other");

            assertThat(service.reconfigure("bridges {}").problems()).isEmpty();

            await("the session is ended")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> cloud.log()
                            .lines()
                            .anyMatch(line -> line.contains("as site7-cloud.down (") && line.contains(", c1,")));
        }
    }
}
