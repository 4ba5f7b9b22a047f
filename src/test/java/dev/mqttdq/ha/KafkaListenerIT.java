package dev.mqttdq.ha;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.DeviceSituations;
import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
@Tag("kafka")
class KafkaListenerIT {

    @Test
    void anyInstanceAcknowledgesOnlyWhatKafkaHas(@TempDir Path directory) {
        String config = Site.bridge("a", "a/#", "source = listener") + """
                queues.declare.jobs { source = listener, topic_filter = "a/#", is_lastvalue = false }
                queues.listener.rules = [{ allow = true, publish = true, topics = ["a/#"] }]
                """;
        try (Site site = new Site(KafkaCluster.shared(), "listener", directory, 2, config);
                Subscriber cloud = Subscriber.to(site.remote, "a/#")) {
            site.startAll();
            site.awaitBalanced(2);
            site.any().send("POST", "/bridges/a/pause", "");
            Site.Instance owner = site.ownerOfBridge("a");
            Site.Instance other = site.other(owner);
            try (Publisher near = Publisher.to("tcp://127.0.0.1:" + owner.listenerPort);
                    Publisher far = Publisher.to("tcp://127.0.0.1:" + other.listenerPort)) {
                near.publishEach(500, 2, "a/near");
                far.publishEach(500, 1, "a/far");
                assertThat(near.awaitAcknowledged() + far.awaitAcknowledged()).isZero();

                far.publishEach(150, 1, "a/far");
                owner.process().kill();
                site.awaitBalanced(2);
                int failed = far.awaitAcknowledged();
                far.reconnect();
                far.publishEach(100, 1, "a/far");
                assertThat(far.awaitAcknowledged()).isEqualTo(failed);

                other.send("POST", "/bridges/a/resume", "");
                Site.eventually(() -> List.of(near, far)
                        .forEach(device -> assertThat(cloud.log().missing(device.acknowledged(), topic -> topic))
                                .isEmpty()));
                assertThat(cloud.log().outOfOrder()).isEmpty();
                assertThat(other.queue("jobs").at("/stats/messages").asInt())
                        .isGreaterThanOrEqualTo(near.acknowledgedCount() + far.acknowledgedCount());
            }
            site.assertNoBugIsLogged();
        }
    }

    @Test
    void aNewQueueMissesNothingThatAnyInstanceAcknowledges(@TempDir Path directory) {
        String config = Site.bridge("a", "a/#", "source = listener")
                + "queues.listener.rules = [{ allow = true, publish = true, topics = [\"a/#\"] }]";
        try (Site site = new Site(KafkaCluster.shared(), "new-queue", directory, 2, config)) {
            site.startAll();
            Site.Instance creator = site.any();
            try (WireClient device = WireClient.mqtt5(site.other(creator).listenerPort, "device")) {
                for (int id = 1; id <= 6; id++) {
                    String name = "q" + id;
                    creator.process().queues().createRegular(name, "a/" + name, "\"source\": \"listener\"");

                    device.publish("a/" + name, "x", 1, id);

                    assertThat(device.nextReply(MqttMessageType.PUBACK, id)).isZero();
                    Site.eventually(() -> assertThat(
                                    creator.queue(name).at("/stats/messages").asInt())
                            .isOne());
                }
            }
            site.assertNoBugIsLogged();
        }
    }

    @Test
    void aDeviceGetsItsCommandsAtAnyInstance(@TempDir Path directory) {
        try (Site site = new Site(KafkaCluster.shared(), "devices", directory, 2, "queues.listener.enabled = true")) {
            site.startAll();
            try (DeviceSituations pump =
                    new DeviceSituations(site.any().process().queues(), "commands", "results", site.local.port())) {
                site.awaitBalanced(2);
                Site.Instance owner = site.ownerOfQueue("commands");
                Site.Instance other = site.other(owner);
                pump.run(other.listenerPort, other.listenerPort, owner.listenerPort, owner.listenerPort);
                pump.subscribesOnlyOnce(other.process(), other.listenerPort);
            }
            site.assertNoBugIsLogged();
        }
    }
}
