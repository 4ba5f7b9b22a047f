package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The two ends of a batched link are upgraded at different times. */
@Tag("system")
@RequiresPrograms({"mosquitto", "git"})
@Tag("upgrades")
class MixedBatchedLinkIT {

    private static final String FIRST_RELEASE_WITH_BATCHES = "691928e9";

    @ParameterizedTest(name = "the {0} is upgraded last")
    @ValueSource(strings = {"sender", "receiver"})
    void everyMessageArrivesOnceAndInOrder(String older, @TempDir Path directory) {
        try (Mosquitto site = Mosquitto.started();
                Mosquitto cloud = Mosquitto.started();
                Mosquitto headquarters = Mosquitto.started();
                Subscriber destination = Subscriber.to(headquarters, "hq/#");
                Publisher publisher = Publisher.to(site)) {
            ServiceProcess.Builder sender = end("sender", site, cloud, directory, """
                    bridges.link {
                      remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", ack_timeout_s = 3
                      batch { topic = "batches/site", max_delay = 100ms, max_bytes = 1KB, receipts = true }
                    }
                    """);
            ServiceProcess.Builder receiver = end("receiver", headquarters, cloud, directory, """
                    bridges.link { source = cloud, remote = local, unbatch = true, filter_topic = "batches/+"
                      strip_prefix = "batches/+/", remote_topic = "hq/${topic}" }
                    """);
            boolean senderIsOlder = older.equals("sender");
            ServiceProcess.Builder last = senderIsOlder ? sender : receiver;

            try (ServiceProcess current =
                    (senderIsOlder ? receiver : sender).packaged().start()) {
                try (ServiceProcess release =
                        last.release(FIRST_RELEASE_WITH_BATCHES).start()) {
                    transfer(publisher, senderIsOlder ? release : current, senderIsOlder ? current : release);
                    destination.awaitDistinct(400);
                    release.status().awaitClosed("link");
                    release.terminate();
                }
                try (ServiceProcess upgraded = last.packaged().start()) {
                    transfer(publisher, senderIsOlder ? upgraded : current, senderIsOlder ? current : upgraded);

                    MessageLog log = destination.awaitDistinct(800);
                    assertThat(log.duplicates()).isZero();
                    assertThat(log.outOfOrder()).isEmpty();
                }
            }
        }
    }

    private static ServiceProcess.Builder end(
            String name, Mosquitto local, Mosquitto cloud, Path directory, String bridge) {
        return ServiceProcess.builder("mixed-" + name, directory.resolve(name))
                .config("defaults = v2\nlocal.server = \"%s\"\nremotes.cloud.server = \"%s\"\n"
                                .formatted(local.address(), cloud.address())
                        + bridge);
    }

    /** The sender counts a message as published only after its receipt. */
    private static void transfer(Publisher publisher, ServiceProcess sender, ServiceProcess receiver) {
        receiver.awaitReady().status().awaitOk("link");
        sender.awaitReady().status().awaitOk("link");
        long before = sender.status().bridge("link").publish();
        publisher.publishEach(200, 1, "a/1", "a/2");
        sender.status().await("link", stats -> stats.publish() == before + 400);
    }
}
