package dev.mqttdq.listener.publish;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PublishBudgetTest {

    private static final int MB = 1 << 20;
    private static final int TOTAL_BYTES = 32 * MB;
    private static final int SMALL_BYTES = 16_384;
    private static final List<Destination> BLOCKED = List.of(Destination.LOCAL_BROKER);
    private static final List<Destination> HEALTHY = List.of(new Destination(Destination.Kind.BRIDGE, "up"));

    private final PublishBudget budget = new PublishBudget(TOTAL_BYTES, SMALL_BYTES);
    private final List<Client> awake = new ArrayList<>();
    private final List<PublishBudget.Reservation> unstored = new ArrayList<>();

    /** Reads one piece at a time. After a refusal, it continues only when it is woken. */
    private final class Client {

        final Deque<Integer> packets = new ArrayDeque<>();
        final List<Destination> route;
        PublishBudget.Reservation current;
        int readBytes;
        boolean paused;

        Client(List<Destination> route, int... sizes) {
            this.route = route;
            IntStream.of(sizes).forEach(packets::add);
        }

        boolean read() {
            if (packets.isEmpty()) {
                return false;
            }
            int size = packets.element();
            if (current == null) {
                current = budget.open(this, route, size, 0, this::wake);
                readBytes = 0;
            }
            int next = Math.min(size, readBytes + MB / 4);
            paused = !current.acquire(next);
            if (paused) {
                return false;
            }
            readBytes = next;
            if (next == size) {
                current.decoded(packets.remove());
                unstored.add(current);
                current = null;
            }
            return true;
        }

        /** Returns whether all its packets found room. */
        boolean readAll() {
            boolean more = true;
            while (more) {
                more = read();
            }
            return packets.isEmpty();
        }

        void wake() {
            if (paused) {
                paused = false;
                awake.add(this);
            }
        }

        void leave() {
            packets.clear();
            if (current != null) {
                current.release();
                current = null;
            }
        }
    }

    @RepeatedTest(30)
    void staysWithinTheLimitAndNeverDeadlocks(RepetitionInfo seed) {
        Random random = new Random(seed.getCurrentRepetition());
        List<Client> clients = Stream.generate(() -> new Client(
                        random.nextBoolean() ? HEALTHY : BLOCKED,
                        random.ints(20, MB, TOTAL_BYTES / 3)
                                .map(bytes -> bytes >> random.nextInt(14))
                                .toArray()))
                .limit(1 + random.nextInt(60))
                .toList();
        awake.addAll(clients);
        long peak = 0;

        while (!awake.isEmpty() || !unstored.isEmpty()) {
            if (random.nextInt(1_000) == 0) {
                clients.get(random.nextInt(clients.size())).leave();
            } else if (unstored.isEmpty() || (!awake.isEmpty() && random.nextInt(20) > 0)) {
                Client client = awake.remove(random.nextInt(awake.size()));
                if (client.read()) {
                    awake.add(client);
                }
            } else {
                unstored.remove(random.nextInt(unstored.size())).release();
            }
            peak = Math.max(peak, budget.usedBytes());
        }

        assertThat(peak).isLessThanOrEqualTo(TOTAL_BYTES);
        assertThat(clients).allMatch(client -> client.packets.isEmpty());
        assertThat(budget.usedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {8_192, 100_000})
    void clientsThatHaveLeftABlockedDestinationHoldOnlyItsShare(int bytes) {
        for (int i = 0; i < 1_400; i++) {
            Client once = new Client(BLOCKED, bytes);
            once.readAll();
            once.leave();
        }

        assertThat(new Client(BLOCKED, bytes).readAll()).isFalse();
        assertThat(Stream.generate(() -> new Client(HEALTHY, bytes)).limit(40)).allMatch(Client::readAll);
    }

    @Test
    void oneClientLeavesRoomForOthersOfItsDestination() {
        assertThat(new Client(
                                HEALTHY,
                                IntStream.generate(() -> 8_000).limit(2_000).toArray())
                        .readAll())
                .isFalse();

        assertThat(new Client(HEALTHY, 8_000, 8_000).readAll()).isTrue();
    }

    @Test
    void smallerPacketsPassSlowUploadsAtEveryStage() {
        List<Client> slow =
                Stream.generate(() -> new Client(HEALTHY, 8 * MB)).limit(3).toList();

        for (int step = 0; step < 3 * 32; step++) {
            slow.forEach(Client::read);
            storeAll();
            assertThat(new Client(HEALTHY, 20_000, MB).readAll())
                    .as("step %d", step)
                    .isTrue();
            storeAll();
        }

        assertThat(slow).allMatch(client -> client.packets.isEmpty());
    }

    private void storeAll() {
        unstored.forEach(PublishBudget.Reservation::release);
        unstored.clear();
    }

    @Test
    void propertiesAreChargedBeforeTheyAreDecoded() {
        long admitted = IntStream.range(0, 100)
                .filter(client ->
                        budget.open(client, HEALTHY, 16_000, MB, () -> {}).acquire(16_000))
                .count();

        assertThat(admitted).isBetween(1L, 21L);
        assertThat(new Client(HEALTHY, 16_000, 16_000).readAll()).isTrue();
    }

    @Test
    void largeWillsLeaveRoomForOrdinaryOnes() {
        budget.reserveWill(HEALTHY, 200);
        for (int i = 0; i < 10_000 && budget.hasRoomForWill(HEALTHY, 16_000); i++) {
            budget.reserveWill(HEALTHY, 16_000);
        }

        assertThat(budget.usedBytes()).isLessThan(TOTAL_BYTES);
        assertThat(budget.hasRoomForWill(HEALTHY, 2_000)).isTrue();
    }
}
