package dev.mqttdq.egress.feed;

import dev.mqttdq.egress.retry.AttemptHistory;
import dev.mqttdq.store.StoredMessage;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The messages of a partition that are read and not yet sent. They wait in three queues, or <i>lines</i>, and this
 * class decides which line is next. Belongs to the connector's loop.
 */
final class ReadAhead {

    /** Messages of {@link ParkedTopics} that were read again. */
    final Deque<StoredMessage> resumed = new ArrayDeque<>();

    /** New messages that {@code live_first} sends ahead of the history. */
    final Deque<StoredMessage> live = new ArrayDeque<>();

    /** All other messages, in the order of their offsets. */
    final Deque<StoredMessage> history = new ArrayDeque<>();

    private final AttemptHistory attempts;
    private boolean isHistorysTurn;

    ReadAhead(AttemptHistory attempts) {
        this.attempts = attempts;
    }

    /**
     * Returns the line whose first message is sent next; it is empty if all lines are. Suspected poison messages come
     * first, because all messages are sent one at a time until those are cleared. Resumed messages, new ones and the
     * history follow.
     *
     * @param alternates whether the history gets every second turn beside new messages
     */
    Deque<StoredMessage> nextLine(boolean alternates) {
        if (attempts.hasSuspects()) {
            if (!live.isEmpty() && attempts.isSuspect(live.element().offset())) {
                return live;
            }
            if (!history.isEmpty()) {
                return history;
            }
        }
        if (!resumed.isEmpty()) {
            return resumed;
        }
        boolean yieldsToHistory = alternates && isHistorysTurn && !history.isEmpty();
        return live.isEmpty() || yieldsToHistory ? history : live;
    }

    /** Removes the first message of the line. */
    void take(Deque<StoredMessage> line) {
        line.remove();
        isHistorysTurn = line.equals(live);
    }

    int size() {
        return resumed.size() + live.size() + history.size();
    }

    boolean isEmpty() {
        return size() == 0;
    }

    void clear() {
        resumed.clear();
        live.clear();
        history.clear();
    }
}
