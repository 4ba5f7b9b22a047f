package dev.mqttdq.ingress.batch;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.BatchStats;
import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.batch.Receipt;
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
import dev.mqttdq.status.Warning;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.partition.PartitionQueues;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.ScriptedPeer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The receiver of batched links on a small partition that nothing drains. */
class UnbatcherIT {

    private static final long LIMIT = 2 << 20;

    private final ScriptedPeer source = ScriptedPeer.started();
    private final Network network = new Network();
    private final SerialLoop loop = new SerialLoop("ingress", System::nanoTime);
    private final QueueCounters counters = new QueueCounters();
    private final SourceMonitor monitor = new SourceMonitor("b", System::nanoTime);
    private final AtomicReference<BatchStats> stats = new AtomicReference<>(BatchStats.NONE);
    private final AtomicLong skippedSeconds = new AtomicLong();
    private PartitionQueue partition;
    private Unbatcher unbatcher;
    private long number;
    private InstantSource clock;
    private Path directory;
    private DiskCatalog catalog;
    private Unbatcher.DeadLetterSink deadLetters = (batch, cause, whenDone) -> whenDone.run();

    @BeforeEach
    void start(@TempDir Path temporary) {
        directory = temporary;
        clock = () -> Instant.now().plusSeconds(skippedSeconds.get());
        partition = StoreFutures.await(new PartitionQueues(new DiskLogStore(clock), clock, System::nanoTime)
                .begin(
                        DiskLogStore.id(directory.resolve("0")),
                        new PartitionId("b", 0),
                        new PartitionSettings(LIMIT, LIMIT, true),
                        counters));
        catalog = new DiskCatalog(directory);
        startUnbatcher();
    }

    private void startUnbatcher() {
        unbatcher = new Unbatcher(
                LocalSubscription.of(
                        "b",
                        null,
                        BridgeSettingsBuilder.to(source.port()).build(directory).remote(),
                        new Selection(TopicFilters.of("#"), TopicFilters.of(), 0, null, true),
                        new LocalSubscription.Instance("node", null),
                        new SessionStore(catalog, "sessions.properties")),
                null,
                new Unbatcher.Target(
                        List.of(partition),
                        new EnqueueCounter("b", counters, (message, latency) -> {}, System::nanoTime),
                        (batch, cause, whenDone) -> deadLetters.keep(batch, cause, whenDone),
                        more -> stats.accumulateAndGet(more, BatchStats::plus),
                        monitor),
                catalog,
                new ClientRuntime(loop, network, clock));
        unbatcher.limitPartitionsTo(LIMIT);
        unbatcher.listenOnly(false);
        unbatcher.start();
    }

    @AfterEach
    void stop() throws InterruptedException {
        unbatcher.stop();
        partition.close();
        loop.close();
        network.close();
        source.close();
    }

    @Test
    void aFullReceiverConfirmsOnlyWhatItKeepsAndLeavesRoomForOtherSites() {
        receive("quiet", true, null, 0, List.of("alarm"));
        for (long first = 0; first < 400; first += 50) {
            receive("flood", true, first == 0 ? null : first - 1, first, Collections.nCopies(50, "x".repeat(10_000)));
        }
        receive("quiet", true, 0L, 1, List.of("alarm"));

        await().until(() -> confirmed("quiet") == 2);
        assertThat(stored()).filteredOn("alarm"::equals).hasSize(2);
        assertThat(confirmed("flood")).isPositive().isLessThan(400).isEqualTo(stored().size() - 2);
        assertThat(counters.dequeue()).as("dropped").isZero();
        assertThat(monitor.warnings()).extracting(Warning::message).anyMatch(text -> text.contains("is full"));

        long next = confirmed("flood");
        List<Long> offsets = browse().stream().map(StoredMessage::offset).toList();
        partition.delete(offsets).join();
        await().until(() -> partition.snapshot().messages() == 0);
        receive("flood", true, null, next, List.of("resent"));
        await().until(() -> confirmed("flood") == next + 1);
        assertThat(stored()).containsExactly("resent");
    }

    @Test
    void aDelayedBatchDoesNotFollowTheMessageThatReplacedIt() {
        receive("site", true, null, 0, List.of("locked"));
        receive("site", true, null, 2, List.of("closed"));

        receive("site", true, 0L, 1, List.of("open"));

        assertThat(stored()).containsExactly("locked", "closed");
        assertThat(stats.get()).extracting(BatchStats::duplicates).isEqualTo(1L);
    }

    @ParameterizedTest(name = "before the positions were saved: {0}")
    @ValueSource(booleans = {false, true})
    void aDelayedBatchStaysReplacedAfterARestart(boolean crashed) throws InterruptedException {
        receive("site", true, null, 0, List.of("locked"));
        byte[] before = catalog.read(PositionLog.snapshotKey("b")).orElseThrow();
        receive("site", true, null, 2, List.of("closed"));
        unbatcher.stop();
        if (crashed) {
            catalog.write(PositionLog.snapshotKey("b"), before, Catalog.Durability.DURABLE);
        }
        startUnbatcher();

        receive("site", true, 0L, 1, List.of("open"));

        assertThat(stored()).containsExactly("locked", "closed");
    }

    @Test
    void plainMessagesOnABatchTopicShareOneCommit() {
        receive("site", true, null, 0, List.of("first"));
        List<Runnable> writing = new CopyOnWriteArrayList<>();
        deadLetters = (batch, cause, whenDone) -> writing.add(whenDone);

        loop.execute(() -> IntStream.range(0, 500)
                .forEach(index -> unbatcher.submit(
                        message("other", "plain".getBytes(UTF_8)),
                        AppendListener.of(new CompletableFuture<>()),
                        false)));

        await().until(() -> writing.size() == 500);
        writing.forEach(Runnable::run);
        receive("site", true, 0L, 1, List.of("second"));
        await().until(() -> confirmed("site") == 2);
    }

    @Test
    void anErrorInACommitIsKeptByTheLoop() {
        Error error = new StackOverflowError("thrown on purpose");
        deadLetters = (batch, cause, whenDone) -> {
            throw error;
        };

        unbatcher.submit(message("site", new byte[1]), AppendListener.of(new CompletableFuture<>()), false);

        await().until(() -> error.equals(loop.error()));
    }

    @Test
    void aDelayedBatchWithoutReceiptsIsStoredBecauseNobodyResendsIt() {
        receive("site", true, null, 1, List.of("later"));

        receive("site", false, null, 0, List.of("earlier"));

        assertThat(stored()).containsExactly("later", "earlier");
    }

    @Test
    void warnsIfTheSenderGoesOnAfterAGapReportBecauseAnotherReceiverConfirms() {
        receive("site", true, 4L, 5, List.of("discarded"));
        assertThat(monitor.warnings()).isEmpty();

        skippedSeconds.set(60);
        receive("site", true, 5L, 6, List.of("discarded"));

        assertThat(monitor.warnings()).extracting(Warning::kind).containsExactly("batch_lost");
        assertThat(stats.get())
                .extracting(BatchStats::gaps, BatchStats::discarded)
                .containsExactly(2L, 2L);
    }

    private void receive(String site, boolean receipts, @Nullable Long after, long first, List<String> texts) {
        BatchHeader.Section section =
                new BatchHeader.Section("s", after, List.of(new PositionRange(first, first + texts.size() - 1)));
        byte[] payload = BatchCodec.encode(new BatchCodec.Batch(
                new BatchHeader(++number, receipts, List.of(section)),
                texts.stream().map(text -> message("t", text.getBytes(UTF_8))).toList()));
        CompletableFuture<Void> acknowledged = new CompletableFuture<>();
        unbatcher.submit(message(site, payload), AppendListener.of(acknowledged), false);
        acknowledged.orTimeout(60, TimeUnit.SECONDS).join();
    }

    private static ApplicationMessage message(String topic, byte[] payload) {
        return new ApplicationMessage(topic, payload, Qos.AT_LEAST_ONCE, true, 0, MessageProperties.NONE);
    }

    /** The position after the highest one that a receipt for this site has confirmed. */
    private long confirmed(String site) {
        return source.received(PUBLISH).stream()
                .filter(packet -> packet.topic().equals(Receipt.topic(site)))
                .flatMap(packet -> Receipt.decode(packet.payload()).streams().stream())
                .mapToLong(entry -> entry.stored() == null ? 0 : entry.stored().last() + 1)
                .max()
                .orElse(0);
    }

    private List<StoredMessage> browse() {
        return partition.browse(0, 1_000, Long.MAX_VALUE).join();
    }

    /** The start of each payload. */
    private List<String> stored() {
        return browse().stream()
                .map(stored -> stored.message().payload())
                .map(payload -> new String(Arrays.copyOf(payload, Math.min(10, payload.length)), UTF_8))
                .toList();
    }
}
