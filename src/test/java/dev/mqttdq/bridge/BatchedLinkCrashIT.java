package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The documented sender and receiver as two processes, with a mosquitto without persistence between them. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class BatchedLinkCrashIT {

    private static final String[] TOPICS = {"devices/1", "devices/2", "devices/3", "devices/4", "devices/5"};
    private static final int PER_TOPIC = 2_000;
    private static final int TOTAL = TOPICS.length * PER_TOPIC;

    private final List<AutoCloseable> running = new ArrayList<>();

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T track(T started) {
        running.add(started);
        return started;
    }

    @Test
    void everyStoredMessageReachesTheReceiversQueueOnceAndInOrder(@TempDir Path directory) {
        List<String> documented =
                ManualPage.read(Path.of("docs/bridges/batching.md")).blocks("hocon");
        Mosquitto site = track(Mosquitto.started());
        Mosquitto cloud =
                track(Mosquitto.builder().lines("max_queued_messages 1000").build());
        // It stays down until the end, so that the last hop cannot add or hide a duplicate.
        Mosquitto headquarters = track(Mosquitto.builder().build());
        String servers = "\nlocal.server = \"%s\"\nremotes.cloud { server = \"%s\", max_reconnect_delay_s = 1 }\n";
        ServiceProcess.Builder sending = ServiceProcess.builder("batch-sender", directory.resolve("site"))
                .config(documented.get(0) + servers.formatted(site.address(), cloud.address())
                        + "bridges.up { batch.max_bytes = 1KB, max_publish_rate = 20, ack_timeout_s = 3 }");
        ServiceProcess.Builder receiving = ServiceProcess.builder("batch-receiver", directory.resolve("headquarters"))
                .config(documented.get(1) + servers.formatted(headquarters.address(), cloud.address())
                        + "local.max_reconnect_delay_s = 1");

        // Stored first, because a source's redelivery after a crash would be a second stored message.
        ServiceProcess sender = track(sending.start()).awaitReady();
        ServiceProcess receiver = track(receiving.start()).awaitReady();
        await().until(() ->
                sender.json("/bridges").at("/bridges/0/local_connected").asBoolean());
        Publisher.publishAll(site, PER_TOPIC, 1, TOPICS);
        site.awaitAcknowledged("up", TOTAL);
        cloud.start();

        awaitStored(receiver, TOTAL / 10);
        receiver.kill();
        receiver = track(receiving.start()).awaitReady();
        awaitStored(receiver, 3 * TOTAL / 10);
        sender.kill();
        ServiceProcess restarted = track(sending.start()).awaitReady();
        awaitStored(receiver, TOTAL / 2);
        // The broker acknowledges batches that the frozen receiver cannot store, and then loses them.
        receiver.freeze();
        long sent = batchesSent(restarted);
        await().until(() ->
                batchesSent(restarted) > sent || restarted.status().bridge("up").isClosed());
        cloud.kill();
        receiver.kill();
        restarted.kill();
        cloud.start();
        ServiceProcess lastSender = track(sending.start());
        receiver = track(receiving.start()).awaitReady();
        lastSender.awaitReady().status().await("up", stats -> stats.status().equals("ok") && stats.isClosed());

        assertThat(receiver.status().bridge("sites").enqueue()).isEqualTo(TOTAL);
        receiver.managementPost("/actuator/bridges/sites", "{\"action\": \"pause\"}");
        headquarters.start();
        Subscriber subscriber = track(Subscriber.to(headquarters, "site-1/#"));
        receiver.managementPost("/actuator/bridges/sites", "{\"action\": \"resume\"}");
        MessageLog log = subscriber.awaitDistinct(TOTAL);
        assertThat(log.duplicates()).isZero();
        assertThat(log.outOfOrder()).isEmpty();
    }

    private static void awaitStored(ServiceProcess receiver, int messages) {
        receiver.status().await("sites", stats -> stats.enqueue() >= messages);
    }

    private static long batchesSent(ServiceProcess sender) {
        return sender.json("/bridges").at("/bridges/0/batches/sent").asLong();
    }
}
