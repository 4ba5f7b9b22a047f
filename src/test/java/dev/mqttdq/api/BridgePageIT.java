package dev.mqttdq.api;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the web UI says about real bridges, in a real browser. Each test is a scenario of {@code bridge.mjs}. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class BridgePageIT {

    @AutoClose
    private static Mosquitto broker;

    @AutoClose
    private static ServiceProcess service;

    @BeforeAll
    static void start(@TempDir Path directory) {
        Browser.assumeThere();
        broker = Mosquitto.builder().user("site", "saved-secret").build();
        broker.start();
        service = ServiceProcess.builder("bridge-page", directory.resolve("data"))
                .config("""
                local { server = "%s", username = site, password = saved-secret }
                remotes.cloud { server = "%1$s", username = site, password = saved-secret, clientid_prefix = "site-" }
                remotes.away.server = "127.0.0.1:%d"
                bridges.up {
                  remote = cloud, filter_topic = "devices/#", exclude_topic = "devices/debug/#"
                  remote_topic = "cloud/${topic}"
                }
                bridges.picky { remote = cloud, filter_topic = "picky/#", remote_topic = "cloud/${topic.3}" }
                bridges.small { remote = away, filter_topic = "small/#", remote_topic = "${topic}", queue { max_total_bytes = 1MB, compress = false } }
                queues.declare { orders.topic_filter = "orders/#", empty.topic_filter = "empty/#" }
                """.formatted(broker.address(), Ports.free()))
                .start()
                .awaitReady();
        service.status().awaitOk("up");
        service.status().awaitOk("picky");
    }

    @Test
    void resentDeadLettersAreNotShownAsLost() throws Exception {
        publish(60, 100, "picky/a");

        run("deadLetters");
    }

    @Test
    void anOverflowIsShownAsLost() throws Exception {
        publish(300, 10_000, "small/a");

        run("loss");
    }

    @Test
    void theRetryButtonDoesNotLookDisabled() throws Exception {
        run("retry");
    }

    @Test
    void connectorsThatShareAConnectionSaySo() throws Exception {
        run("connectors");
    }

    @Test
    void theReviewShowsOldAndNewValuesWithoutSecrets() throws Exception {
        run("review");
    }

    @Test
    void thePreviewRefusesATopicThatTheBridgeDoesNotReceive() throws Exception {
        run("preview");
    }

    @Test
    void theOverviewListsABacklogThatNoClientMayConsume() throws Exception {
        publish(3, 100, "orders/1");

        run("queue");
    }

    private static void publish(int count, int bytes, String topic) {
        try (Publisher device = Publisher.withLogin("site", "saved-secret", broker)) {
            device.payloadBytes(bytes).publishEach(count, 1, topic);
            device.awaitAcknowledged();
        }
    }

    private static void run(String scenario) throws Exception {
        Browser.run("bridge.mjs", service.port(), StatusApi.USERNAME, StatusApi.PASSWORD, stage -> switch (stage) {
            case "selection" -> scenario;
            case "connections" -> Long.toString(connectsOfBridgeUp());
            default -> "";
        });
    }

    private static long connectsOfBridgeUp() {
        return broker.log()
                .lines()
                .filter(line -> line.contains(" as site-up-"))
                .count();
    }
}
