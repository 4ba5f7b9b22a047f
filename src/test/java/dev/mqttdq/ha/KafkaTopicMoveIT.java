package dev.mqttdq.ha;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Splits and merges a bridge under traffic. The two instances get each edit one after the other. */
@Tag("system")
@Tag("kafka")
class KafkaTopicMoveIT {

    private static final String WEST = Site.bridge("west", "a/west/#", "");
    private static final String SPLIT = Site.bridge("a", "a/east/#", "") + WEST;
    private static final String MERGED = Site.bridge("a", "a/#", "renamed_from = west");
    private static final String EXCLUDED = Site.bridge("a", "a/#", "exclude_topic = \"a/west/#\"") + WEST;

    @Test
    void losesNothing(@TempDir Path directory) throws InterruptedException {
        ScheduledExecutorService devices = Executors.newSingleThreadScheduledExecutor();
        try (Site site = new Site(KafkaCluster.shared(), "moves", directory, 2, Site.bridge("a", "a/#", ""));
                Subscriber cloud = Subscriber.to(site.remote, "#");
                Publisher publisher = Publisher.to(site.local)) {
            site.startAll();
            awaitOk(site, 1);
            var traffic = devices.scheduleAtFixedRate(
                    () -> List.of("a/east/x", "a/west/x").forEach(topic -> publisher.publish(topic, 1)),
                    0,
                    10,
                    TimeUnit.MILLISECONDS);

            for (String layout : List.of(SPLIT, MERGED, EXCLUDED, MERGED)) {
                for (Site.Instance instance : site.instances) {
                    long generation = generation(instance);
                    instance.configure(layout);
                    Site.eventually(() -> assertThat(generation(instance)).isGreaterThan(generation));
                }
                awaitOk(site, layout.equals(MERGED) ? 1 : 2);
            }
            site.assertNoBugIsLogged();

            site.running().forEach(instance -> instance.process().terminate());
            site.instances.forEach(instance -> instance.configure(SPLIT));
            site.startAll();
            awaitOk(site, 2);

            assertThat(traffic.isDone()).isFalse();
            devices.shutdown();
            assertThat(devices.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
            publisher.awaitAcknowledged();
            Site.eventually(() -> assertThat(cloud.log().missing(publisher.acknowledged(), topic -> topic))
                    .isEmpty());

            Site.eventually(() -> assertThat(site.instances)
                    .anyMatch(instance -> instance.process().log().contains("former topics has finished")));
            site.assertNoBugIsLogged();
        } finally {
            devices.shutdownNow();
        }
    }

    private static long generation(Site.Instance instance) {
        return instance.process().json("/config").path("generation").asLong();
    }

    private static void awaitOk(Site site, int bridges) {
        Site.eventually(() -> assertThat(site.any().bridges())
                .hasSize(bridges)
                .allMatch(bridge -> bridge.path("status").asString().equals("ok")));
    }
}
