package dev.mqttdq.egress.feed;

import dev.mqttdq.store.StoredMessage;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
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
        TreeMap<Long, StoredMessage> byOffset = new TreeMap<>();
        Set<String> topics = new HashSet<>();
        for (StoredMessage message : messages) {
            byOffset.put(message.offset(), message);
            if (keepsOrder.test(message)) {
                topics.add(message.message().topic());
            }
        }
        long last = byOffset.lastKey();
        remove(
                history,
                earlier -> earlier.offset() < last
                        && topics.contains(earlier.message().topic()),
                earlier -> byOffset.put(earlier.offset(), earlier));
        ahead.addAll(byOffset.values());
    }

    /**
     * Removes the next message to send. A message of the history is sent only if it is older than all that go ahead, so
     * the order per topic holds.
     *
     * @param alternates whether the history gets every second turn
     */
    @Nullable
    StoredMessage poll(boolean alternates) {
        if (ahead.isEmpty()) {
            return history.poll();
        }
        StoredMessage older = history.peek();
        boolean takesHistory = alternates && isHistorysTurn && older != null && precedesAllAhead(older);
        isHistorysTurn = !takesHistory;
        return takesHistory ? history.remove() : ahead.remove();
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
