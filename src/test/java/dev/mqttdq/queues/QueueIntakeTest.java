package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.ingress.EnqueueCounter;
import dev.mqttdq.key.KeyExpression;
import dev.mqttdq.key.Publisher;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.queues.dispatch.DispatchFixture;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.testkit.MemoryQueue;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class QueueIntakeTest {

    private final MemoryQueue store = new MemoryQueue();
    private final QueueCounters counters = new QueueCounters();
    private int stored;

    private final AppendListener listener = new AppendListener() {
        @Override
        public void stored() {
            stored++;
        }

        @Override
        public void failed(StorageException reason) {
            throw new AssertionError(reason);
        }
    };

    private QueueIntake intake(MessageQueueSettings settings) {
        EnqueueCounter counter = new EnqueueCounter("q", counters, (message, latency) -> {}, () -> 0);
        return new QueueIntake(settings, from("from"), store, counter, "id-1-");
    }

    private static Publisher from(String property) {
        return new Publisher(property, null);
    }

    private static MessageQueueSettings settings(boolean lastValue, String key) {
        return DispatchFixture.settings(Map.of("lastValue", lastValue, "keyExpression", KeyExpression.parse(key)));
    }

    private static ApplicationMessage message(String topic, UserProperty... userProperties) {
        return new ApplicationMessage(
                topic,
                new byte[0],
                Qos.AT_LEAST_ONCE,
                false,
                1,
                new MessageProperties(null, null, null, null, new byte[0], List.of(userProperties)));
    }

    @Test
    void storesUnderTheKeyOfTheMessage() {
        QueueIntake intake = intake(settings(true, "message.from"));

        assertThat(intake.append(message("t", new UserProperty("from", "device-7")), listener))
                .isTrue();
        assertThat(store.keys()).containsExactly("device-7");
        assertThat(stored).isEqualTo(1);
    }

    @Test
    void storesWithoutAKeyInARegularQueue() {
        assertThat(intake(settings(false, "message.from")).append(message("t"), listener))
                .isTrue();

        assertThat(store.keys()).hasSize(1).containsOnlyNulls();
    }

    @Test
    void skipsAndCountsAMessageWithoutAKey() {
        assertThat(intake(settings(true, "message.from")).append(message("t"), listener))
                .isFalse();

        assertThat(store.keys()).isEmpty();
        assertThat(stored).isZero();
        assertThat(counters.drop(DropReason.KEY_FAILED)).isEqualTo(1);
        assertThat(counters.enqueue()).isEqualTo(counters.dequeue());
    }

    @Test
    void assignsEachMessageAUniqueId() {
        QueueIntake intake = intake(settings(true, "message.id"));
        intake.append(message("t"), listener);
        intake.append(message("t"), listener);

        assertThat(store.keys()).doesNotHaveDuplicates().hasSize(2);
    }

    @Test
    void appliesANewExpressionAndPropertyImmediately() {
        QueueIntake intake = intake(settings(true, "message.from"));
        ApplicationMessage message = message("t", new UserProperty("from", "a"), new UserProperty("client", "b"));
        intake.append(message, listener);
        intake.reconfigure(settings(true, "message.from"), from("client"));
        intake.append(message, listener);
        intake.reconfigure(settings(true, "message.topic"), from("client"));
        intake.append(message, listener);

        assertThat(store.keys()).containsExactly("a", "b", "t");
    }
}
