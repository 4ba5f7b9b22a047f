package dev.mqttdq.store.partition;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.StoredMessage;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RetryTest extends EngineContract {

    private static List<StoredMessage> retry(QueueFixture queue, List<StoredMessage> messages) {
        messages.forEach(message -> queue.queue.retry(message.offset()));
        return messages;
    }

    @Test
    void retriesAlternateWithNewMessages() {
        try (QueueFixture queue = openQueue()) {
            queue.append("one", "two", "three", "four", "five", "six", "seven");
            retry(queue, queue.take(3));

            assertThat(queue.take(7))
                    .extracting(QueueFixture::text)
                    .containsExactly("one", "four", "two", "five", "three", "six", "seven");
        }
    }

    @Test
    void retriesDoNotStarveNewMessages() {
        try (QueueFixture queue = openQueue()) {
            queue.append("bad", "bad", "bad", "good", "good", "good");
            retry(queue, queue.take(3));
            int good = 0;
            for (int turn = 0; turn < 6; turn++) {
                StoredMessage next = queue.take(1).get(0);
                if (QueueFixture.text(next).equals("bad")) {
                    queue.queue.retry(next.offset());
                } else {
                    good++;
                }
            }

            assertThat(good).isEqualTo(3);
        }
    }

    @Test
    void retriesTakeTurns() {
        try (QueueFixture queue = openQueue()) {
            queue.append("one", "two", "three");
            retry(queue, queue.take(3));
            retry(queue, queue.take(2));

            assertThat(queue.take(3)).extracting(QueueFixture::text).containsExactly("three", "one", "two");
        }
    }

    @Test
    void aRetryFollowsReleasedMessages() {
        try (QueueFixture queue = openQueue()) {
            queue.append("one", "two", "three", "four");
            List<StoredMessage> dispatched = queue.take(3);
            queue.queue.retry(dispatched.get(0).offset());
            queue.queue.release(dispatched.get(2).offset());
            queue.queue.release(dispatched.get(1).offset());

            assertThat(queue.take(4)).extracting(QueueFixture::text).containsExactly("two", "three", "one", "four");
        }
    }

    @Test
    void aRetriedMessageStillCountsAsTheOldest() {
        try (QueueFixture queue = openQueue()) {
            queue.append("one", "two", "three");
            retry(queue, queue.take(1));
            queue.queue.reconfigure(
                    PartitionSettings.ofQueue(false, true, new QueueLimits(2, Long.MAX_VALUE, Long.MAX_VALUE)));

            assertThat(queue.takeAll()).extracting(QueueFixture::text).containsExactly("two", "three");
        }
    }

    @Test
    void dispatchesNoExpiredMessageBehindANewerOne() {
        AtomicLong now = new AtomicLong(QueueFixture.message("").arrivedAtMillis());
        InstantSource clock = () -> Instant.ofEpochMilli(now.get());
        PartitionSettings settings =
                PartitionSettings.ofQueue(false, true, new QueueLimits(Long.MAX_VALUE, Long.MAX_VALUE, 1000));
        try (QueueFixture queue = openQueue(settings, clock)) {
            // The clock was set back after the first.
            queue.append(arrivedAt("young", now.get() + 5000));
            queue.append(arrivedAt("old", now.get()));
            queue.append(arrivedAt("older", now.get()));
            queue.append(arrivedAt("young too", now.get() + 5000));
            retry(queue, queue.take(1));
            now.addAndGet(2000);

            assertThat(queue.take(2)).extracting(QueueFixture::text).containsExactly("young", "young too");
            assertThat(queue.settledSnapshot().messages()).isEqualTo(2);
            assertThat(queue.counters.drop(DropReason.TOO_OLD)).isEqualTo(2);
        }
    }

    private static ApplicationMessage arrivedAt(String payload, long millis) {
        return new ApplicationMessage(
                "t", payload.getBytes(UTF_8), Qos.AT_LEAST_ONCE, false, millis, MessageProperties.NONE);
    }
}
