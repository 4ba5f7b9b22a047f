package dev.mqttdq.ha;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the catalog of the Kafka engine keeps for the delivery of a backlog. */
@Tag("system")
@Tag("kafka")
class KafkaLastHopIT {

    @Test
    void theNextOwnerWaitsForASubscriberThatTheKilledOneHadSeen(@TempDir Path directory) {
        try (Site site = new Site(KafkaCluster.shared(), "subscribers", directory, 2, Site.bridge("a", "a/#", ""))) {
            site.startAll();
            site.awaitBalanced(1);
            try (Subscriber early = Subscriber.to(site.remote, "a/#")) {
                Publisher.publishAll(site.local, 1, 1, "a/1");
                early.awaitSize(1);
                Site.eventually(() -> assertThat(count(site, "publish")).isOne());
            }
            site.remote.kill();
            Publisher.publishAll(site.local, 500, 1, "a/1");
            await().atMost(Site.PATIENCE).during(Duration.ofSeconds(5)).until(() -> count(site, "enqueue") == 501);

            site.ownerOfBridge("a").process().kill();
            site.remote.start();
            Site.eventually(() -> assertThat(site.any().bridge("a").toString()).contains("awaiting_subscriber"));

            try (Subscriber late = Subscriber.to(site.remote, "a/#")) {
                Site.eventually(() -> assertThat(late.log().distinct()).isEqualTo(500));
            }
        }
    }

    private static int count(Site site, String name) {
        return site.any().bridge("a").path(name).asInt();
    }
}
