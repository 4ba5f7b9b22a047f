package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An MQTT 3.1.1 source announces no in-flight limit, and one interval brings more messages than its queue holds. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class LongCommitIntervalIT {

    private static final int MESSAGES = 3_000;
    private static final int PER_SECOND = 120;

    @Test
    void aLongIntervalDoesNotOverflowTheSource(@TempDir Path directory) {
        ScheduledExecutorService traffic = Executors.newSingleThreadScheduledExecutor();
        try (Mosquitto local = Mosquitto.builder()
                        .maxInflight(10)
                        .lines("max_queued_messages 1000")
                        .build();
                Mosquitto remote = Mosquitto.started()) {
            local.start();
            try (ServiceProcess service = ServiceProcess.builder("commit-interval", directory.resolve("data"))
                            .packaged()
                            .config("""
                            local { server = "%s", proto_ver = v4 }
                            remotes.cloud.server = "%s"
                            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", queue.commit_interval = 10s }
                            """.formatted(local.address(), remote.address()))
                            .start()
                            .awaitReady();
                    Subscriber cloud = Subscriber.to(remote, "#");
                    Publisher publisher = Publisher.to(local)) {
                service.status().awaitOk("up");

                for (long i = 0; i < MESSAGES; i++) {
                    traffic.schedule(() -> publisher.publish("a/1", 1), i * 1_000 / PER_SECOND, TimeUnit.MILLISECONDS);
                }
                await().atMost(Duration.ofMinutes(3)).until(() -> publisher.acknowledgedCount() == MESSAGES);

                assertThat(cloud.awaitDistinct(MESSAGES).outOfOrder()).isEmpty();
                service.status().awaitOk("up");
            }
        } finally {
            traffic.shutdownNow();
        }
    }
}
