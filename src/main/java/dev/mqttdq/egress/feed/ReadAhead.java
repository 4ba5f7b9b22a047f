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

    /** After each retry, this many other messages go first, so that many failing topics delay no healthy one. */
    private static final int TURNS_PER_RETRY = 16;

    /** Messages of {@link ParkedTopics} that were read again. */
    final Deque<StoredMessage> resumed = new ArrayDeque<>();

    /** New messages that {@code live_first} sends ahead of the history. */
    final Deque<StoredMessage> live = new ArrayDeque<>();

    /** All other messages, in the order of their offsets. */
    final Deque<StoredMessage> history = new ArrayDeque<>();

    private final AttemptHistory attempts;
    private boolean isHistorysTurn;
    private int turnsUntilRetry;

    ReadAhead(AttemptHistory attempts) {
        this.attempts = attempts;
    }

    /**
     * Returns the line whose first message is sent next; it is empty if all lines are. Suspected poison messages come
     * first, because all messages are sent one at a time until those are cleared. Resumed messages, new ones and the
     * history follow, except that a retry takes turns with those.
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
        if (!resumed.isEmpty() && !retryMustYield()) {
            return resumed;
        }
        boolean yieldsToHistory = alternates && isHistorysTurn && !history.isEmpty();
        return live.isEmpty() || yieldsToHistory ? history : live;
    }

    private boolean retryMustYield() {
        boolean othersWait = !live.isEmpty() || !history.isEmpty();
        return turnsUntilRetry > 0 && othersWait && isRetry(resumed.element());
    }

    private boolean isRetry(StoredMessage message) {
        return attempts.of(message.offset()).attempts() > 0;
    }

    /** Records that a message of this line is sent. One that is only set aside uses no turn. */
    void usedTurn(Deque<StoredMessage> line, StoredMessage message) {
        if (!line.equals(resumed)) {
            turnsUntilRetry = Math.max(0, turnsUntilRetry - 1);
        } else if (isRetry(message)) {
            turnsUntilRetry = TURNS_PER_RETRY;
        }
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
