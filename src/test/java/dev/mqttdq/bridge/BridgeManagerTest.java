package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.bridge.retained.RunningSources;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.Reload;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.file.Disk;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.lifecycle.LifecycleManager.Times;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.disk.DiskEngine;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.store.disk.layout.BridgeDirectories;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.OrphanQueue;
import dev.mqttdq.store.engine.Ownership;
import dev.mqttdq.store.partition.PartitionQueues;
import dev.mqttdq.testkit.ConfigurationInFile;
import dev.mqttdq.testkit.Ports;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.dsl.context.IntegrationFlowContext;

/** Bridges without brokers: which run, and what becomes of the others when one cannot. */
class BridgeManagerTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration RETRY = Duration.ofMillis(50);

    @TempDir
    Path directory;

    private final Set<String> broken = ConcurrentHashMap.newKeySet();
    private volatile boolean owned = true;
    private Runnable ownershipChanged = () -> {};
    private final PartitionQueues queues =
            new PartitionQueues(new DiskLogStore(InstantSource.system()), InstantSource.system(), System::nanoTime);
    private final AnnotationConfigApplicationContext context =
            new AnnotationConfigApplicationContext(WithIntegration.class);
    private final Network network = new Network();
    private final String nobody = "127.0.0.1:" + Ports.free();
    private volatile Runnable whenClosed = () -> {};

    @SuppressWarnings("NullAway.Init") // Each test makes its own.
    private ConfigurationService configurations;

    @SuppressWarnings("NullAway.Init") // Each test makes its own.
    private BridgeManager manager;

    @EnableIntegration
    static class WithIntegration {}

    @BeforeEach
    void makeDataDirectory() throws IOException {
        Files.createDirectories(directory.resolve("data"));
    }

    @AfterEach
    void stop() {
        whenClosed = () -> {};
        manager.stop();
        configurations.close();
        context.close();
        network.close();
    }

    @Test
    void aBridgeThatCannotStartBlocksNoOther() {
        broken.add("b");
        manager(bridge("a"), bridge("b"), bridge("c"));
        manager.start();

        awaitRunning("c");
        assertThat(isRunning("a")).isTrue();
        assertThat(isRunning("b")).isFalse();
        assertThat(problem("b"))
                .hasValueSatisfying(problem -> assertThat(problem).contains("broken on purpose"));

        broken.clear();
        awaitRunning("b");
        assertThat(problem("b")).isNotPresent();
    }

    @Test
    void aBridgeOwnedByAnotherInstanceStopsAndIsNeverPurgedHere() {
        storeMessages(3, queueOf("a"));
        manager(bridge("a"));
        manager.start();
        awaitRunning("a");

        owned = false;
        ownershipChanged.run();
        await().until(() -> !isRunning("a"));
        reconfigure(bridge("a", "enable = false"));
        reconfigure(bridge("a"));
        assertThat(isRunning("a")).isFalse();

        owned = true;
        ownershipChanged.run();
        awaitRunning("a");
        assertThat(queued("a")).isEqualTo(3);
    }

    @Test
    void aBridgeThatCannotBeRecordedBlocksNoOther() throws IOException {
        manager(bridge("z"));
        manager.start();
        awaitRunning("z");
        preventNotes();

        Reload reload = reconfigure(bridge("a"), bridge("b"), bridge("z"));

        assertThat(reload.outcome()).isEqualTo(Reload.Outcome.FAILED);
        assertThat(reload.problems()).extracting(Problem::key).containsExactly("bridges.a", "bridges.b");
        assertThat(isRunning("z")).isTrue();
        assertThat(problem("b"))
                .hasValueSatisfying(problem -> assertThat(problem).contains("queue-directories.properties"));
        assertThat(reconfigure(bridge("b"), bridge("z")).outcome()).isEqualTo(Reload.Outcome.APPLIED);

        permitNotes();
        awaitRunning("b");
        assertThat(Files.readString(directory.resolve("data/queue-directories.properties")))
                .contains("=b");
    }

    @Test
    void aFailedPurgeIsRetriedAndBlocksNoOtherBridge() throws IOException {
        manager(bridge("a"), bridge("z"));
        manager.start();
        awaitRunning("a", "z");
        preventNotes();

        Reload reload = reconfigure(bridge("a", "enable = false"), bridge("z", "pool_size = 3"));

        assertThat(reload.problems()).extracting(Problem::key).containsExactly("bridges.a");
        assertThat(snapshot("z").connectors()).hasSize(3);
        assertThat(snapshot("a").enabled()).isFalse();
        assertThat(problem("a")).isPresent();

        permitNotes();
        await().atMost(PATIENCE).until(() -> problem("a").isEmpty());
        assertThat(queueOf("a")).doesNotExist();
    }

    @Test
    void aFailedPurgeAtStartupBlocksNoOtherBridge() throws IOException {
        Files.createDirectories(queueOf("a"));
        Files.writeString(
                directory.resolve("data/queue-directories.properties"),
                "%s = a\n%s = z\n".formatted(queueOf("a"), queueOf("z")));
        preventNotes();
        manager(bridge("a", "enable = false"), bridge("z"));
        manager.start();

        awaitRunning("z");
        assertThat(problem("a")).isPresent();
    }

    @Test
    void purgesOnlyTheBridgesOwnQueue() throws IOException {
        Path foreign = Files.createDirectories(directory.resolve("srv/a/0"));
        Path letters = Files.writeString(foreign.resolve("letters"), "to my aunt");
        manager(bridge("a", "enable = false", "queue.base_dir = \"" + directory.resolve("srv") + "\""), bridge("z"));
        manager.start();

        awaitRunning("z");
        await().atMost(PATIENCE).until(() -> problem("a").isPresent());
        assertThat(problem("a"))
                .hasValueSatisfying(problem -> assertThat(problem).contains("was not purged"));
        assertThat(letters).hasContent("to my aunt");
    }

    @Test
    void refusesAQueueDirectoryWithForeignFiles() throws IOException {
        Path letters = Files.createDirectories(queueOf("a")).resolve("letters");
        Files.writeString(letters, "to my aunt");
        manager(bridge("a"), bridge("z"));
        manager.start();

        awaitRunning("z");
        assertThat(problem("a"))
                .hasValueSatisfying(problem -> assertThat(problem).contains("letters"));
        assertThat(queueOf("a")).isDirectoryNotContaining("glob:**/0");

        Files.delete(letters);
        awaitRunning("a");
    }

    @Test
    void purgesOnlyItsOwnFiles() throws IOException {
        manager(bridge("a"));
        manager.start();
        awaitRunning("a");
        Path letters = Files.writeString(queueOf("a").resolve("0/letters"), "to my aunt");

        reconfigure(bridge("a", "enable = false"));

        assertThat(problem("a")).isNotPresent();
        assertThat(letters).hasContent("to my aunt");
        assertThat(queueOf("a").resolve("layout.properties")).doesNotExist();
    }

    @Test
    void doesNotPurgeADirectoryThatReplacedAnOrphan() throws IOException {
        manager(bridge("a"), bridge("z"));
        manager.start();
        awaitRunning("a", "z");
        reconfigure(bridge("z"));
        assertThat(manager.orphans()).extracting(OrphanQueue::bridge).containsExactly("a");
        Files.move(queueOf("a"), directory.resolve("elsewhere"));
        Path letters = Files.createDirectories(queueOf("a")).resolve("letters");
        Files.writeString(letters, "to my aunt");

        assertThat(manager.orphans()).isEmpty();
        assertThatThrownBy(() -> manager.purgeOrphans("a")).isInstanceOf(UnknownBridgeException.class);
        assertThat(letters).hasContent("to my aunt");
    }

    @Test
    void aSymlinkToAnActiveQueueIsNotAnOrphan() throws IOException {
        Path link = Files.createSymbolicLink(directory.resolve("link"), directory.resolve("data"));
        Files.writeString(
                directory.resolve("data/queue-directories.properties"),
                "%s = a\n".formatted(link.resolve("emqx_bridge_mqtt_dq/a")));
        manager(bridge("a"));
        manager.start();
        awaitRunning("a");

        assertThat(manager.orphans()).isEmpty();
    }

    @Test
    void leavesAQueueWithANewerFormatUntouched() throws IOException {
        manager(bridge("a"), bridge("z"));
        manager.start();
        awaitRunning("a", "z");
        reconfigure(bridge("z"));
        Path mark = queueOf("a").resolve("mqttdq.mark");
        String newer = Files.readString(mark).replaceAll("^mqtt-dq \\d+ \\S+ (.*) .*\n", "mqtt-dq 99 7.8.9 $1 ");
        CRC32C checksum = new CRC32C();
        checksum.update(newer.getBytes(StandardCharsets.UTF_8));
        Files.writeString(mark, newer + "%08x\n".formatted(checksum.getValue()));

        reconfigure(bridge("a"), bridge("z"));
        assertThat(problem("a"))
                .hasValueSatisfying(problem -> assertThat(problem).contains("7.8.9", "newer version"));
        assertThat(snapshot("a").problem()).contains("7.8.9");
        assertThat(isRunning("z")).isTrue();

        reconfigure(bridge("a", "enable = false"), bridge("z"));
        assertThat(problem("a")).isPresent();
        assertThat(queueOf("a").resolve("0")).isDirectory();
    }

    @Test
    void aBridgeThatCannotStartStillGetsLiveSettingChanges() {
        broken.add("a");
        manager(bridge("a"));
        manager.start();
        await().atMost(PATIENCE).until(() -> problem("a").isPresent());

        reconfigure(bridge("a", "max_publish_retries = 7"));
        broken.clear();

        awaitRunning("a");
        assertThat(manager.all().values())
                .singleElement()
                .satisfies(
                        slot -> assertThat(slot.settings().maxPublishRetries()).isEqualTo(7));
    }

    @Test
    void restartsNothingAfterItIsStopped() {
        broken.add("b");
        manager(bridge("a"), bridge("b"));
        manager.start();
        await().atMost(PATIENCE).until(() -> problem("b").isPresent());
        awaitRunning("a");
        // The next attempt is due while everything ends.
        whenClosed = () -> await().during(RETRY.multipliedBy(2)).until(() -> true);

        manager.stop();

        await().atMost(PATIENCE)
                .until(() -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().equals("bridge-manager")));
        assertThat(isRunning("a")).isFalse();
    }

    @Test
    void countsTheStoredBacklogOnceAcrossStartRetries() {
        storeMessages(3, queueOf("a"));
        broken.add("a/1");
        manager(bridge("a", "buffer_pool_size = 2"));
        manager.start();
        await().atMost(PATIENCE).until(() -> problem("a").isPresent());
        assertThat(snapshot("a").counts().enqueue()).isEqualTo(3);

        reconfigure(bridge("a", "buffer_pool_size = 2", "keepalive_s = 7"));
        broken.clear();

        awaitRunning("a");
        assertThat(snapshot("a").counts().enqueue()).isEqualTo(3);
        assertThat(snapshot("a").counts().dequeue()).isZero();
    }

    @Test
    void appliesChangesMadeBeforeItsStart() {
        manager(bridge("a"), bridge("b"), bridge("c"));

        Reload reload = reconfigure(bridge("a", "pool_size = 3"), bridge("b", "enable = false"), bridge("d"));
        assertThat(reload.outcome()).isEqualTo(Reload.Outcome.APPLIED);
        manager.start();

        awaitRunning("a", "d");
        assertThat(manager.bridges()).extracting(BridgeSnapshot::name).containsExactly("a", "b", "d");
        assertThat(snapshot("a").connectors()).hasSize(3);
        assertThat(snapshot("b").enabled()).isFalse();
    }

    @Test
    void rebuildsOnlyTheChangedBridgesInParallel() {
        manager(bridge("a"), bridge("b"), bridge("c"));
        manager.start();
        awaitRunning("a", "b", "c");
        CyclicBarrier bothClose = new CyclicBarrier(2);
        whenClosed = () -> waitFor(bothClose);

        Reload reload = reconfigure(bridge("a", "keepalive_s = 7"), bridge("b", "keepalive_s = 7"), bridge("c"));

        assertThat(reload.outcome()).isEqualTo(Reload.Outcome.APPLIED);
        assertThat(bothClose.isBroken()).isFalse();
        assertThat(isRunning("a") && isRunning("b") && isRunning("c")).isTrue();
    }

    @Test
    void startsABridgeOnlyAfterItsPreviousRunHasStopped() {
        manager(Duration.ofMillis(50), bridge("a"), bridge("b"));
        manager.start();
        awaitRunning("a", "b");
        CountDownLatch mayClose = new CountDownLatch(1);
        whenClosed = () -> waitFor(mayClose);

        Reload rebuilt = reconfigure(bridge("a", "buffer_pool_size = 2"), bridge("b"));
        Reload removed = reconfigure(bridge("b"));
        Reload returned = reconfigure(bridge("a", "buffer_pool_size = 3"), bridge("b"));

        assertThat(rebuilt.problems()).singleElement().asString().contains("has not ended yet");
        assertThat(removed.outcome()).isEqualTo(Reload.Outcome.APPLIED);
        assertThat(returned.problems()).singleElement().asString().contains("has not ended yet");
        assertThat(queueOf("a").resolve("surplus-1000-0")).doesNotExist();
        mayClose.countDown();
        awaitRunning("a");
    }

    @Test
    void aRenamedBridgeTakesOverItsBacklog() {
        storeMessages(5, queueOf("a"));
        manager(bridge("a"));
        manager.start();
        awaitRunning("a");
        assertThat(queued("a")).isEqualTo(5);

        reconfigure(bridge("b", "renamed_from = a"));

        awaitRunning("b");
        assertThat(queued("b")).isEqualTo(5);
        assertThat(queueOf("a")).doesNotExist();
        assertThat(manager.orphans()).isEmpty();
    }

    @Test
    void aBridgeThatWasRenamedTooEarlyTakesOverTheOrphanedBacklog() {
        storeMessages(5, queueOf("a"));
        manager(bridge("a"));
        manager.start();
        awaitRunning("a");
        reconfigure(bridge("b"));
        awaitRunning("b");
        assertThat(queued("b")).isZero();

        reconfigure(bridge("b", "renamed_from = a"));

        awaitRunning("b");
        assertThat(queued("b")).isEqualTo(5);
        assertThat(queueOf("a")).doesNotExist();
    }

    @Test
    void aPausedBridgeStaysPausedUnderANewName() {
        manager(bridge("a"));
        manager.start();
        awaitRunning("a");
        manager.pause("a", Pause.UNATTRIBUTED);

        reconfigure(bridge("b", "renamed_from = a"));

        awaitRunning("b");
        assertThat(manager.bridges())
                .singleElement()
                .matches(bridge -> bridge.name().equals("b") && bridge.paused());
    }

    @Test
    void theCopiesOfARemovedBridgeAreCountedAndCanBeAdopted() {
        storeCopies(4, System.currentTimeMillis());
        manager(bridge("a", "queue.keep_delivered = 1h"));
        manager.start();
        awaitRunning("a");

        reconfigure(bridge("b"));

        assertThat(manager.orphanedMessages("a")).isZero();
        assertThat(manager.orphanedCopies("a")).isEqualTo(4);
        reconfigure(bridge("b", "renamed_from = a", "queue.keep_delivered = 1h"));
        awaitRunning("b");
        assertThat(manager.replays("b").orElseThrow().kept().messages()).isEqualTo(4);
    }

    @Test
    void theCopiesOfARemovedBridgeExpire() {
        manager(bridge("a", "queue.keep_delivered = 1h"));
        manager.start();
        awaitRunning("a");
        manager.stop();
        configurations.close();
        storeCopies(4, System.currentTimeMillis() - Duration.ofHours(2).toMillis());
        storeCopies(3, System.currentTimeMillis());

        manager();
        manager.start();

        // Counting closes the log, so the expiry has to resume each time.
        await().atMost(PATIENCE).until(() -> manager.orphanedCopies("a") == 3);
    }

    @Test
    void anOrphanLosesItsEmptyLogOfCopiesAndKeepsItsBacklog() {
        storeMessages(5, queueOf("a"));
        storeCopies(4, 1);
        new DiskCatalog(directory.resolve("data"))
                .write(
                        "bridge.kept/a.properties",
                        "#version=1\nkeep_delivered_ms=3600000\n".getBytes(StandardCharsets.UTF_8),
                        Catalog.Durability.DURABLE);
        new BridgeDirectories(directory.resolve("data"), Disk.REAL).register(DiskLogStore.id(queueOf("a")), "a");
        manager();
        manager.start();

        await().atMost(PATIENCE).until(() -> {
            ownershipChanged.run();
            return Files.notExists(queueOf("a").resolve("delivered"));
        });

        assertThat(manager.orphanedMessages("a")).isEqualTo(5);
    }

    private void storeCopies(int count, long deliveredAtMillis) {
        BridgeDirectories directories = new BridgeDirectories(directory, Disk.REAL);
        LogId root = DiskLogStore.id(queueOf("a"));
        if (!directories.exists(root)) {
            directories.prepare(root, 1);
        }
        try (PartitionQueue queue = StoreFutures.await(queues.begin(
                directories.delivered(root),
                new PartitionId("a", 0),
                PartitionSettings.UNLIMITED,
                new QueueCounters()))) {
            for (int i = 0; i < count; i++) {
                queue.append(
                        new ApplicationMessage(
                                "t", new byte[0], Qos.AT_LEAST_ONCE, false, deliveredAtMillis, MessageProperties.NONE),
                        "0",
                        new Unwatched());
            }
        }
    }

    private long queued(String bridge) {
        return snapshot(bridge).buffered();
    }

    private void manager(String... bridges) {
        manager(Duration.ofSeconds(20), bridges);
    }

    private void manager(Duration stopLimit, String... bridges) {
        write(bridges);
        configurations = ConfigurationInFile.of(directory.resolve("bridges.conf"), directory.resolve("data"));
        BridgeContext parts = new BridgeContext(
                (path, id, settings, counters) -> {
                    if (broken.contains(id.bridge()) || broken.contains(id.toString())) {
                        throw new IllegalStateException("broken on purpose");
                    }
                    return queues.begin(path, id, settings, counters).thenApply(this::watched);
                },
                engine(),
                new SessionStore(new DiskCatalog(directory), "data/local-sessions.properties"),
                new Flows(context.getBean(IntegrationFlowContext.class)),
                new SimpleMeterRegistry(),
                configurations.properties()::isComplete,
                System::nanoTime,
                InstantSource.system(),
                network,
                new RemoteLinks(),
                HoldLimits.of(MemoryBudget.OF_PROCESS),
                new RunningSources(configurations::current, bridge -> true),
                task -> new Thread(task).start(),
                InstantSource.system());
        manager = new BridgeManager(configurations.properties(), parts, new Times(RETRY, stopLimit));
    }

    /** The disk engine, with an ownership that the test controls. */
    private Engine engine() {
        Engine disk = new DiskEngine(configurations.current(), InstantSource.system());
        Ownership ownership = new Ownership() {
            @Override
            public boolean isLocal(LogId unit) {
                return owned;
            }

            @Override
            public void watch(Runnable changed) {
                ownershipChanged = changed;
            }
        };
        return (Engine) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Engine.class},
                (proxy, method, arguments) ->
                        method.getName().equals("ownership") ? ownership : method.invoke(disk, arguments));
    }

    /** In the first of two partitions. */
    private void storeMessages(int count, Path bridge) {
        BridgeLogs.Layout layout = new BridgeDirectories(directory, Disk.REAL).prepare(DiskLogStore.id(bridge), 2);
        PartitionSettings settings = new PartitionSettings(1 << 20, 1 << 20, false);
        try (PartitionQueue queue = StoreFutures.await(
                queues.begin(layout.current().get(0), new PartitionId("a", 0), settings, new QueueCounters()))) {
            for (int i = 0; i < count; i++) {
                queue.append(
                        new ApplicationMessage("t", new byte[0], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE),
                        new Unwatched());
            }
        }
    }

    /** Closing stores what was given. */
    private record Unwatched() implements AppendListener {

        @Override
        public void stored() {}

        @Override
        public void failed(StorageException reason) {
            throw reason;
        }
    }

    private PartitionQueue watched(PartitionQueue queue) {
        return (PartitionQueue) Proxy.newProxyInstance(
                PartitionQueue.class.getClassLoader(),
                new Class<?>[] {PartitionQueue.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("close")) {
                        whenClosed.run();
                    }
                    try {
                        return method.invoke(queue, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private Reload reconfigure(String... bridges) {
        write(bridges);
        return configurations.reload().join();
    }

    private void write(String... bridges) {
        try {
            Files.writeString(
                    directory.resolve("bridges.conf"), """
                        local { server = "%s" }
                        remotes { r { server = "%s" } }
                        bridges { %s }
                        """.formatted(nobody, nobody, String.join("\n", bridges)));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static String bridge(String name, String... more) {
        return """
            %s { remote = r, filter_topic = "site/#", remote_topic = "far/${topic}", pool_size = 1
                 buffer_pool_size = 1
                 %s }\
            """.formatted(name, String.join("\n", more));
    }

    private void preventNotes() throws IOException {
        Files.createDirectory(directory.resolve("data/queue-directories.properties.new"));
    }

    private void permitNotes() throws IOException {
        Files.delete(directory.resolve("data/queue-directories.properties.new"));
    }

    private void awaitRunning(String... bridges) {
        for (String bridge : bridges) {
            await(bridge + " runs").atMost(PATIENCE).until(() -> isRunning(bridge));
        }
    }

    private boolean isRunning(String bridge) {
        return !snapshot(bridge).connectors().isEmpty();
    }

    private Optional<String> problem(String bridge) {
        return manager.all().values().stream()
                .filter(slot -> slot.settings().name().equals(bridge))
                .flatMap(slot -> Optional.ofNullable(slot.problem()).stream())
                .findFirst();
    }

    private BridgeSnapshot snapshot(String bridge) {
        List<BridgeSnapshot> found = manager.bridges().stream()
                .filter(snapshot -> snapshot.name().equals(bridge))
                .toList();
        assertThat(found).hasSize(1);
        return found.get(0);
    }

    private Path queueOf(String bridge) {
        return directory.resolve("data/emqx_bridge_mqtt_dq").resolve(bridge);
    }

    private static void waitFor(CyclicBarrier barrier) {
        try {
            barrier.await(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException | BrokenBarrierException | TimeoutException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void waitFor(CountDownLatch latch) {
        try {
            assertThat(latch.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
