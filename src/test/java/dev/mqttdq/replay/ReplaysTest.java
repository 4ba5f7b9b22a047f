package dev.mqttdq.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.feed.DeliveryRecord;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.replay.ReplayProgress.State;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.partition.PartitionQueues;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replay is done only if every message of its period was delivered. */
@Tag("slow")
@Tag("ci")
class ReplaysTest {

    private static final long START = Instant.parse("2026-01-15T10:00:00Z").toEpochMilli();
    private static final long HOUR = Duration.ofHours(1).toMillis();

    private final BridgeSettings settings =
            ConfigurationSources.valid("queue.keep_delivered = 2h", "").bridge();
    private final AtomicLong now = new AtomicLong(START);
    private final InstantSource clock = () -> Instant.ofEpochMilli(now.get());
    private final SerialLoop loop = new SerialLoop("replay", System::nanoTime);
    private final Network network = new Network();

    /** The number of replayed messages that the bridge drops before it delivers the others. */
    private final AtomicInteger toDrop = new AtomicInteger();

    private final List<Long> savedGaps = new CopyOnWriteArrayList<>();

    private volatile CompletableFuture<Boolean> saved = CompletableFuture.completedFuture(true);
    private volatile @Nullable String obstacle;
    private volatile long freeBytes = 1L << 40;
    private QueueFixture kept;
    private Replays replays;

    private final class Bridge implements Replays.Target {

        @Override
        public boolean excludes(String topic) {
            return false;
        }

        @Override
        public BridgeSettings settings() {
            return settings;
        }

        @Override
        public @Nullable String obstacle() {
            return obstacle;
        }

        @Override
        public boolean isCaughtUp() {
            return true;
        }

        @Override
        public boolean isSettledThrough(long arrivalMillis) {
            return true;
        }

        @Override
        public void append(ApplicationMessage message, String key, AppendListener listener) {
            if (toDrop.getAndDecrement() <= 0) {
                replays.published(new StoredMessage(0, message, key), DeliveryRecord.RECEIPT);
            }
            listener.stored();
        }

        @Override
        public long backlogBytes() {
            return 0;
        }

        @Override
        public OptionalLong freeBytes() {
            return OptionalLong.of(freeBytes);
        }

        @Override
        public boolean saveGap(long millis) {
            savedGaps.add(millis);
            return saved.join();
        }
    }

    @BeforeEach
    void open(@TempDir Path directory) {
        kept = QueueFixture.open(
                directory,
                DeliveredMessages.settings(settings.queue(), Long.MAX_VALUE),
                new PartitionQueues(new DiskLogStore(clock), clock, System::nanoTime));
        replays = new Replays("b", kept.queue, new Bridge(), new ClientRuntime(loop, network, clock));
    }

    @AfterEach
    void close() {
        saved.complete(true);
        loop.close();
        kept.close();
        network.close();
    }

    private void deliver(int messages) {
        for (int i = 0; i < messages; i++) {
            replays.published(
                    new StoredMessage(i, QueueFixture.message("m" + i).withArrival(now.get()), null),
                    DeliveryRecord.RECEIPT);
        }
    }

    private void awaitKept(int messages) {
        await().until(() -> kept.settledSnapshot().messages() == messages);
    }

    private void start(long fromMillis) {
        assertThat(replays.start(new ReplayRange(fromMillis, Long.MAX_VALUE, new TopicFilter("#")), null))
                .isTrue();
    }

    private ReplayProgress awaitEnd() {
        return await().until(replays::progress, progress -> !progress.state().isActive());
    }

    @Test
    void failsIfTheBridgeDropsAReplayedMessage() {
        deliver(20);
        awaitKept(20);
        toDrop.set(3);

        start(START);

        assertThat(awaitEnd())
                .extracting(ReplayProgress::state, ReplayProgress::delivered, ReplayProgress::reason)
                .containsExactly(State.FAILED, 17L, "3 were dropped or became dead letters");
    }

    @Test
    void sendsEveryMessageOfSeveralPages() {
        deliver(1_010);
        awaitKept(1_010);

        start(START);

        assertThat(awaitEnd())
                .extracting(ReplayProgress::state, ReplayProgress::delivered)
                .containsExactly(State.DONE, 1_010L);
    }

    @Test
    void messagesDoNotExpireWhileTheReplayWaits() {
        deliver(20);
        awaitKept(20);
        obstacle = "paused";
        start(START);
        await().until(() -> replays.progress().reason() != null);

        now.addAndGet(3 * HOUR);
        deliver(1);
        awaitKept(21);
        obstacle = null;

        assertThat(awaitEnd())
                .extracting(ReplayProgress::state, ReplayProgress::delivered)
                .containsExactly(State.DONE, 20L);
        replays.watchSpace();
        awaitKept(1);
    }

    @Test
    void failsIfThePeriodBeginsBeforeTheKeptMessages() {
        deliver(100);
        awaitKept(100);
        now.addAndGet(3 * HOUR);
        deliver(60);
        awaitKept(60);

        start(START);
        assertThat(awaitEnd())
                .extracting(ReplayProgress::state, ReplayProgress::delivered, ReplayProgress::reason)
                .containsExactly(State.FAILED, 60L, "older messages of this period are not kept");

        start(START + 3 * HOUR);
        assertThat(awaitEnd().state()).isEqualTo(State.DONE);
    }

    @Test
    void savesTheGapAheadOfSkippedCopies() {
        freeBytes = 100L << 20;
        replays.watchSpace();
        await().until(() -> replays.kept().problem() != null);

        deliver(5);

        await().untilAsserted(() -> assertThat(savedGaps).containsExactly(START + 60_000));
    }

    @Test
    void keepsEvictingWhileTheGapCannotBeSaved() {
        saved = new CompletableFuture<>();
        replays.delivered().noteEarlierGap(START);
        replays.watchSpace();
        await().until(() -> !savedGaps.isEmpty());

        freeBytes = 100L << 20;

        await().until(() -> replays.kept().problem() != null);
        assertThat(savedGaps).containsExactly(START);
    }

    @Test
    void aGapThatWasSavedAheadEndsWithTheRestart() {
        replays.delivered().noteEarlierGap(START + 60_000);

        assertThat(replays.delivered().completeFromMillis().join()).isEqualTo(START);
    }

    @Test
    void sendsOnlyWhatWasPreviewed() {
        deliver(5);
        awaitKept(5);
        ReplayRange range = new ReplayRange(START, START + HOUR, new TopicFilter("#"));
        DeliveredMessages.Span previewed = replays.delivered().span(range).join();
        deliver(3);
        awaitKept(8);

        replays.start(range, previewed);

        assertThat(awaitEnd())
                .extracting(ReplayProgress::state, ReplayProgress::delivered)
                .containsExactly(State.DONE, 5L);
    }

    @Test
    void countsAndExplainsCopiesThatHaveNoSpace() {
        freeBytes = 100L << 20;
        replays.watchSpace();
        await().until(() -> replays.kept().problem() != null);
        now.addAndGet(1);

        deliver(8);

        assertThat(replays.kept().skipped()).isEqualTo(8);
        assertThat(replays.kept().problem()).contains("less than 128 MB free");
        start(START);
        assertThat(awaitEnd().state()).isEqualTo(State.FAILED);
    }
}
