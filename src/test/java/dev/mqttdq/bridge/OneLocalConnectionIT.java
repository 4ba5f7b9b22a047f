package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A local mosquitto with {@code use_username_as_clientid}, at which each new connection displaces the other. */
@RequiresPrograms("mosquitto")
@Tag("slow")
class OneLocalConnectionIT {

    private static final String ALARMS = """
            bridges.alarms { remote = cloud, filter_topic = "alarms/#", remote_topic = "${topic}" }
            """;

    private static final String COMMANDS = """
            bridges.down { source = cloud, remote = local, filter_topic = "cmd/#", remote_topic = "${topic}" }
            """;

    private final int port = Ports.free();
    private final Mosquitto cloud = Mosquitto.started();
    private final Mosquitto local = Mosquitto.builder()
            .lines("listener " + port + " 127.0.0.1", "use_username_as_clientid true")
            .build();

    @TempDir
    Path directory;

    @BeforeEach
    void start() {
        local.start();
    }

    @AfterEach
    void close() {
        local.close();
        cloud.close();
    }

    @Test
    void aBridgeInEachDirectionSharesOneConnectionAlsoAfterARestart() {
        ServiceProcess.Builder site = site(COMMANDS);
        try (Subscriber commands = Subscriber.to(local, "cmd/#");
                Subscriber readings = Subscriber.to(cloud, "data/#")) {
            try (ServiceProcess service = site.start().awaitReady()) {
                await("the limit is stored")
                        .until(() -> Files.exists(directory.resolve("data/local-sessions.properties.exclusive")));
                assertThat(service.json("/bridges").toString()).contains("single_connection");
                await("the session is subscribed again").until(() -> {
                    Publisher.publishAll(local, 1, 1, "data/first");
                    return readings.log().size() > 0;
                });
            }
            Publisher.publishAll(local, 300, 1, "data/queued");
            Publisher.publishAll(cloud, 40, 1, "cmd/queued");

            try (ServiceProcess service = site.start().awaitReady()) {
                await().until(() -> readings.log().firstArrivals("data/queued").size() == 300);
                commands.awaitDistinct(40);
                assertThat(service.json("/bridges").toString()).doesNotContain("session_lost");
            }
        }
    }

    @Test
    void twoSubscribingBridgesAreToldToSetTheClientId() {
        ServiceProcess.Builder site = site(ALARMS);
        try (ServiceProcess service = site.start();
                Subscriber received = Subscriber.to(cloud, "data/#", "alarms/#")) {
            await().atMost(Duration.ofMinutes(2))
                    .ignoreExceptions()
                    .untilAsserted(() -> assertThat(service.json("/bridges").toString())
                            .contains("connections_displaced", "Set local.clientid"));

            site.config(configuration(ALARMS + "local.clientid = site"));

            // This broker gives each former client ID the one session, so their handovers fail.
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(service.log())
                            .containsPattern("up: the previous session .* could not be drained")
                            .containsPattern("alarms: the previous session .* could not be drained"));
            await("both bridges are subscribed").until(() -> {
                Publisher.publishAll(local, 1, 1, "data/first", "alarms/first");
                return !received.log().arrivals("data/first").isEmpty()
                        && !received.log().arrivals("alarms/first").isEmpty();
            });
            Publisher.publishAll(local, 150, 1, "data/next", "alarms/next");
            await().until(() -> received.log().firstArrivals("data/next").size() == 150
                    && received.log().firstArrivals("alarms/next").size() == 150);
        }
    }

    @Test
    void withTheClientIdAllBridgesShareOneSession() {
        ServiceProcess.Builder site = site(ALARMS + COMMANDS + "local.clientid = site");
        try (Subscriber commands = Subscriber.to(local, "cmd/#");
                Subscriber received = Subscriber.to(cloud, "data/#", "alarms/#")) {
            try (ServiceProcess service = site.start().awaitReady()) {
                service.status().awaitOk("up");
                service.status().awaitOk("alarms");
                service.status().awaitOk("down");
            }
            Publisher.publishAll(local, 150, 1, "data/1", "alarms/1");
            Publisher.publishAll(cloud, 40, 1, "cmd/1");

            try (ServiceProcess service = site.start().awaitReady()) {
                received.awaitDistinct(300);
                commands.awaitDistinct(40);
                assertThat(service.json("/bridges").toString()).doesNotContain("session_lost");
            }
        }
    }

    private ServiceProcess.Builder site(String more) {
        return ServiceProcess.builder("one-local-login", directory.resolve("data"))
                .config(configuration(more));
    }

    private String configuration(String more) {
        return """
                local { server = "127.0.0.1:%d", username = site }
                remotes.cloud.server = "%s"
                bridges.up { remote = cloud, filter_topic = "data/#", remote_topic = "${topic}" }
                """.formatted(port, cloud.address()) + more;
    }
}
