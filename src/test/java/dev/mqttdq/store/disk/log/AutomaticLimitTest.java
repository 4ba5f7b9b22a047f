package dev.mqttdq.store.disk.log;

import static dev.mqttdq.store.QueueFixture.MEGABYTE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSettings.Growth;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.partition.PartitionQueues;
import dev.mqttdq.testkit.InMemory;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Partitions with a guaranteed size of 2 MB, on a volume of 24 MB whose free space follows their files. */
@Execution(ExecutionMode.CONCURRENT)
class AutomaticLimitTest {

    private static final long VOLUME = 24 * MEGABYTE;
    private static final long GUARANTEED = 2 * MEGABYTE;
    private static final int PICTURE = 50_000;

    private static final PartitionSettings WRITTEN = new PartitionSettings(MEGABYTE, GUARANTEED, false);
    private static final PartitionSettings BACKLOG = WRITTEN.growing(Growth.BACKLOG);
    private static final PartitionSettings DEAD_LETTERS = new PartitionSettings(
                    MEGABYTE / 2,
                    Long.MAX_VALUE,
                    false,
                    PartitionSettings.Use.QUEUE,
                    new QueueLimits(Long.MAX_VALUE, GUARANTEED, Long.MAX_VALUE))
            .growing(Growth.DEAD_LETTERS);

    @TempDir(factory = InMemory.class)
    Path directory;

    private volatile long otherFiles;
    private volatile long quota = Long.MAX_VALUE;

    private volatile Duration clockLead = Duration.ZERO;

    /** Whether a deleted segment keeps its space, as on btrfs before a commit, or in a snapshot. */
    private volatile boolean keepsDeleted;

    private final AtomicLong keptBytes = new AtomicLong();

    private final Disk disk = new Disk() {
        /** Like root on ext4, other programs can use more than the volume offers. */
        @Override
        public long totalBytes(Path any) {
            return Math.max(VOLUME, usedBytes(any));
        }

        @Override
        public long usedBytes(Path any) {
            return otherFiles + keptBytes.get() + sizeOf(directory.toFile());
        }

        @Override
        public void delete(Path path) throws IOException {
            if (keepsDeleted && path.toString().endsWith(".seg")) {
                keptBytes.addAndGet(path.toFile().length());
            }
            Disk.super.delete(path);
        }

        @Override
        public long usableBytes(Path any) {
            return Math.max(0, VOLUME - usedBytes(any));
        }

        @Override
        public long reserveBytes(Path any) {
            return 64 * 1024;
        }

        @Override
        public FileChannel create(Path file) throws IOException {
            if (file.toString().endsWith(".seg") && sizeOf(directory.toFile()) > quota) {
                throw new IOException("Disk quota exceeded");
            }
            return Disk.super.create(file);
        }
    };

    private final DiskLogStore logs = new DiskLogStore(() -> Instant.now().plus(clockLead), disk);
    private final PartitionQueues queues = new PartitionQueues(logs, InstantSource.system(), System::nanoTime);

    @Test
    void aBacklogFillsThreeQuartersAndThenDropsAsMuchAsArrives() {
        try (QueueFixture queue = open("a", BACKLOG)) {
            append(queue, 250);
            assertThat(queue.counters.drop()).isZero();

            append(queue, 150);
            long kept = queue.settledSnapshot().messages();
            append(queue, 100);

            assertThat(queue.settledSnapshot().messages()).isBetween(kept - 2, kept + 10);
            assertThat(disk.usableBytes(directory)).isBetween(VOLUME / 4 - MEGABYTE, VOLUME / 4 + MEGABYTE);
            assertThat(queue.counters.drop(DropReason.OVERFLOW)).isEqualTo(queue.counters.drop());
        }
    }

    @Test
    void aWrittenLimitIgnoresTheRoom() {
        try (QueueFixture queue = open("a", WRITTEN)) {
            append(queue, 100);

            assertThat(queue.settledSnapshot().diskShare()).isLessThanOrEqualTo(GUARANTEED);
        }
    }

    @Test
    void withoutRoomTheGuaranteedSizeIsKept() {
        otherFiles = VOLUME * 3 / 4;
        try (QueueFixture queue = open("a", BACKLOG)) {
            append(queue, 100);

            assertThat(queue.settledSnapshot().diskShare()).isBetween(GUARANTEED - 2 * PICTURE, GUARANTEED);
        }
    }

    @Test
    void anotherProgramCutsNoBacklogAlsoAcrossARestart() {
        try (QueueFixture queue = open("a", BACKLOG)) {
            append(queue, 150);
            otherFiles = VOLUME / 2;
            append(queue, 5);
            assertThat(queue.settledSnapshot().messages()).isBetween(148L, 151L);
        }
        try (QueueFixture queue = open("a", BACKLOG)) {
            assertThat(queue.settledSnapshot().messages()).isBetween(148L, 151L);
            append(queue, 5);
            assertThat(queue.settledSnapshot().messages()).isBetween(146L, 152L);
        }
    }

    @Test
    void smallMessagesDoNotEachDropALargeOne() {
        try (QueueFixture queue = open("a", BACKLOG)) {
            append(queue, 150);
            otherFiles = VOLUME / 2;
            for (int i = 0; i < 100; i++) {
                queue.append("21.5");
            }
            queue.settledSnapshot();

            assertThat(queue.counters.drop()).isBetween(1L, 3L);
        }
    }

    @Test
    void aBacklogThatDrainsWithoutRoomDropsNothing() {
        try (QueueFixture queue = open("a", BACKLOG)) {
            append(queue, 150);
            otherFiles = VOLUME / 2;
            for (int i = 0; i < 10; i++) {
                queue.publish(queue.take(4));
                queue.settledSnapshot();
                append(queue, 2);
            }
            queue.settledSnapshot();

            assertThat(queue.counters.drop()).isZero();
        }
    }

    @Test
    void onAFullVolumeABacklogGivesWayDownToItsFloor() {
        try (QueueFixture queue = open("a", BACKLOG)) {
            append(queue, 150);

            otherFiles = VOLUME;

            await().until(() -> queue.queue.snapshot().diskShare() < GUARANTEED + MEGABYTE / 2);
            PartitionSnapshot left = queue.settledSnapshot();
            assertThat(left.diskShare()).isGreaterThanOrEqualTo(GUARANTEED);
            assertThat(queue.counters.drop(DropReason.OVERFLOW)).isEqualTo(150 - left.messages());
        }
    }

    @Test
    void aQueueThatIsSetAsideGivesWayBeforeALargerBacklog() {
        try (QueueFixture backlog = open("a", BACKLOG);
                QueueFixture setAside = open("b", WRITTEN.unbounded().growing(Growth.SET_ASIDE))) {
            append(backlog, 100);
            append(setAside, 60);

            otherFiles = disk.usableBytes(directory) - VOLUME / 40;

            await().until(() -> disk.usableBytes(directory) >= VOLUME / 20);
            assertThat(setAside.counters.drop(DropReason.OVERFLOW)).isBetween(1L, 40L);
            assertThat(backlog.counters.drop()).isZero();
        }
    }

    @Test
    void aTinyQueueThatIsSetAsideDoesNotKeepABacklogFromGivingWay() {
        PartitionSettings smallSegments = new PartitionSettings(128 * 1024, Long.MAX_VALUE, false);
        try (QueueFixture earlier = open("b", smallSegments)) {
            append(earlier, 4);
        }
        try (QueueFixture backlog = open("a", BACKLOG);
                QueueFixture setAside = open("b", smallSegments.growing(Growth.SET_ASIDE))) {
            append(backlog, 100);

            otherFiles = disk.usableBytes(directory) - VOLUME / 40;

            await().until(() -> disk.usableBytes(directory) >= VOLUME / 20);
            assertThat(setAside.counters.drop()).isPositive();
        }
    }

    @Test
    void aQueueThatIsSetAsideIsCutOnlyWhenAnotherMessageIsRefused() {
        try (QueueFixture bridge = open("a", BACKLOG);
                QueueFixture setAside = open("b", WRITTEN.unbounded().growing(Growth.SET_ASIDE))) {
            append(setAside, 100);

            otherFiles = disk.usableBytes(directory);
            clockLead = Duration.ofSeconds(2);
            assertThat(checked(setAside).messages()).isEqualTo(100);

            append(bridge, 1);
            assertThat(setAside.settledSnapshot().messages()).isBetween(40L, 99L);
        }
    }

    @Test
    void whatWasGivenUpCountsAsFreeUntilTheFileSystemFreesIt() {
        keepsDeleted = true;
        try (QueueFixture queue = open("a", BACKLOG)) {
            append(queue, 150);

            otherFiles = disk.usableBytes(directory) - VOLUME / 40;
            await().until(() -> keptBytes.get() >= VOLUME / 40);
            long kept = checked(queue).messages();
            keptBytes.set(0);
            clockLead = Duration.ofMinutes(2);

            assertThat(checked(queue).messages()).isEqualTo(kept).isGreaterThan(130);
            assertThat(logs.warnings()).isEmpty();
        }
    }

    @Test
    void droppingStopsWhileASnapshotKeepsTheSpace() {
        keepsDeleted = true;
        try (QueueFixture queue = open("a", BACKLOG)) {
            append(queue, 150);
            otherFiles = disk.usableBytes(directory) - VOLUME / 25;
            await().until(() -> keptBytes.get() >= VOLUME / 100);
            long kept = checked(queue).messages();

            clockLead = Duration.ofMinutes(2);
            append(queue, 3);

            assertThat(checked(queue).messages()).isEqualTo(kept + 3).isGreaterThan(140);
            assertThat(logs.warnings()).singleElement().asString().contains("snapshot");

            keptBytes.set(0);
            await().until(() -> logs.warnings().isEmpty());
        }
    }

    /** The state after the partition has had enough rounds to measure the volume and to drop several segments. */
    private static PartitionSnapshot checked(QueueFixture queue) {
        for (int round = 0; round < 20; round++) {
            queue.queue.reconfigure(queue.queue.settings());
            queue.settledSnapshot();
        }
        return queue.settledSnapshot();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aLargeBacklogGivesWayToTheGuaranteedSizeOfOthers() {
        PartitionSettings larger = new PartitionSettings(MEGABYTE / 4, 4 * GUARANTEED, false).growing(Growth.BACKLOG);
        try (QueueFixture large = open("a", larger);
                QueueFixture late = open("b", larger)) {
            append(large, 360);
            long dropped = large.counters.drop();

            append(late, 140);

            assertThat(late.counters.drop()).isZero();
            assertThat(large.counters.drop() - dropped).isBetween(10L, 140L);
        }
    }

    @Test
    void aQuotaCountsAsNoRoom() {
        quota = 6 * MEGABYTE;
        try (QueueFixture queue = open("a", BACKLOG)) {
            append(queue, 160);

            assertThat(queue.settledSnapshot().diskShare()).isBetween(quota - MEGABYTE, quota + MEGABYTE);
        }
    }

    @Test
    void publishersWaitOnlyWithoutRoom() {
        try (QueueFixture queue = open("a", BACKLOG.waitingWhenFull(true))) {
            append(queue, 100);
            otherFiles = VOLUME * 2 / 3;
            await().until(() -> queue.queue.snapshot().waitsAtLimit());
            CompletableFuture<Void> waiting = queue.appendAsync(QueueFixture.message(new byte[PICTURE]));

            otherFiles = 0;

            QueueFixture.await(waiting);
            assertThat(queue.counters.drop()).isZero();
        }
    }

    @Test
    void deadLettersYieldBeforeABacklog() {
        try (QueueFixture letters = open("dead", DEAD_LETTERS);
                QueueFixture backlog = open("a", BACKLOG)) {
            append(letters, 200);
            assertThat(letters.counters.drop()).isZero();

            append(backlog, 200);

            await().until(() -> letters.counters.drop(DropReason.LIMIT) > 0);
            assertThat(letters.settledSnapshot().messages()).isGreaterThan(120);
            assertThat(backlog.counters.drop()).isZero();
        }
    }

    @Test
    void deadLettersGrowWhileAQuarterIsFree() {
        otherFiles = VOLUME / 2;
        try (QueueFixture letters = open("dead", DEAD_LETTERS)) {
            append(letters, 105);

            assertThat(letters.settledSnapshot().messages()).isEqualTo(105);
            assertThat(disk.usableBytes(directory)).isBetween(VOLUME / 4, VOLUME * 3 / 10);
        }
    }

    @Test
    void deadLettersKeepTheirSizeWhileNoBacklogNeedsTheRoom() {
        try (QueueFixture letters = open("dead", DEAD_LETTERS)) {
            append(letters, 100);

            otherFiles = VOLUME * 2 / 3;
            append(letters, 1);

            assertThat(letters.settledSnapshot().messages()).isBetween(99L, 101L);
        }
    }

    @Test
    void onAFullVolumeDeadLettersKeepTheirFloor() {
        try (QueueFixture letters = open("dead", DEAD_LETTERS)) {
            append(letters, 100);

            otherFiles = VOLUME;

            await().until(() -> letters.queue.snapshot().liveBytes() <= GUARANTEED + MEGABYTE / 2);
            assertThat(letters.settledSnapshot().liveBytes()).isGreaterThan(GUARANTEED - 2 * PICTURE);
        }
    }

    private QueueFixture open(String name, PartitionSettings settings) {
        return QueueFixture.open(directory.resolve(name), settings, queues);
    }

    private static void append(QueueFixture queue, int pictures) {
        for (int i = 0; i < pictures; i++) {
            queue.append(QueueFixture.message(new byte[PICTURE]));
        }
    }

    private static long sizeOf(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(AutomaticLimitTest::sizeOf).sum();
    }
}
