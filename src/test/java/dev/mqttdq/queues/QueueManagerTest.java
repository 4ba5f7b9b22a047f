package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.Reload;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.ingress.session.stored.SessionStore;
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
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.disk.DiskEngine;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.partition.PartitionQueues;
import dev.mqttdq.testkit.ConfigurationInFile;
import dev.mqttdq.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.dsl.context.IntegrationFlowContext;

/** Queues without brokers. */
class QueueManagerTest {

    @TempDir
    Path directory;

    private final AnnotationConfigApplicationContext context =
            new AnnotationConfigApplicationContext(WithIntegration.class);
    private final Network network = new Network();
    private final String nobody = "127.0.0.1:" + Ports.free();
    private final Instances instances = Instances.ALONE;
    private ConfigurationService configurations;
    private QueueManager manager;

    @EnableIntegration
    static class WithIntegration {}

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
            manager.pause("jobs", Pause.UNATTRIBUTED);
            long now = System.currentTimeMillis();
            for (String topic : List.of("first", "second", "third")) {
                queue.send(new ApplicationMessage(
                        topic, new byte[1], Qos.AT_LEAST_ONCE, false, now, MessageProperties.NONE));
            }
            await().until(() -> manager.queues().get(0).stats().dropped() == 1);
        } finally {
            busy.complete(null);
        }
        manager.pause("jobs", null);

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
