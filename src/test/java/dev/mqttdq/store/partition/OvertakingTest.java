package dev.mqttdq.store.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.Overtaking;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StoredMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Offset 150 is an alarm, and the others up to 200 are readings. */
class OvertakingTest extends EngineContract {

    private static final long ALARM = 150;
    private static final Overtaking RARE = new Overtaking(true, false, false);

    @Test
    void aRareTopicIsDispatchedAheadAndOnlyOnce() {
        try (QueueFixture fixture = openBacklog(RARE)) {
            List<StoredMessage> ahead = takeAhead(fixture);

            assertThat(ahead).extracting(StoredMessage::offset).containsExactly(ALARM);
            assertThat(fixture.take(200))
                    .extracting(StoredMessage::offset)
                    .isSorted()
                    .doesNotContain(ALARM);
        }
    }

    @Test
    void itGoesAheadAgainAfterARewindOrARecall() {
        try (QueueFixture fixture = openBacklog(RARE)) {
            takeAhead(fixture);
            fixture.queue.rewind();
            assertThat(takeAhead(fixture)).extracting(StoredMessage::offset).containsExactly(ALARM);

            fixture.queue.defer(ALARM);
            assertThat(fixture.take(200)).extracting(StoredMessage::offset).doesNotContain(ALARM);
            fixture.queue.recall(0);
            assertThat(takeAhead(fixture)).extracting(StoredMessage::offset).containsExactly(ALARM);
        }
    }

    @Test
    void aNewMessageGoesAheadOfItsOwnTopicIfAskedTo() {
        try (QueueFixture fixture = openBacklog(new Overtaking(false, true, false))) {
            fixture.append(message("reading", 1_000));

            assertThat(takeAhead(fixture)).extracting(StoredMessage::offset).containsExactly(201L);
        }
    }

    @Test
    void theHistoryKeepsItsAgeAndSurvivesARestart() {
        try (QueueFixture fixture = openBacklog(RARE)) {
            fixture.publish(takeAhead(fixture));

            assertThat(fixture.settledSnapshot().oldestArrivalMillis()).isOne();
            assertThat(QueueFixture.await(fixture.queue.browse(0, 1_000, 1 << 20)))
                    .hasSize(200);
        }
        try (QueueFixture reopened = openQueue()) {
            assertThat(reopened.takeAll())
                    .extracting(StoredMessage::offset)
                    .hasSize(200)
                    .doesNotContain(ALARM);
        }
    }

    private QueueFixture openBacklog(Overtaking overtaking) {
        QueueFixture fixture = openQueue();
        List<CompletableFuture<Void>> appends = new ArrayList<>();
        IntStream.rangeClosed(0, 200)
                .forEach(index ->
                        appends.add(fixture.appendAsync(message(index == ALARM ? "alarm" : "reading", index + 1))));
        appends.forEach(QueueFixture::await);
        QueueFixture.await(fixture.queue.scan(overtaking));
        return fixture;
    }

    private static List<StoredMessage> takeAhead(QueueFixture fixture) {
        CompletableFuture<List<StoredMessage>> ahead = new CompletableFuture<>();
        fixture.queue.pollAhead(10, 1 << 20, ahead::complete);
        return QueueFixture.await(ahead);
    }

    private static ApplicationMessage message(String topic, long arrivedAtMillis) {
        return new ApplicationMessage(
                topic, new byte[8], Qos.AT_LEAST_ONCE, false, arrivedAtMillis, MessageProperties.NONE);
    }
}
