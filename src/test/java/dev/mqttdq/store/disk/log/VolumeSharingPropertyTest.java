package dev.mqttdq.store.disk.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSettings.Growth;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The real limits and headroom over logs that are only numbers, so that volumes of 128 MB to 4 TB fit into a test.
 * A log acts only when it receives a message or its own timer is due, and a third of the volumes free deleted files
 * late. {@link AutomaticLimitTest} shows that real logs drop, and count, what these limits ask for.
 */
class VolumeSharingPropertyTest {

    private static final long MB = 1 << 20;
    private static final long GB = 1L << 30;
    private static final long DEAD_LETTER_FLOOR = 64 * MB;
    private static final long ALARM = 200_000;
    private static final long COMMIT_MILLIS = 30_000;

    private final List<Log> logs = new ArrayList<>();
    private long total;
    private long neighbour;
    private long own;

    /** Whether deleted segments keep their space until the next commit of the file system, as on btrfs. */
    private boolean freesLate;

    private long deletedBytes;
    private long millis = Instant.parse("2027-01-01T00:00:00Z").toEpochMilli();

    private final InstantSource clock = () -> Instant.ofEpochMilli(millis);
    private final VolumePressure pressure = new VolumePressure(clock, Long.MAX_VALUE);

    private final Disk disk = new Disk() {
        @Override
        public long totalBytes(Path any) {
            return total;
        }

        @Override
        public long usableBytes(Path any) {
            return free();
        }

        @Override
        public long reserveBytes(Path any) {
            return Math.min(RESERVE_BYTES, total / 32);
        }
    };

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("volume.seeds", 30));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void logsKeepTheirFloorsAndGiveWayAboveThem(int seed) {
        Random random = new Random(new Random(seed).nextLong());
        total = (long) (128 * MB * Math.pow(2, 15 * random.nextDouble()));
        int bridges = (int) Math.pow(51, random.nextDouble());
        for (int i = 0; i < bridges; i++) {
            logs.add(new Log(i % 7 == 6 ? Growth.SET_ASIDE : Growth.BACKLOG, random));
            if (random.nextInt(4) == 0) {
                logs.add(new Log(Growth.DEAD_LETTERS, random));
            }
        }
        if (random.nextBoolean()) {
            logs.add(tinySetAsideQueue(random));
        }
        freesLate = seed % 3 == 2;
        Log working = new Log(Growth.BACKLOG, random);

        for (int phase = 0; phase < 5; phase++) {
            neighbour =
                    random.nextInt(3) == 0 ? neighbour + free() : (long) ((neighbour + free()) * random.nextDouble());
            for (int step = 0; step < 25; step++) {
                tick();
                logs.forEach(Log::receive);
            }
            settle();

            assertThat(pressure.warning()).isNull();
            if (logs.stream().anyMatch(Log::isAboveItsFloorByASegment)) {
                assertThat(free()).isGreaterThanOrEqualTo(total / 20);
                assertThat(working.hasRoomFor(ALARM)).isTrue();
            }
        }
    }

    private Log tinySetAsideQueue(Random random) {
        Log log = new Log(Growth.SET_ASIDE, random);
        log.stepsToReceive = 0;
        log.store(10_000);
        log.store(10_000);
        log.enforce();
        return log;
    }

    /** Lets a second pass. */
    private void tick() {
        millis += 1_000;
        if (millis % COMMIT_MILLIS == 0) {
            deletedBytes = 0;
        }
    }

    /** Lets time pass until no log drops any more, and all that was deleted is free. */
    private void settle() {
        for (int quiet = 0; quiet < 3; ) {
            long before = own;
            tick();
            logs.stream().filter(Log::isDue).forEach(Log::enforce);
            quiet = own == before && deletedBytes == 0 ? quiet + 1 : 0;
        }
    }

    private long free() {
        return total - neighbour - own - deletedBytes;
    }

    private List<Log> sharing() {
        return logs.stream()
                .filter(log -> log.growth != Growth.SET_ASIDE && log.bytes > 0)
                .toList();
    }

    /** The size up to which all logs fit into three quarters of the volume, with this one as large as it. */
    private long fairShare(Log of) {
        List<Log> others = sharing().stream().filter(log -> !log.equals(of)).toList();
        long low = 0;
        for (long step = Long.highestOneBit(total); step > 0; step /= 2) {
            long size = low + step;
            long needed = size
                    + others.stream()
                            .mapToLong(log -> Math.min(size, log.bytes))
                            .sum();
            low = needed <= total / 4 * 3 ? size : low;
        }
        return low;
    }

    private final class Log implements AutomaticLimit.LogFiles {
        private final Growth growth;
        private final AutomaticLimit limit;
        private final Headroom headroom = new Headroom(new PartitionDirectory(Path.of("model"), disk), clock);
        private final long bytesPerStep;

        /** For each segment, its unsettled bytes and its file size. */
        private final Deque<long[]> segments = new ArrayDeque<>();

        private long bytes;
        private long fileBytes;
        private long dueAtMillis;
        private int stepsToReceive;

        Log(Growth growth, Random random) {
            this.growth = growth;
            stepsToReceive = growth == Growth.SET_ASIDE ? 30 : Integer.MAX_VALUE;
            bytesPerStep = (long) (total / 40.0 / Math.pow(100, random.nextDouble()));
            limit = new AutomaticLimit(this, () -> VolumeSpace.of(disk, Path.of("model")), pressure, clock);
            limit.configure(
                    switch (growth) {
                        case DEAD_LETTERS ->
                            PartitionSettings.ofQueue(
                                            false,
                                            true,
                                            new QueueLimits(Long.MAX_VALUE, DEAD_LETTER_FLOOR, Long.MAX_VALUE))
                                    .growing(growth);
                        case SET_ASIDE -> PartitionSettings.UNLIMITED.growing(growth);
                        default -> new PartitionSettings(100 * MB, GB, true).growing(growth);
                    });
        }

        boolean hasRoomFor(long more) {
            try {
                headroom.require(more, bytes);
                return true;
            } catch (StorageException e) {
                return false;
            }
        }

        /** A queue that is set aside receives nothing after the messages of its broker session. */
        void receive() {
            if (stepsToReceive-- > 0) {
                limit.check();
                if (hasRoomFor(bytesPerStep)) {
                    store(bytesPerStep);
                } else {
                    limit.writeRefused(bytesPerStep, false);
                }
                enforce();
            } else if (isDue()) {
                enforce();
            }
        }

        void store(long segmentBytes) {
            segments.add(new long[] {segmentBytes, segmentBytes});
            bytes += segmentBytes;
            fileBytes += segmentBytes;
            own += segmentBytes;
            limit.sizeChanged();
        }

        boolean isDue() {
            return millis >= dueAtMillis;
        }

        void enforce() {
            limit.check();
            long excess = bytes - limit.limit(0);
            if (excess > 0) {
                assertThat(bytes - excess).isGreaterThanOrEqualTo(promisedFloor());
                assertThat(free()).as("free space at a drop").isLessThan(total / 4 + bytesPerStep);
            }
            while (excess > 0) {
                long[] oldest = segments.getFirst();
                long dropped = Math.min(excess, oldest[0]);
                oldest[0] -= dropped;
                bytes -= dropped;
                excess -= dropped;
                if (oldest[0] == 0) {
                    limit.deleting("model", this::deleteOldest);
                }
            }
            limit.sizeChanged();
            long waitNanos = limit.nanosUntilCheck();
            dueAtMillis = waitNanos == Long.MAX_VALUE ? Long.MAX_VALUE : millis + waitNanos / 1_000_000;
        }

        private void deleteOldest() {
            long size = segments.removeFirst()[1];
            fileBytes -= size;
            own -= size;
            deletedBytes += freesLate ? size : 0;
        }

        /** As the manual states it. */
        private long promisedFloor() {
            return switch (growth) {
                case DEAD_LETTERS -> Math.max(free() / 20, DEAD_LETTER_FLOOR);
                case SET_ASIDE -> segments.getLast()[0];
                default ->
                    Math.max(free() / 10, Math.min(GB, total / 4 * 3 / sharing().size()));
            };
        }

        boolean isAboveItsFloorByASegment() {
            long floor = growth == Growth.DEAD_LETTERS
                    ? promisedFloor()
                    : Math.max(free() / 10, Math.min(GB, fairShare(this) + 4));
            return growth != Growth.SET_ASIDE && bytes - oldestShare() > floor;
        }

        @Override
        public long diskShare() {
            return bytes;
        }

        @Override
        public long oldestShare() {
            return segments.isEmpty() ? 0 : segments.getFirst()[0];
        }

        @Override
        public long fileBytes() {
            return fileBytes;
        }

        @Override
        public boolean awaitsDeletion() {
            return false;
        }
    }
}
