package dev.mqttdq.store.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.store.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SettledOffsetsTest {

    @Test
    void lowWaterMarkNeverPassesAnUnsettledOffset() {
        SettledOffsets settled = new SettledOffsets(0);

        settled.add(1, 2);
        settled.add(2, 3);
        assertThat(settled.low()).isZero();

        settled.add(0, 1);
        assertThat(settled.low()).isEqualTo(3);
    }

    @Test
    void addReportsNewlySettledOffsets() {
        SettledOffsets settled = new SettledOffsets(5);

        assertThat(settled.add(3, 8)).isEqualTo(3);
        assertThat(settled.add(10, 12)).isEqualTo(2);
        assertThat(settled.add(7, 13)).isEqualTo(3);
        assertThat(settled.add(12, 13)).isZero();
        assertThat(settled.low()).isEqualTo(13);
    }

    @Test
    void findsTheNextUnsettledOffset() {
        SettledOffsets settled = new SettledOffsets(2);
        settled.add(4, 6);

        assertThat(settled.next(0)).isEqualTo(2);
        assertThat(settled.next(3)).isEqualTo(3);
        assertThat(settled.next(4)).isEqualTo(6);
        assertThat(settled.nextSettled(2)).isEqualTo(4);
        assertThat(settled.nextSettled(6)).isEqualTo(Long.MAX_VALUE);
    }

    @RepeatedTest(20)
    void agreesWithAPlainSet(RepetitionInfo repetition) {
        Random random = new Random(repetition.getCurrentRepetition());
        SettledOffsets settled = new SettledOffsets(0);
        TreeSet<Long> model = new TreeSet<>();
        for (int step = 0; step < 200; step++) {
            long from = random.nextInt(300);
            long to = from + 1 + random.nextInt(10);
            long expected = 0;
            for (long offset = from; offset < to; offset++) {
                expected += model.add(offset) ? 1 : 0;
            }

            assertThat(settled.add(from, to)).isEqualTo(expected);
            assertThat(settled.count(50, 250)).isEqualTo(model.subSet(50L, 250L).size());
            assertThat(settled.contains(from + 20)).isEqualTo(model.contains(from + 20));
        }

        assertThat(settled.encode()).hasSize(settled.encodedBytes());
        SettledOffsets copy = SettledOffsets.decode(settled.encode());
        assertThat(copy.low()).isEqualTo(settled.low());
        for (long offset = 0; offset < 320; offset++) {
            assertThat(copy.contains(offset)).isEqualTo(model.contains(offset));
        }
    }

    @Test
    void rejectsTruncatedBytes() {
        byte[] encoded = new SettledOffsets(3).encode();

        assertThatThrownBy(() -> SettledOffsets.decode(Arrays.copyOf(encoded, 5)))
                .isInstanceOf(StorageException.class);
    }

    @Test
    void countsGapsAndFindsRangesAcrossChunksOfTheBitmap() {
        Random random = new Random(1);
        long base = (1L << 32) - 500;
        SettledOffsets settled = new SettledOffsets(0);
        BitSet model = new BitSet();
        for (int step = 0; step < 500; step++) {
            int from = 1 + random.nextInt(1_000);
            int to = from + 1 + random.nextInt(8);
            model.set(from, to);
            settled.add(base + from, base + to);
            int probe = random.nextInt(1_000);
            assertThat(settled.next(base + probe)).isEqualTo(base + model.nextClearBit(probe));
            assertThat(settled.gaps())
                    .isEqualTo(model.stream().filter(bit -> !model.get(bit - 1)).count());
        }
        settled.add(1, 1L << 60);
        assertThat(settled.gaps()).isOne();
    }

    @Test
    @Tag("slow")
    void fiveMillionGapsTakeLittleSpace() {
        byte[] encoded = everySecond(0, 5_000_000).encode();

        assertThat(encoded.length).isLessThan(3 << 20);
        assertThat(SettledOffsets.decode(encoded).count(0, 10_000_000)).isEqualTo(5_000_000);
    }

    @Test
    void readsAndWritesVersion2() throws IOException {
        long low = (1L << 31) - 100;
        byte[] stored = Files.readAllBytes(Path.of("src/test/upgrade/settled-offsets-2.bin"));

        SettledOffsets settled = SettledOffsets.decode(stored);

        assertThat(settled.gaps()).isEqualTo(20_000);
        assertThat(LongStream.range(low, low + 40_000))
                .allMatch(offset -> settled.contains(offset) == (offset % 2 == 1));
        assertThat(everySecond(low, 20_000).encode()).isEqualTo(stored);
        assertThatThrownBy(() -> SettledOffsets.decode(Arrays.copyOf(stored, 1_000)))
                .isInstanceOf(StorageException.class);
    }

    private static SettledOffsets everySecond(long low, int gaps) {
        SettledOffsets settled = new SettledOffsets(low);
        LongStream.range(0, gaps).forEach(gap -> settled.add(low + 2 * gap + 1, low + 2 * gap + 2));
        return settled;
    }
}
