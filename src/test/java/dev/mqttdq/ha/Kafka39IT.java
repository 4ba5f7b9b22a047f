package dev.mqttdq.ha;

import static dev.mqttdq.ha.Site.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The service on the oldest supported Kafka, with that client's default timeouts. */
@Tag("system")
@Tag("kafka")
class Kafka39IT {
    @Test
    void aBacklogSurvivesTheDeathOfItsOwner(@TempDir Path directory) {
        try (Site site = new Site(KafkaCluster.sharedOldest(), "oldest", directory, 2, Site.bridge("a", "a/#", ""));
                Publisher publisher = Publisher.to(site.local);
                Subscriber subscriber = Subscriber.to(site.remote, "#")) {
            site.instances.forEach(one -> one.builder
                    .property("mqtt-dq.engine.kafka.properties.request.timeout.ms", "30000")
                    .property("mqtt-dq.engine.kafka.properties.socket.connection.setup.timeout.ms", "10000"));
            site.startAll();
            site.awaitBalanced(1);
            eventually(() -> assertThat(
                            site.any().send("POST", "/bridges/a/pause", "").statusCode())
                    .isEqualTo(204));
            publisher.publishEach(100, 1, "a/1", "a/2");
            eventually(() ->
                    assertThat(site.any().bridge("a").path("enqueue").asInt()).isGreaterThanOrEqualTo(200));

            site.ownerOfBridge("a").process().kill();
            publisher.publishEach(100, 1, "a/1", "a/2");
            site.awaitBalanced(1);
            eventually(() -> assertThat(
                            site.any().send("POST", "/bridges/a/resume", "").statusCode())
                    .isEqualTo(204));

            assertThat(subscriber.awaitDistinct(400).outOfOrder()).isEmpty();
            site.assertNoBugIsLogged();
        }
    }
}
