package dev.mqttdq.ingress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Suback;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AckSequenceTest {

    private final Recording connection = new Recording();
    private final AtomicInteger begun = new AtomicInteger();
    private final AckSequence sequence = new AckSequence(connection, begun::incrementAndGet);

    @Test
    void acknowledgesInTheOrderOfArrivalWhateverTheOrderOfStoring() {
        AckSequence.Ticket first = sequence.open(5, Qos.AT_LEAST_ONCE, 0);
        AckSequence.Ticket second = sequence.open(3, Qos.EXACTLY_ONCE, 0);
        AckSequence.Ticket third = sequence.open(9, Qos.AT_LEAST_ONCE, 0);

        third.complete();
        second.complete();
        assertThat(connection.acknowledged).isEmpty();
        first.complete();

        assertThat(connection.acknowledged).containsExactly("5 AT_LEAST_ONCE", "3 EXACTLY_ONCE", "9 AT_LEAST_ONCE");
    }

    @Test
    void acknowledgesEachAsSoonAsAllBeforeItAreStored() {
        AckSequence.Ticket first = sequence.open(1, Qos.AT_LEAST_ONCE, 0);
        AckSequence.Ticket second = sequence.open(2, Qos.AT_LEAST_ONCE, 0);

        first.complete();
        assertThat(connection.acknowledged).containsExactly("1 AT_LEAST_ONCE");

        AckSequence.Ticket third = sequence.open(1, Qos.AT_LEAST_ONCE, 0);
        third.complete();
        assertThat(connection.acknowledged).hasSize(1);
        second.complete();
        assertThat(connection.acknowledged).containsExactly("1 AT_LEAST_ONCE", "2 AT_LEAST_ONCE", "1 AT_LEAST_ONCE");
    }

    @Test
    void neverAcknowledgesAMessageThatCouldNotBeStoredOrAnyAfterIt() {
        AckSequence.Ticket failed = sequence.open(1, Qos.AT_LEAST_ONCE, 0);
        failed.fail();
        sequence.open(2, Qos.AT_LEAST_ONCE, 0).complete();

        assertThatIllegalStateException().isThrownBy(failed::complete);

        assertThat(connection.acknowledged).isEmpty();
    }

    @Test
    void doesNotAcknowledgeAFailedWriteThatFollowsAStoredOne() {
        AckSequence.Ticket stored = sequence.open(1, Qos.AT_LEAST_ONCE, 0);
        sequence.open(2, Qos.AT_LEAST_ONCE, 0).fail();

        stored.complete();

        assertThat(connection.acknowledged).containsExactly("1 AT_LEAST_ONCE");
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void aRedeliveryIsAcknowledgedOnlyOnceItsOriginalIsStored(boolean stored, boolean duringTheWrite) {
        AckSequence.Ticket original = new AckSequence(new Recording(), () -> {}).open(1, Qos.EXACTLY_ONCE, 0);
        AckSequence.Ticket redelivery = sequence.open(1, Qos.EXACTLY_ONCE, 0);
        Runnable endWrite = stored ? original::complete : original::fail;

        if (duringTheWrite) {
            assertThat(original.completeAlso(redelivery)).isTrue();
            assertThat(sequence.size()).isOne();
            endWrite.run();
        } else {
            endWrite.run();
            assertThat(original.completeAlso(redelivery)).isEqualTo(stored);
        }

        assertThat(connection.acknowledged).hasSize(stored ? 1 : 0);
    }

    @Test
    void reportsTheFirstAcknowledgementOnly() {
        AckSequence.Ticket first = sequence.open(1, Qos.AT_LEAST_ONCE, 0);
        AckSequence.Ticket second = sequence.open(2, Qos.AT_LEAST_ONCE, 0);
        second.complete();
        assertThat(begun).hasValue(0);

        first.complete();
        sequence.open(3, Qos.AT_LEAST_ONCE, 0).complete();

        assertThat(begun).hasValue(1);
    }

    @Test
    void knowsTheOldestUnacknowledgedMessage() {
        assertThat(sequence.oldestSinceNanos()).isEmpty();
        AckSequence.Ticket first = sequence.open(1, Qos.AT_LEAST_ONCE, 10);
        AckSequence.Ticket second = sequence.open(2, Qos.AT_LEAST_ONCE, 20);
        assertThat(sequence.oldestSinceNanos()).hasValue(10L);

        second.complete();
        assertThat(sequence.oldestSinceNanos()).hasValue(10L);
        first.complete();
        assertThat(sequence.oldestSinceNanos()).isEmpty();
    }

    @Test
    void keepsTheOrderWhenSeveralPartitionsStoreAtOnce() throws InterruptedException {
        List<AckSequence.Ticket> tickets = new ArrayList<>();
        for (int id = 0; id < 10_000; id++) {
            tickets.add(sequence.open(id, Qos.AT_LEAST_ONCE, 0));
        }
        Collections.shuffle(tickets, new Random(1));
        ExecutorService partitions = Executors.newFixedThreadPool(4);
        tickets.forEach(ticket -> partitions.execute(ticket::complete));
        partitions.shutdown();

        assertThat(partitions.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
        assertThat(connection.acknowledged)
                .isEqualTo(IntStream.range(0, 10_000)
                        .mapToObj(id -> id + " AT_LEAST_ONCE")
                        .toList());
    }

    /** Written by whoever holds the sequence's lock. */
    private static final class Recording implements SubscribingConnection {

        private final List<String> acknowledged = Collections.synchronizedList(new ArrayList<>());

        @Override
        public ServerAddress server() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void acknowledge(int packetId, Qos qos) {
            acknowledged.add(packetId + " " + qos);
        }

        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public void connect() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void subscribe(String filter, int identifier, Qos qos, int retainHandling, Consumer<Suback> result) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void unsubscribe(List<String> filters, Consumer<@Nullable RemoteException> result) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void respond(int packetId, int reasonCode) {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean isCaughtUp() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void ping(Runnable answered) {
            throw new UnsupportedOperationException();
        }

        @Override
        public long pingResponses() {
            return 0;
        }

        @Override
        public boolean isReceiving() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void disconnect() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void abort() {
            throw new UnsupportedOperationException();
        }
    }
}
