package dev.mqttdq.store.disk.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class HeadroomTest {

    private static final long MB = 1 << 20;
    private static final long BATCH = 10_000;

    private long free = 45 * MB;
    private Instant now = Instant.EPOCH;
    private final Disk disk = new Disk() {
        @Override
        public long usableBytes(Path directory) {
            return free;
        }

        @Override
        public long reserveBytes(Path directory) {
            return RESERVE_BYTES;
        }
    };

    @Test
    void aSmallBacklogThatDoesNotMoveUsesHalfOfTheSpace() {
        assertThat(fill(100)).isBetween(14 * MB, 15 * MB);
    }

    @Test
    void aLargeBacklogStopsFirst() {
        assertThat(fill(30 * MB)).isZero();
        assertThat(fill(MB)).isPositive();
    }

    @Test
    void severalBacklogsLeaveRoomForOneThatKeepsUp() {
        for (int log = 0; log < 12; log++) {
            fill(100);
        }
        assertThat(free - Disk.RESERVE_BYTES).isGreaterThan(2 * MB);
    }

    /** Appends a batch a minute and settles nothing. Returns the bytes that fitted. */
    private long fill(long backlog) {
        Headroom headroom = new Headroom(new PartitionDirectory(Path.of("partition"), disk), () -> now);
        for (long stored = 0; ; stored += BATCH) {
            try {
                headroom.require(BATCH, backlog + stored);
            } catch (StorageException e) {
                assertThat(e.kind()).isEqualTo(StorageException.Kind.FULL);
                return stored;
            }
            free -= BATCH;
            now = now.plusSeconds(60);
        }
    }
}
