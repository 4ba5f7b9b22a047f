package dev.mqttdq.store.disk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.LoopDevice;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cuts the power of a real file system under load. A bridge with {@code queue.sync = os} must lose messages, or the cut
 * proves nothing.
 */
@Tag("system")
@RequiresPrograms({"mosquitto", "python3"})
@Tag("ci")
class PowerCutIT {

    private static final Map<String, String> BRIDGES =
            Map.of("plain", "", "interval", "queue.commit_interval = 1s", "unsynced", "queue.sync = os");
    private static final Set<String> DURABLE = Set.of("plain", "interval");
    private static final List<String> TOPICS = List.of("a", "b", "c", "d", "e");
    private static final int CUTS = 2;
    private static final int ROUNDS = 60;

    @Test
    void acknowledgedMessagesSurvive(@TempDir Path directory) throws Exception {
        try (LoopDevice card = LoopDevice.create(directory, "card");
                Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                TcpProxy link = TcpProxy.to(remote);
                Publisher publisher = Publisher.to(local).payloadBytes(1_000);
                Subscriber cloud = Subscriber.to(remote, "#")) {
            StringBuilder config = new StringBuilder("local.server = \"%s\"\nremotes.cloud.server = \"%s\"\n"
                    .formatted(local.address(), link.address()));
            BRIDGES.forEach((name, more) -> config.append(
                    "bridges.%s { remote = cloud, filter_topic = \"%s/#\", remote_topic = \"${topic}\", %s }\n"
                            .formatted(name, name, more)));
            ServiceProcess.Builder builder = ServiceProcess.builder("power-cut", directory.resolve("unused"))
                    .config(config.toString())
                    .property("mqtt-dq.data-dir", card.root().resolve("data").toString());

            for (int cut = 0; cut < CUTS; cut++) {
                try (ServiceProcess service = builder.start().awaitReady()) {
                    // After a cut, the third bridge reports its losses.
                    (cut == 0 ? BRIDGES.keySet() : DURABLE).forEach(service.status()::awaitOk);
                    publish(publisher, 2);
                    link.refuse();
                    publish(publisher, ROUNDS);
                    BRIDGES.keySet()
                            .forEach(name -> service.status()
                                    .await(name, stats -> stats.enqueue() >= (long) ROUNDS * TOPICS.size()));
                    publish(publisher, 5);
                    card.cutPower(service);
                }
                link.accept();
            }

            try (ServiceProcess service = builder.start().awaitReady()) {
                MessageLog log = cloud.log();
                Awaitility.await()
                        .untilAsserted(() ->
                                assertThat(missing(log, publisher)).allMatch(topic -> topic.startsWith("unsynced/")));
                for (String name : DURABLE) {
                    service.status().awaitOk(name);
                    assertThat(service.status().awaitClosed(name).drop())
                            .as(name)
                            .isZero();
                }
                assertThat(log.outOfOrder().keySet()).allMatch(topic -> topic.startsWith("unsynced/"));
                service.status().awaitClosed("unsynced");
                assertThat(missing(log, publisher)).isNotEmpty();
            }
        }
    }

    private static Set<String> missing(MessageLog log, Publisher publisher) {
        return log.missing(publisher.acknowledged(), topic -> topic).keySet();
    }

    /** Small batches, so that the latest messages are in the journals. */
    private static void publish(Publisher publisher, int rounds) {
        for (int round = 0; round < rounds; round++) {
            BRIDGES.keySet().forEach(name -> TOPICS.forEach(topic -> publisher.publish(name + "/" + topic, 1)));
            assertThat(publisher.awaitAcknowledged()).isZero();
        }
    }
}
