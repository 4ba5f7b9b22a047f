package dev.mqttdq.listener.consume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("ci")
class PacketIdsTest {

    @Test
    void anIdThatWasInFlightAtARecentDisconnectIsNotUsedAgain() {
        Random random = new Random(1);
        PacketIds ids = new PacketIds(3, random.nextInt(PacketIds.RANGE_SIZE));
        Deque<Integer> mayBeAcknowledgedLate = new ArrayDeque<>();
        for (int connection = 0; connection < 1_000; connection++) {
            Set<Integer> late = new HashSet<>(mayBeAcknowledgedLate);
            Deque<Integer> inFlight = new ArrayDeque<>();
            for (int left = random.nextInt(5_000); left > 0; left--) {
                int id = ids.next(inFlight::contains);
                if (late.contains(id) || inFlight.contains(id) || (id - 1) / PacketIds.RANGE_SIZE != 3) {
                    throw new AssertionError("connection " + connection + " got the ID " + id);
                }
                inFlight.add(id);
                if (inFlight.size() > 10) {
                    inFlight.remove();
                }
            }
            ids.retire(inFlight);
            mayBeAcknowledgedLate.addAll(inFlight);
            while (mayBeAcknowledgedLate.size() > 1_000) {
                mayBeAcknowledgedLate.remove();
            }
        }
        assertThat(mayBeAcknowledgedLate).hasSize(1_000).doesNotHaveDuplicates();
    }

    @Test
    void eachRunUsesTheNextRange(@TempDir Path directory) throws IOException {
        Files.copy(Path.of("src/test/upgrade/listener-1.properties"), directory.resolve("listener.properties"));

        assertThat(Stream.generate(() -> PacketIds.nextRange(new DiskCatalog(directory), new Random(1)))
                        .limit(3))
                .containsExactly(15, 0, 1);
    }
}
