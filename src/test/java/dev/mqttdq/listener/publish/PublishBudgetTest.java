package dev.mqttdq.listener.publish;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;

class PublishBudgetTest {

    private static final int TOTAL_BYTES = 300_000;

    private final PublishBudget budget = new PublishBudget(TOTAL_BYTES, 16_384);
    private final List<Client> awake = new ArrayList<>();
    private final List<PublishBudget.Reservation> held = new ArrayList<>();

    /** Reads until it is refused, and then only after a wake-up. */
    private final class Client {

        final PublishBudget.Account account = budget.newAccount(() -> awake.add(this));
        final Deque<Integer> packets = new ArrayDeque<>();

        void read() {
            PublishBudget.Reservation reservation;
            while (!packets.isEmpty() && (reservation = account.reserve(packets.element())) != null) {
                packets.remove();
                held.add(reservation);
            }
        }
    }

    @RepeatedTest(30)
    void staysWithinTheLimitAndWakesEveryClient(RepetitionInfo seed) {
        Random random = new Random(seed.getCurrentRepetition());
        List<Client> clients =
                Stream.generate(Client::new).limit(1 + random.nextInt(60)).toList();
        clients.forEach(
                client -> random.ints(30, 1, 100_000).forEach(bytes -> client.packets.add(bytes >> random.nextInt(8))));
        awake.addAll(clients);

        while (!awake.isEmpty() || !held.isEmpty()) {
            if (random.nextInt(300) == 0) {
                Client leaving = clients.get(random.nextInt(clients.size()));
                leaving.packets.clear();
                leaving.account.stopWaiting();
            } else if (held.isEmpty() || !awake.isEmpty() && random.nextBoolean()) {
                awake.remove(random.nextInt(awake.size())).read();
            } else {
                held.remove(random.nextInt(held.size())).release();
            }
            assertThat(budget.usedBytes()).isBetween(0L, (long) TOTAL_BYTES);
        }

        assertThat(clients).allMatch(client -> client.packets.isEmpty());
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void clientsOfAStuckBridgeLeaveRoomForOthers() {
        for (int i = 0; i < 20; i++) {
            Client stuck = new Client();
            stuck.packets.addAll(Collections.nCopies(1_000, 500));
            stuck.read();
        }

        assertThat(new Client().account.reserve(500)).isNotNull();
    }
}
