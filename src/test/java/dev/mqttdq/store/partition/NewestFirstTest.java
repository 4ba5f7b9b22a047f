package dev.mqttdq.store.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StoredMessage;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Offsets 0 to 99 are a backlog, and a minute old. */
class NewestFirstTest extends EngineContract {

    private final AtomicLong nowMillis = new AtomicLong(System.currentTimeMillis());

    @Test
    void theNewestMessageIsDispatchedFirstAndOnlyOnce() {
        try (QueueFixture fixture = openBacklog()) {
            append(fixture, 3, false);

            assertThat(takeNewest(fixture)).extracting(StoredMessage::offset).containsExactly(102L, 101L, 100L);
            fixture.append(message(false));
            assertThat(fixture.take(101))
                    .extracting(StoredMessage::offset)
                    .isSorted()
                    .endsWith(99L, 103L);
        }
    }

    @Test
    void aRetainedMessageStaysBehind() {
        try (QueueFixture fixture = openBacklog()) {
            append(fixture, 1, false);
            append(fixture, 1, true);

            assertThat(takeNewest(fixture)).extracting(StoredMessage::offset).containsExactly(100L);
        }
    }

    @Test
    void theHistoryKeepsItsAgeAndSurvivesARestart() {
        try (QueueFixture fixture = openBacklog()) {
            append(fixture, 1, false);
            fixture.publish(takeNewest(fixture));

            assertThat(fixture.settledSnapshot().oldestArrivalMillis()).isEqualTo(nowMillis.get() - 60_000);
        }
        try (QueueFixture reopened = openQueue()) {
            assertThat(reopened.takeAll())
                    .extracting(StoredMessage::offset)
                    .hasSize(100)
                    .doesNotContain(100L);
        }
    }

    private QueueFixture openBacklog() {
        QueueFixture fixture =
                openQueue(QueueFixture.SETTINGS.trackingNewMessages(true), () -> Instant.ofEpochMilli(nowMillis.get()));
        append(fixture, 100, false);
        // The partition has noted the messages by the time that it answers a later request.
        QueueFixture.await(fixture.queue.endOffset());
        nowMillis.addAndGet(60_000);
        return fixture;
    }

    private void append(QueueFixture fixture, int count, boolean retain) {
        IntStream.range(0, count)
                .mapToObj(any -> fixture.appendAsync(message(retain)))
                .toList()
                .forEach(QueueFixture::await);
    }

    private static List<StoredMessage> takeNewest(QueueFixture fixture) {
        CompletableFuture<List<StoredMessage>> newest = new CompletableFuture<>();
        fixture.queue.pollNewest(10, 1 << 20, newest::complete);
        return QueueFixture.await(newest);
    }

    private ApplicationMessage message(boolean retain) {
        return new ApplicationMessage(
                "reading", new byte[8], Qos.AT_LEAST_ONCE, retain, nowMillis.get(), MessageProperties.NONE);
    }
}
