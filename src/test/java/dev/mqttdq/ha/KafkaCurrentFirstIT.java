package dev.mqttdq.ha;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
@Tag("kafka")
@RequiresPrograms("mosquitto")
class KafkaCurrentFirstIT {

    private static final int BACKLOG = 500;

    @Test
    void aNewReadingOvertakesABacklogOnKafka(@TempDir Path directory) {
        String bridge = Site.bridge("up", "plant/#", "live_first = true, max_publish_rate = 10");
        try (Site site = new Site(KafkaCluster.shared(), "current-first", directory, 1, bridge);
                Subscriber subscriber = Subscriber.to(site.remote, "plant/#");
                Publisher device = Publisher.to(site.local)) {
            site.startAll();
            site.awaitBalanced(1);
            site.any().process().status().operate("up", "pause");
            device.publishEach(BACKLOG, 1, "plant/1", "plant/2", "plant/3", "plant/4", "plant/5", "plant/6");
            site.any().process().status().await("up", stats -> stats.enqueue() >= 6 * BACKLOG);
            site.any().process().status().operate("up", "resume");
            MessageLog log = subscriber.log();
            Site.eventually(() -> assertThat(log.size()).isGreaterThan(20));

            device.publish("plant/1", 1);

            Site.eventually(() -> assertThat(log.firstArrivals("plant/1")).contains((long) BACKLOG));
            // The burst is recent, so its last readings count as new too, and may have arrived already.
            assertThat(log.firstArrivals("plant/1"))
                    .as("most of the backlog still waits")
                    .hasSizeLessThan(BACKLOG / 2);
            site.assertNoBugIsLogged();
        }
    }
}
