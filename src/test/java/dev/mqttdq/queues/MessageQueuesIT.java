package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.response.queue.QueueStats;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.TestBroker;
import dev.mqttdq.testkit.Threads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.eclipse.paho.mqttv5.common.packet.UserProperty;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/** Queues between a real local broker and clients inside this JVM. */
class MessageQueuesIT {

    private static final String NO_QUEUES = "";

    @TempDir
    Path directory;

    private TestBroker local;

    @BeforeEach
    void startBroker() {
        local = TestBroker.started();
    }

    @AfterEach
    void stopBroker() {
        local.close();
    }

    private QueueService start(String hocon) {
        return QueueService.start(directory, local, hocon);
    }

    private void publish(int messages, String... topics) {
        Publisher.publishAll(local, messages, 1, topics);
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).toList();
    }

    @Test
    void runsNothingWithoutQueues() {
        // Of the service that other tests share.
        int before = Threads.of("queue-manager").size();
        try (QueueService service = start(NO_QUEUES)) {
            assertThat(service.queues().queues()).isEmpty();
            await("no threads")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> Threads.of("queue-manager").size() <= before);
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void inheritsNothingFromADeletedQueueOfTheSameName() throws IOException {
        try (QueueService service = start(NO_QUEUES)) {
            QueueClient client = service.subscribe("again").silent();
            service.create(QueueService.regular("again", "t/#"));
            publish(20, "t/a");
            client.await(10);
            service.queues().delete("again");
            assertThat(service.queues().find("again")).isEmpty();
            assertThat(queueDirectories()).isEmpty();
            publish(5, "t/a");

            service.create(QueueService.regular("again", "t/#"));
            publish(3, "t/b");
            assertThat(client.await(13).subList(10, 13)).isEqualTo(numbers(0, 3));
            assertThat(service.stats("again").enqueued()).isEqualTo(3);
        }
    }

    private List<Path> queueDirectories() throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("data/message_queues"))) {
            return files.filter(file -> !file.getFileName().toString().startsWith("registry"))
                    .toList();
        }
    }

    @Test
    @Tag("slow")
    void completesADeletionThatACrashInterrupted() throws IOException {
        String id;
        try (QueueService service = start(NO_QUEUES)) {
            service.create(QueueService.regular("kept", "t/#"));
            id = service.queues().find("kept").orElseThrow().definition().id();
        }
        Path queues = directory.resolve("data/message_queues");
        Files.createFile(queues.resolve(id + ".deleted"));
        Files.createDirectory(queues.resolve("gone"));
        Files.createFile(queues.resolve("gone.deleted"));
        try (QueueService service = start(NO_QUEUES)) {
            service.await("kept", QueueStats::localConnected);

            assertThat(queueDirectories()).containsExactly(queues.resolve(id));
        }
    }

    @Test
    @Tag("slow")
    void runsTheOtherQueuesIfOneHasNoDirectory() throws IOException {
        String declared = "queues { declare { bad { topic_filter = \"t/#\", is_lastvalue = false }"
                + ", good { topic_filter = \"t/#\", is_lastvalue = false } } }";
        String id;
        try (QueueService service = start(declared)) {
            id = service.queues().find("bad").orElseThrow().definition().id();
            service.await("bad", QueueStats::localConnected);
        }
        Path bad = directory.resolve("data/message_queues").resolve(id);
        FileSystemUtils.deleteRecursively(bad);
        Files.writeString(bad, "no directory");
        try (QueueService service = start(declared)) {
            service.await("good", QueueStats::localConnected);
            publish(30, "t/a");

            assertThat(service.subscribe("good").await(30)).isEqualTo(numbers(0, 30));
            assertThat(service.stats("bad").problem()).isNotNull();
            assertThat(service.stats("bad").enqueued()).isZero();
            Files.delete(bad);
            assertThat(service.subscribe("bad").await(30)).isEqualTo(numbers(0, 30));
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aNewPublisherPropertyChangesTheKeysAndReconnects() {
        String queues =
                "queues { from_property = \"%s\", declare.state { topic_filter = \"t/#\", is_lastvalue = true } }";
        try (QueueService service = start(queues.formatted("unknown"));
                Publisher publisher = Publisher.to(local)) {
            service.await("state", QueueStats::localConnected);
            QueueClient client = service.subscribe("state");
            MqttProperties from = new MqttProperties();
            from.setUserProperties(List.of(new UserProperty("client", "device-7")));
            publisher.publish("t/a", 1, false, from);
            service.await("state", stats -> stats.dropped() == 1);

            service.reconfigure(queues.formatted("client"));
            service.await("state", QueueStats::localConnected);
            publisher.publish("t/a", 1, false, from);
            // What the broker was not told in time, it may have sent again.
            await("the second")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> client.numbers().contains("1"));
            assertThat(service.stats("state").subscribers()).isEqualTo(1);
        }
    }
}
