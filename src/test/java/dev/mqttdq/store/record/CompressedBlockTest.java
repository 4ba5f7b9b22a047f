package dev.mqttdq.store.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StorageException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class CompressedBlockTest {

    private static final int DAMAGES_PER_SEED = 300;
    private static final int LENGTH_AT = 36;
    private static final int CHECKSUM_AT = 48;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    static LongStream seeds() {
        return LongStream.rangeClosed(1, 20);
    }

    private static Block block(List<byte[]> payloads) {
        BlockBuilder builder = new BlockBuilder(1_000, 50_000);
        for (byte[] payload : payloads) {
            builder.add(new Append(QueueFixture.message(payload), null, AppendListener.of(new CompletableFuture<>())));
        }
        return builder.build(1_700_000_000_000L);
    }

    /** Few different readings of one size, so that a damaged back-reference yields another valid record. */
    private static Block readings(Random random) {
        return block(IntStream.range(0, 20 + random.nextInt(1_000))
                .mapToObj(i -> ("21." + random.nextInt(10)).getBytes(UTF_8))
                .toList());
    }

    private static byte[] encode(Block block) {
        CompressedBlock compressed = CompressedBlock.of(block);
        return ByteBuffer.allocate(compressed.encodedBytes())
                .put(compressed.prefix())
                .put(compressed.body())
                .array();
    }

    private static Block decode(byte[] encoded) {
        return StoredBlock.read(ByteBuffer.wrap(encoded)).decompress();
    }

    private static @Nullable Block decodeUnlessCorrupt(byte[] encoded) {
        try {
            return decode(encoded);
        } catch (StorageException e) {
            assertThat(e.kind()).isEqualTo(StorageException.Kind.CORRUPT);
            return null;
        }
    }

    private static void assertSame(Block found, Block original) {
        assertThat(found.header()).isEqualTo(original.header());
        assertThat(ByteBuffer.wrap(found.records()))
                .isEqualTo(ByteBuffer.wrap(original.records(), 0, original.length()));
    }

    @Test
    void readingsShrinkAndComeBackUnchanged() {
        Block original = readings(new Random(1));

        byte[] encoded = encode(original);

        assertThat(encoded.length).isLessThan(original.length() / 4);
        assertSame(decode(encoded), original);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRandomOrVeryLargeRecordStaysUncompressedInTheNewLayout(boolean large) {
        byte[] payload = new byte[large ? CompressedBlock.MAX_INFLATED_BYTES : 40_000];
        if (!large) {
            new Random(1).nextBytes(payload);
        }
        Block original = block(List.of(payload));

        byte[] encoded = encode(original);

        assertThat(encoded).hasSize(CompressedBlock.PREFIX_BYTES + original.length());
        assertThat(encoded[7]).isEqualTo((byte) CompressedBlock.LAYOUT);
        assertSame(decode(encoded), original);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void anyDamageYieldsTheOriginalRecordsOrNoneInBoundedMemory(long seed) {
        Random random = new Random(seed);
        Block original = readings(random);
        byte[] encoded = encode(original);
        decodeUnlessCorrupt(new byte[0]);
        int refused = 0;
        for (int i = 0; i < DAMAGES_PER_SEED; i++) {
            byte[] damaged = damage(encoded.clone(), random);

            long before = THREADS.getCurrentThreadAllocatedBytes();
            Block found = decodeUnlessCorrupt(damaged);
            long allocated = THREADS.getCurrentThreadAllocatedBytes() - before;

            assertThat(allocated).isLessThan(2L * CompressedBlock.MAX_INFLATED_BYTES);
            if (found == null) {
                refused++;
            } else {
                assertSame(found, original);
            }
        }
        assertThat(refused).isGreaterThan(DAMAGES_PER_SEED / 2);
    }

    private static byte[] damage(byte[] bytes, Random random) {
        int at = random.nextInt(random.nextInt(4) == 0 ? CompressedBlock.PREFIX_BYTES : bytes.length);
        int length = 1 + random.nextInt(bytes.length - at);
        switch (random.nextInt(6)) {
            case 0 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
            case 1 -> Arrays.fill(bytes, at, at + length, (byte) (random.nextBoolean() ? 0 : -1));
            case 2 -> IntStream.range(at, at + length).forEach(i -> bytes[i] = (byte) random.nextInt());
            case 3 -> System.arraycopy(bytes, random.nextInt(bytes.length - length + 1), bytes, at, length);
            case 4 -> {
                // The header of another block, with a valid checksum, before this body.
                ByteBuffer.wrap(bytes).putInt(12 + 4 * random.nextInt(7), random.nextInt());
                sealHeader(bytes);
            }
            default -> {
                return Arrays.copyOf(bytes, at);
            }
        }
        return bytes;
    }

    private static void sealHeader(byte[] bytes) {
        ByteBuffer.wrap(bytes).putInt(Block.HEADER_CRC_AT, Block.crc(bytes, 0, Block.HEADER_CRC_AT));
    }

    @Test
    void aHugeLengthIsRefusedEvenWithValidChecksums() {
        byte[] encoded = encode(readings(new Random(1)));
        ByteBuffer.wrap(encoded).putInt(LENGTH_AT, Integer.MAX_VALUE);
        sealHeader(encoded);
        int bodyBytes = encoded.length - CompressedBlock.PREFIX_BYTES;
        byte[] checked = ByteBuffer.allocate(Block.HEADER_CRC_AT + bodyBytes)
                .put(encoded, 0, Block.HEADER_CRC_AT)
                .put(encoded, CompressedBlock.PREFIX_BYTES, bodyBytes)
                .array();
        ByteBuffer.wrap(encoded).putInt(CHECKSUM_AT, Block.crc(checked, 0, checked.length));

        assertThatThrownBy(() -> decode(encoded))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("are corrupt");
    }
}
