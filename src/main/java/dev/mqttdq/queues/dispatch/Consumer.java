package dev.mqttdq.queues.dispatch;

import dev.mqttdq.queues.dispatch.QueueSubscriptions.Answer;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Subscriber;
import dev.mqttdq.store.StoredMessages.Place;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A subscription that is attached to a queue, with its messages in flight and its free capacity. Confined to the
 * queue's loop.
 */
public final class Consumer {

    /** The most messages to read from the disk at a time for one consumer. */
    static final int MAX_AT_ONCE = 256;

    private static final Logger log = LoggerFactory.getLogger(Consumer.class);

    private @Nullable Subscriber subscriber;

    private final String clientId;

    /** The unacknowledged messages by offset, in the order of sending. */
    private final Map<Long, Sent> unanswered = new LinkedHashMap<>();

    /**
     * Messages whose acknowledgement has timed out. They were redelivered to others, but count against its window until
     * it responds.
     */
    private final Set<Late> overdue = new HashSet<>();

    private int appetite = MAX_AT_ONCE;
    private boolean refusing;

    public Consumer(Subscriber subscriber) {
        this.subscriber = subscriber;
        clientId = subscriber.clientId();
    }

    /** A message in flight: the number of its delivery attempt, and the loop's time when it was sent. */
    record Sent(int attempt, long since) {}

    private record Late(long offset, int attempt) {}

    String clientId() {
        return clientId;
    }

    ConsumerView view(long now) {
        Map.Entry<Long, Sent> first = oldest();
        return new ConsumerView(
                clientId,
                unanswered.size(),
                first == null
                        ? 0
                        : TimeUnit.NANOSECONDS.toMillis(now - first.getValue().since()),
                unanswered.keySet().stream()
                        .map(offset -> new Place(0, offset).toString())
                        .toList());
    }

    /** How many more messages it is likely to accept. */
    int room(int window) {
        return refusing ? 0 : Math.max(0, Math.min(appetite, window - unanswered.size() - overdue.size()));
    }

    int inflight() {
        return unanswered.size();
    }

    /** Sends a message. A consumer that had no room restarts with small batches. */
    Answer offer(Delivery delivery, long now, Runnable onCapacity) {
        Answer answer = Answer.NO_ROOM;
        try {
            if (subscriber != null) {
                answer = subscriber.offer(delivery, onCapacity);
            }
        } catch (RuntimeException e) {
            log.error("Cannot dispatch a message to {}; please report this bug", clientId, e);
        }
        if (answer == Answer.SENT) {
            unanswered.put(delivery.offset(), new Sent(delivery.attempt(), now));
            appetite = Math.min(2 * appetite, MAX_AT_ONCE);
        } else if (answer == Answer.NO_ROOM) {
            refusing = true;
            appetite = 1;
        }
        return answer;
    }

    /** It has room again. */
    void ready() {
        refusing = false;
    }

    /** Removes an acknowledged or rejected message; returns false if that attempt is no longer in flight. */
    boolean answered(long offset, int attempt) {
        overdue.remove(new Late(offset, attempt));
        Sent sent = unanswered.get(offset);
        return sent != null && sent.attempt() == attempt && unanswered.remove(offset, sent);
    }

    /** Returns the consumer's oldest message in flight; null if there is none. */
    Map.@Nullable Entry<Long, Sent> oldest() {
        return unanswered.isEmpty() ? null : unanswered.entrySet().iterator().next();
    }

    /** Removes a message whose acknowledgement has timed out, and returns its attempt. */
    int expired(long offset) {
        int attempt = Objects.requireNonNull(unanswered.remove(offset)).attempt();
        overdue.add(new Late(offset, attempt));
        return attempt;
    }

    /**
     * Removes all messages in flight, and returns their attempts by offset. It also releases the subscriber and its
     * connection, because the history of a rejected message may reference this consumer for long.
     */
    SortedMap<Long, Integer> abandon() {
        subscriber = null;
        SortedMap<Long, Integer> all = new TreeMap<>();
        unanswered.forEach((offset, sent) -> all.put(offset, sent.attempt()));
        unanswered.clear();
        return all;
    }
}
