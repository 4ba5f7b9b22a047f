package dev.mqttdq.egress.feed;

import dev.mqttdq.store.StoredMessage;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The messages of a partition that are read and not yet sent: the <em>history</em> in the order of reading, and those
 * that go ahead of it. Belongs to the connector's loop.
 */
final class ReadAhead {

    private final Deque<StoredMessage> history = new ArrayDeque<>();

    /** In the order of reading, because the store dispatches the most urgent first. */
    private final Deque<StoredMessage> ahead = new ArrayDeque<>();

    private boolean isHistorysTurn;

    int size() {
        return history.size() + ahead.size();
    }

    boolean isEmpty() {
        return history.isEmpty() && ahead.isEmpty();
    }

    int historySize() {
        return history.size();
    }

    int aheadSize() {
        return ahead.size();
    }

    /** The next message of the history, or null. */
    @Nullable
    StoredMessage peek() {
        return history.peek();
    }

    void addHistory(List<StoredMessage> messages) {
        history.addAll(messages);
    }

    /** @param keepsOrder whether the earlier messages of a message's topic must go ahead with it */
    void addAhead(List<StoredMessage> messages, Predicate<StoredMessage> keepsOrder) {
        for (StoredMessage message : messages) {
            if (keepsOrder.test(message)) {
                remove(history, other -> precedesInTopic(other, message), ahead::add);
            }
            ahead.add(message);
        }
    }

    private static boolean precedesInTopic(StoredMessage first, StoredMessage second) {
        return first.offset() < second.offset()
                && first.message().topic().equals(second.message().topic());
    }

    /** Whether the message at this offset waits among those that go ahead. */
    boolean isAhead(long offset) {
        return ahead.stream().anyMatch(message -> message.offset() == offset);
    }

    /**
     * Removes the next message to send. A message of the history never overtakes an earlier one of its topic.
     *
     * @param alternates whether the history gets every second turn
     * @param isUrgent tests whether an offset of the history must not wait for the messages that go ahead
     */
    @Nullable
    StoredMessage poll(boolean alternates, LongPredicate isUrgent) {
        if (ahead.isEmpty()) {
            return history.poll();
        }
        StoredMessage older = history.peek();
        if (older == null) {
            isHistorysTurn = true;
            return ahead.remove();
        }
        boolean hasTurn = alternates && isHistorysTurn && precedesAllAhead(older);
        boolean takesHistory = hasTurn || (isUrgent.test(older.offset()) && isFirstOfItsTopic(older));
        isHistorysTurn = !takesHistory;
        return takesHistory ? history.remove() : ahead.remove();
    }

    private boolean isFirstOfItsTopic(StoredMessage message) {
        return ahead.stream().noneMatch(other -> precedesInTopic(other, message));
    }

    private boolean precedesAllAhead(StoredMessage message) {
        return ahead.stream().allMatch(other -> message.offset() < other.offset());
    }

    void remove(Predicate<StoredMessage> which, Consumer<StoredMessage> removed) {
        remove(history, which, removed);
        remove(ahead, which, removed);
    }

    private static void remove(
            Collection<StoredMessage> from, Predicate<StoredMessage> which, Consumer<StoredMessage> removed) {
        for (Iterator<StoredMessage> messages = from.iterator(); messages.hasNext(); ) {
            StoredMessage message = messages.next();
            if (which.test(message)) {
                messages.remove();
                removed.accept(message);
            }
        }
    }

    void clear() {
        history.clear();
        ahead.clear();
    }
}
