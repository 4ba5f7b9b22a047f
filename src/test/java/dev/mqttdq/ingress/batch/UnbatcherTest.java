package dev.mqttdq.ingress.batch;

import static dev.mqttdq.store.QueueFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.ingress.EnqueueCounter;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.store.disk.log.FaultyDisk;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A message's key is the only record of its position until the catalog has it. Without receipts, nothing connects. */
class UnbatcherTest {

    private final Network network = new Network();
    private final SerialLoop loop = new SerialLoop("ingress", System::nanoTime);
    private final FaultyDisk disk = new FaultyDisk();
    private final CompletableFuture<Void> mayWrite = new CompletableFuture<>();

    private Path directory;
    private QueueFixture partition;
    private PartitionQueue queue;
    private Catalog catalog;
    private Unbatcher unbatcher;

    @BeforeEach
    void start(@TempDir Path temporary) {
        directory = temporary;
        partition = QueueFixture.open(directory.resolve("0"));
        queue = partition.queue;
        catalog = new DiskCatalog(directory, disk);
        startUnbatcher();
        await(receive(0, "first"));
    }

    private void startUnbatcher() {
        unbatcher = new Unbatcher(
                LocalSubscription.of(
                        "b",
                        null,
                        BridgeSettingsBuilder.to("127.0.0.1", 1)
                                .build(directory)
                                .remote(),
                        new Selection(TopicFilters.of("#"), TopicFilters.of(), 0, null, true),
                        new LocalSubscription.Instance("node", null),
                        new SessionStore(catalog, "sessions.properties")),
                null,
                new Unbatcher.Target(
                        List.of(queue),
                        new EnqueueCounter("b", partition.counters, (message, latency) -> {}, System::nanoTime),
                        (batch, cause, whenDone) -> whenDone.run(),
                        stats -> {},
                        new SourceMonitor("b", System::nanoTime)),
                catalog,
                new ClientRuntime(loop, network, InstantSource.system()));
        unbatcher.start();
    }

    @AfterEach
    void stop() throws InterruptedException {
        mayWrite.complete(null);
        unbatcher.stop();
        partition.close();
        loop.close();
        network.close();
    }

    private CompletableFuture<Void> receive(long position, String text) {
        BatchHeader.Section section =
                new BatchHeader.Section("s", null, List.of(new PositionRange(position, position)));
        byte[] payload = BatchCodec.encode(new BatchCodec.Batch(
                new BatchHeader(position + 1, false, List.of(section)), List.of(QueueFixture.message(text))));
        CompletableFuture<Void> acknowledged = new CompletableFuture<>();
        unbatcher.submit(
                new ApplicationMessage("site", payload, Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE),
                AppendListener.of(acknowledged),
                false);
        return acknowledged;
    }

    @Test
    void holdsAMessageBackUntilItsPositionIsSaved() {
        partition.publish(partition.take(1));
        CompletableFuture<Void> writing = new CompletableFuture<>();
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void beforeForce(Path file) {
                writing.complete(null);
                await(mayWrite);
            }
        });
        CompletableFuture<List<StoredMessage>> poll = partition.pollAsync(1, Long.MAX_VALUE);

        CompletableFuture<Void> acknowledged = receive(1, "second");
        await(writing);

        assertThat(partition.settledSnapshot().messages()).isOne();
        assertThat(poll).isNotDone();
        assertThat(acknowledged).isNotDone();
        mayWrite.complete(null);
        assertThat(await(poll)).extracting(QueueFixture::text).containsExactly("second");
        await(acknowledged);
    }

    /** Stores a second message, and leaves the catalog as a crash before its write would. */
    private void crashBeforeSaving() throws InterruptedException {
        byte[] saved = catalog.read(PositionLog.snapshotKey("b")).orElseThrow();
        await(receive(1, "second"));
        unbatcher.stop();
        catalog.write(PositionLog.snapshotKey("b"), saved, Catalog.Durability.DURABLE);
    }

    @Test
    void keepsHoldingAMessageBackWhileItsPositionCannotBeRead() throws InterruptedException {
        crashBeforeSaving();
        AtomicBoolean readable = new AtomicBoolean();
        Semaphore failedReads = new Semaphore(0);
        queue = (PartitionQueue) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {PartitionQueue.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("browse") && !readable.get()) {
                        failedReads.release();
                        return CompletableFuture.failedFuture(
                                new StorageException(StorageException.Kind.IO, "not open yet"));
                    }
                    return method.invoke(partition.queue, arguments);
                });

        startUnbatcher();
        assertThat(failedReads.tryAcquire(2, 60, TimeUnit.SECONDS)).isTrue();

        assertThat(partition.poll(10)).extracting(QueueFixture::text).containsExactly("first");
        readable.set(true);
        await(receive(1, "second"));
        assertThat(partition.takeAll()).extracting(QueueFixture::text).containsExactly("second");
    }

    @Test
    void recoversUnsavedPositionsFromTheStoredMessages() throws InterruptedException {
        crashBeforeSaving();

        startUnbatcher();
        await(receive(1, "second"));
        await(receive(2, "third"));

        assertThat(partition.takeAll()).extracting(QueueFixture::text).containsExactly("first", "second", "third");
    }
}
