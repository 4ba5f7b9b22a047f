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
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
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

    /**
     * For each key, the number of appends that are still in progress, and that a search of the store therefore cannot
     * find yet.
     */
    private final Map<String, Integer> unwritten = new ConcurrentHashMap<>();

    /**
     * The open comparisons, which are told of each append with a key. The lock of this list orders all such appends.
     */
    private final List<Comparison> comparisons = new ArrayList<>();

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
            appendOrFail(message, listener);
            return true;
        } catch (KeyEvaluationException e) {
            counter.drop(DropReason.KEY_FAILED, message.topic(), "it has no key: " + e.getMessage());
            return false;
        }
    }

    void appendOrFail(ApplicationMessage message, AppendListener listener) throws KeyEvaluationException {
        String key = keyOf(message);
        if (key == null) {
            store.append(message, listener);
            return;
        }
        synchronized (comparisons) {
            comparisons.forEach(comparison -> comparison.note(key, Long.MAX_VALUE));
            unwritten.merge(key, 1, Integer::sum);
            store.append(message, key, new KeyedAppend(key, listener));
        }
    }

    /**
     * Starts comparing these messages with the queued values of their keys. Reads the whole queue, and blocks
     * meanwhile.
     */
    QueuedValues compare(List<ApplicationMessage> messages) {
        Comparison comparison = new Comparison(messages);
        synchronized (comparisons) {
            comparisons.add(comparison);
            unwritten.keySet().forEach(key -> comparison.note(key, Long.MAX_VALUE));
        }
        try {
            comparison.readQueue();
            return comparison;
        } catch (RuntimeException e) {
            comparison.close();
            throw e;
        }
    }

    private final class KeyedAppend implements AppendListener {
        private final String key;
        private final AppendListener listener;

        KeyedAppend(String key, AppendListener listener) {
            this.key = key;
            this.listener = listener;
        }

        @Override
        public void stored() {
            ended();
            listener.stored();
        }

        @Override
        public void storedAt(long offset) {
            ended();
            listener.storedAt(offset);
        }

        @Override
        public void failed(StorageException reason) {
            ended();
            listener.failed(reason);
        }

        private void ended() {
            unwritten.computeIfPresent(key, (same, count) -> count == 1 ? null : count - 1);
        }
    }

    private final class Comparison implements QueuedValues {
        private static final long ABSENT = Long.MIN_VALUE;
        private static final int READ_MESSAGES = 1_000;
        private static final long READ_BYTES = 1 << 20;

        /**
         * The key of each message. It is computed only once, because a key expression may yield another key each time.
         */
        private final IdentityHashMap<ApplicationMessage, String> keys = new IdentityHashMap<>();

        private final Map<String, Long> newestArrivals = new ConcurrentHashMap<>();

        Comparison(List<ApplicationMessage> messages) {
            for (ApplicationMessage message : messages) {
                keyIfAny(message).ifPresent(key -> {
                    keys.put(message, key);
                    newestArrivals.put(key, ABSENT);
                });
            }
        }

        private Optional<String> keyIfAny(ApplicationMessage message) {
            try {
                return Optional.ofNullable(keyOf(message));
            } catch (KeyEvaluationException e) {
                // The message is then stored without a key, so it replaces nothing and is not lost.
                return Optional.empty();
            }
        }

        void readQueue() {
            long from = 0;
            long end = keys.isEmpty() ? 0 : StoredMessages.answer(store.endOffset());
            while (from < end) {
                List<StoredMessage> read = StoredMessages.answer(store.browse(from, READ_MESSAGES, READ_BYTES));
                for (StoredMessage stored : read) {
                    note(stored.key(), stored.message().arrivedAtMillis());
                }
                from = read.isEmpty() ? end : read.get(read.size() - 1).offset() + 1;
            }
        }

        void note(@Nullable String key, long arrivalMillis) {
            if (key != null) {
                newestArrivals.computeIfPresent(key, (same, known) -> Math.max(known, arrivalMillis));
            }
        }

        private long newestArrival(ApplicationMessage message) {
            String key = keys.get(message);
            return key == null ? ABSENT : newestArrivals.getOrDefault(key, ABSENT);
        }

        @Override
        public boolean hasNewer(ApplicationMessage message) {
            return newestArrival(message) > message.arrivedAtMillis();
        }

        @Override
        public boolean hasKeyOf(ApplicationMessage message) {
            return newestArrival(message) != ABSENT;
        }

        @Override
        public boolean appendUnlessOutdated(ApplicationMessage message, AppendListener listener) {
            synchronized (comparisons) {
                if (hasNewer(message)) {
                    return false;
                }
                String key = keys.get(message);
                comparisons.forEach(comparison -> comparison.note(key, message.arrivedAtMillis()));
                store.append(message, key, listener);
                return true;
            }
        }

        @Override
        public void close() {
            synchronized (comparisons) {
                comparisons.remove(this);
            }
        }
    }

    /** The message's key; null unless this is a last-value queue. */
    private @Nullable String keyOf(ApplicationMessage message) throws KeyEvaluationException {
        KeyRule now = rule;
        if (now.expression() == null) {
            return null;
        }
        return now.expression().evaluate(message, now.publisher(), idPrefix + ids.incrementAndGet());
    }
}
