package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.Reload;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.lifecycle.DrainReport.Progress;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.queues.dispatch.Consumer;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Subscriber;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.queues.placement.Instances.Destination;
import dev.mqttdq.queues.placement.Instances.Owner;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.disk.DiskEngine;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.partition.PartitionQueues;
import dev.mqttdq.testkit.ConfigurationInFile;
import dev.mqttdq.testkit.OneInstance;
import dev.mqttdq.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.dsl.context.IntegrationFlowContext;
import org.springframework.util.FileSystemUtils;

/** Queues without brokers. */
class QueueManagerTest {

    @TempDir
    Path directory;

    private final AnnotationConfigApplicationContext context =
            new AnnotationConfigApplicationContext(WithIntegration.class);
    private final Network network = new Network();
    private final String nobody = "127.0.0.1:" + Ports.free();
    private final Others instances = new Others();
    private ConfigurationService configurations;
    private QueueManager manager;

    @EnableIntegration
    static class WithIntegration {}

    /** Some queues belong to another instance, which takes them whenever it is asked. */
    private static final class Others extends OneInstance {

        private final List<Runnable> followers = new ArrayList<>();
        private volatile Set<String> names = Set.of();
        private volatile Owner ofTheRest = Owner.THIS;

        private final List<DeadLetter> received = new CopyOnWriteArrayList<>();

        @Override
        public CompletableFuture<List<Boolean>> putDeadLetters(
                String queue, Destination destination, List<DeadLetter> letters) {
            received.addAll(letters);
            return CompletableFuture.completedFuture(letters.stream()
                    .map(letter -> !letter.detail().equals("rejected"))
                    .toList());
        }

        void have(String... queues) {
            names = Set.of(queues);
            followers.forEach(Runnable::run);
        }

        @Override
        public Owner ownerOf(String queue) {
            return names.contains(queue) ? Owner.ANOTHER : ofTheRest;
        }

        @Override
        public void whenChanged(Runnable task) {
            followers.add(task);
        }

        @Override
        public CompletableFuture<Boolean> createIfMissing(MessageQueueSettings settings) {
            return CompletableFuture.completedFuture(true);
        }
    }

    @BeforeEach
    void makeManager() {
        write("max_queue_count = 10");
        configurations = ConfigurationInFile.of(directory.resolve("queues.conf"), directory.resolve("data"));
        openManager();
    }

    private void openManager() {
        Engine engine = new DiskEngine(configurations.current(), InstantSource.system());
        QueueContext parts = new QueueContext(
                QueueRegistry.open(engine.catalog(), configurations.current().queues(), Map.of()),
                new QueueStores(
                        engine,
                        new PartitionQueues(
                                new DiskLogStore(InstantSource.system()), InstantSource.system(), System::nanoTime)),
                new SessionStore(new DiskCatalog(directory), "data/queue-sessions.properties"),
                new Subscriptions("node", instances, network, System::nanoTime),
                instances,
                new Flows(context.getBean(IntegrationFlowContext.class)),
                System::nanoTime,
                InstantSource.system(),
                network);
        manager = new QueueManager(configurations.properties(), parts);
    }

    @AfterEach
    void stop() {
        manager.stop();
        configurations.close();
        context.close();
        network.close();
    }

    @Test
    void appliesChangesMadeBeforeItsStart() {
        write("declare { orders { topic_filter = \"orders/#\" } }");
        Reload reload = configurations.reload().join();
        assertThat(reload.outcome()).isEqualTo(Reload.Outcome.APPLIED);

        manager.start();

        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(manager.queues())
                        .extracting(view -> view.definition().name())
                        .containsExactly("orders"));
        assertThat(manager.isEnabled()).isTrue();
    }

    /** A peer without queues of its own would otherwise close its listener. */
    @Test
    void reportsAStoredQueueBeforeItsOwnerIsKnown() {
        manager.start();
        write("declare { orders { topic_filter = orders } }");
        configurations.reload().join();
        await().ignoreExceptions().until(() -> manager.consumers("orders").isEmpty());
        manager.stop();

        instances.followers.clear();
        instances.ofTheRest = Owner.UNKNOWN;
        openManager();
        manager.start();

        assertThat(manager.queues())
                .extracting(view -> view.definition().name())
                .containsExactly("orders");
        assertThat(manager.queues().get(0).stats().problem()).contains("its owner is not known yet");
        assertThatThrownBy(() -> manager.contents("orders")).hasMessageContaining("its owner is not known yet");

        instances.ofTheRest = Owner.THIS;
        instances.have();
        await().ignoreExceptions().until(() -> manager.consumers("orders").isEmpty());
    }

    @Test
    void aPausedQueueDropsItsOldestMessageEvenIfItsDispatcherIsBusy() {
        manager.start();
        write("declare { jobs { topic_filter = \"#\", is_lastvalue = false, limits.max_message_count = 2 } }");
        configurations.reload().join();
        await().ignoreExceptions().until(() -> manager.consumers("jobs").isEmpty());
        MessageQueue queue = (MessageQueue) manager.contents("jobs");
        Recorder worker = new Recorder("worker", new CopyOnWriteArrayList<>());
        Consumer consumer = new Consumer(QueueTopic.parse("$queue/jobs").orElseThrow(), worker);
        queue.withDispatcher(dispatcher -> dispatcher.attach(consumer));
        assertThat(manager.consumers("jobs")).hasSize(1);

        CompletableFuture<Void> busy = new CompletableFuture<>();
        queue.withDispatcher(dispatcher -> busy.join());
        try {
            manager.pause("jobs", true);
            long now = System.currentTimeMillis();
            for (String topic : List.of("first", "second", "third")) {
                queue.put(new ApplicationMessage(
                                topic, new byte[1], Qos.AT_LEAST_ONCE, false, now, MessageProperties.NONE))
                        .join();
            }
            await().until(() -> manager.queues().get(0).stats().dropped() == 1);
        } finally {
            busy.complete(null);
        }
        manager.pause("jobs", false);

        await().until(() -> worker.topics().size() == 2);
        assertThat(worker.topics()).containsExactly("second", "third");
    }

    private record Recorder(String clientId, List<String> topics) implements Subscriber {
        @Override
        public OfferResult offer(Delivery delivery, Runnable onCapacity) {
            topics.add(delivery.message().topic());
            delivery.onResponse().accept(0);
            return OfferResult.SENT;
        }
    }

    @Test
    void appliesTheRenameOfADeclaredQueue() {
        write("declare { orders { topic_filter = \"orders/#\" } }");
        configurations.reload().join();
        manager.start();
        await().atMost(Duration.ofSeconds(60))
                .until(() -> manager.find("orders").isPresent());
        String id = manager.queues().get(0).definition().id();

        write("declare { jobs { topic_filter = \"orders/#\", renamed_from = orders } }");
        configurations.reload().join();

        assertThat(manager.queues())
                .extracting(
                        view -> view.definition().name(),
                        view -> view.definition().id())
                .containsExactly(tuple("jobs", id));
    }

    @Test
    void aNewQueueReceivesMessagesWhileOthersMoveToAnotherInstance() {
        write("declare { a { topic_filter = a }, b { topic_filter = b } }");
        configurations.reload().join();
        manager.start();
        await().atMost(Duration.ofSeconds(60)).until(() -> manager.queues().size() == 2);
        // A queue that has not opened yet has nothing to hand over.
        await().until(() -> manager.all().values().stream().allMatch(queue -> queue.deadLetters() != null));
        instances.have("a", "b");
        awaitDraining("a", "b");
        instances.have("b");
        awaitDraining("b");

        write("declare { a { topic_filter = a }, b { topic_filter = b }, c { topic_filter = c } }");
        configurations.reload().join();

        assertThat(manager.find("c")).isPresent();
        awaitDraining("b");
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void transfersDeadLettersThatAnEarlierReleaseLeftBehindAndKeepsRejectedOnes() throws IOException {
        write("declare.a.topic_filter = a");
        configurations.reload().join();
        manager.start();
        await().until(() -> manager.all().values().stream().anyMatch(queue -> queue.deadLetters() != null));
        ApplicationMessage message =
                new ApplicationMessage("a", new byte[1], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE);
        manager.putDeadLetters(
                "a",
                Destination.DEAD_LETTERS,
                Stream.of("rejected", "accepted")
                        .map(detail -> new DeadLetter(message, DropReason.MAX_DELIVERIES, 1, detail, 0))
                        .toList());
        String id = manager.queues().get(0).definition().id();
        manager.stop();
        configurations.close();
        assertThat(FileSystemUtils.deleteRecursively(directory.resolve("data/message_queues/" + id)))
                .isTrue();
        instances.have("a");

        makeManager();
        manager.start();

        await().until(() -> instances.received.size() == 2);
        await().untilAsserted(() -> assertThat(manager.contents("a")
                        .deadLetters()
                        .messages()
                        .find(any -> true, 10, null)
                        .found())
                .map(found -> DeadLetters.letter(found.stored()).detail())
                .containsExactly("rejected"));
    }

    private void awaitDraining(String... queues) {
        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() ->
                        assertThat(manager.remains()).extracting(Progress::name).containsExactlyInAnyOrder(queues));
    }

    private void write(String queues) {
        try {
            Files.writeString(directory.resolve("queues.conf"), """
                    local { server = "%s" }
                    queues { %s }
                    """.formatted(nobody, queues));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
