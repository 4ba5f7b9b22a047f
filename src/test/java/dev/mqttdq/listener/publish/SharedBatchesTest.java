package dev.mqttdq.listener.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.listener.FakeRouting;
import dev.mqttdq.listener.publish.Publication.Outcome;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SharedBatchesTest {

    private final SerialLoop loop = new SerialLoop("listener", System::nanoTime);
    private final SharedBatches shared = new SharedBatches(loop);
    private final PublishBudget budget = new PublishBudget(1 << 20, 16_384);
    private final FakeRouting routing = new FakeRouting();
    private final List<Publication> publications = new ArrayList<>();
    private final List<String> resendRequests = new ArrayList<>();

    @AfterEach
    void close() {
        loop.close();
    }

    @Test
    void theClientsOfOneTurnShareABatchAndGetTheirOwnResults() {
        List<Integer> sizes = new ArrayList<>();
        routing.a = new FakeRouting.Store() {
            @Override
            public CompletableFuture<BitSet> store(List<InboundPublish> publishes) {
                sizes.add(publishes.size());
                return CompletableFuture.completedFuture(BitSet.valueOf(new long[] {0b0100}));
            }
        };

        assertThat(outcomes(List.of(List.of("a/1"), List.of("a/2", "a/2"), List.of("a/3"))))
                .containsExactly(Outcome.ACCEPTED, Outcome.ACCEPTED, Outcome.REJECTED, Outcome.ACCEPTED);
        assertThat(sizes).containsExactly(4);
    }

    @Test
    void anExceptionOfATargetFailsOnlyItsOwnClients() {
        routing.a = new FakeRouting.Store() {
            @Override
            public CompletableFuture<BitSet> store(List<InboundPublish> publishes) {
                throw new IllegalStateException("broken");
            }
        };

        assertThat(outcomes(List.of(List.of("a/1"), List.of("b/1"), List.of("a/2"))))
                .containsExactly(Outcome.FAILED, Outcome.ACCEPTED, Outcome.FAILED);
        assertThat(resendRequests).hasSize(2).allMatch(cause -> cause.endsWith("broken"));
    }

    /** Each list holds the topics that one client publishes. */
    private List<Outcome> outcomes(List<List<String>> clients) {
        loop.execute(() -> clients.forEach(this::read));
        return await().until(
                        () -> CompletableFuture.supplyAsync(
                                        () -> publications.stream()
                                                .map(Publication::outcome)
                                                .toList(),
                                        loop::execute)
                                .join(),
                        outcomes -> !outcomes.contains(Outcome.PENDING));
    }

    private void read(List<String> topics) {
        PublishQueue queue = new PublishQueue(
                routing, shared, new BrokerRetry(loop), loop, new Client(), null, Duration.ofSeconds(30));
        for (String topic : topics) {
            InboundPublish publish = new InboundPublish(
                    1, topic, new byte[0], Qos.AT_LEAST_ONCE, false, false, MessageProperties.NONE, List.of(), null);
            publications.add(queue.add(publish, budget.open(queue, List.of(), 10, 0, () -> {}), true, false));
        }
        shared.flushAfterThisIteration(queue);
    }

    private final class Client implements PublishQueue.Owner {

        @Override
        public InboundPublish prepare(InboundPublish publish, Destination destination) {
            return publish;
        }

        @Override
        public void progressed() {}

        @Override
        public void requestResend(String cause) {
            resendRequests.add(cause);
        }

        @Override
        public void notStored(String topic, PublishRefusal refusal, boolean closes) {}

        @Override
        public void waitsForBroker(String topic) {}

        @Override
        public void expired(String topic) {}

        @Override
        public void skipped() {}
    }
}
