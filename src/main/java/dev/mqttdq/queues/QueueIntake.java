package dev.mqttdq.queues;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.ingress.EnqueueCounter;
import dev.mqttdq.key.KeyEvaluationException;
import dev.mqttdq.key.KeyExpression;
import dev.mqttdq.key.Publisher;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Appends received messages to a queue's store, with their key for a last-value queue. A message without a key is
 * counted and not stored. Thread-safe.
 */
final class QueueIntake {

    private final PartitionQueue store;
    private final EnqueueCounter counter;
    private final String idPrefix;
    private final AtomicLong ids = new AtomicLong();
    private volatile KeyRule rule;

    private record KeyRule(@Nullable KeyExpression expression, Publisher publisher) {}

    /** @param idPrefix the prefix of message IDs, which differs in each process */
    QueueIntake(
            MessageQueueSettings settings,
            Publisher publisher,
            PartitionQueue store,
            EnqueueCounter counter,
            String idPrefix) {
        this.store = store;
        this.counter = counter;
        this.idPrefix = idPrefix;
        rule = rule(settings, publisher);
    }

    private static KeyRule rule(MessageQueueSettings settings, Publisher publisher) {
        return new KeyRule(settings.keyExpression(), publisher);
    }

    /** Changes the key expression from the next message on. */
    void reconfigure(MessageQueueSettings settings, Publisher publisher) {
        rule = rule(settings, publisher);
    }

    /** Returns whether the message is being stored; the listener gets the result. */
    boolean append(ApplicationMessage message, AppendListener listener) {
        try {
            store.append(message, keyOf(message), listener);
            return true;
        } catch (KeyEvaluationException e) {
            counter.drop(DropReason.KEY_FAILED, message.topic(), "it has no key: " + e.getMessage());
            return false;
        }
    }

    /** Null unless it is a last-value queue. */
    @Nullable
    String keyOf(ApplicationMessage message) throws KeyEvaluationException {
        KeyRule now = rule;
        if (now.expression() == null) {
            return null;
        }
        return now.expression().evaluate(message, now.publisher(), idPrefix + ids.incrementAndGet());
    }
}
