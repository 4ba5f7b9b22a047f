package dev.mqttdq.queues;

import dev.mqttdq.queues.QueueSubscriptions.Answer;
import dev.mqttdq.queues.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.QueueSubscriptions.Subscriber;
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
 * A subscription while it is attached to a queue: what it has been sent and has not answered, and how much more it may get.
 * Belongs to the queue's loop.
 */
final class Consumer {

    /** The most that is read from the disk at a time for one consumer. */
    static final int MOST_AT_ONCE = 256;

    private static final Logger log = LoggerFactory.getLogger(Consumer.class);

    private @Nullable Subscriber subscriber;

    private final String clientId;

    /** By offset, in the order of sending. */
    private final Map<Long, Sent> unanswered = new LinkedHashMap<>();

    /** Messages that went to others since it did not answer in time: they take their room until it does. */
    private final Set<Late> overdue = new HashSet<>();

    private int appetite = MOST_AT_ONCE;
    private boolean refusing;

    Consumer(Subscriber subscriber) {
        this.subscriber = subscriber;
        clientId = subscriber.clientId();
    }

    /** A message that it has: the how manieth attempt to deliver it, and since when, on the loop's clock. */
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

    /** How many more it may get, as far as is known. */
    int room(int window) {
        return refusing ? 0 : Math.max(0, Math.min(appetite, window - unanswered.size() - overdue.size()));
    }

    /** Messages it has been sent and has not answered. */
    int inflight() {
        return unanswered.size();
    }

    /** Sends it a message, or learns that it has no room; then it gets little at first when it has room again. */
    Answer offer(Delivery delivery, long now, Runnable roomAgain) {
        Answer answer = Answer.NO_ROOM;
        try {
            if (subscriber != null) {
                answer = subscriber.offer(delivery, roomAgain);
            }
        } catch (RuntimeException e) {
            log.error("Cannot dispatch a message to {}; please report this bug", clientId, e);
        }
        if (answer == Answer.SENT) {
            unanswered.put(delivery.offset(), new Sent(delivery.attempt(), now));
            appetite = Math.min(2 * appetite, MOST_AT_ONCE);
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

    /** Takes a message back that it answers; false where it has no such message any more, or answered before. */
    boolean answered(long offset, int attempt) {
        overdue.remove(new Late(offset, attempt));
        Sent sent = unanswered.get(offset);
        return sent != null && sent.attempt() == attempt && unanswered.remove(offset, sent);
    }

    /** The message that it has longest; null where it has none. */
    Map.@Nullable Entry<Long, Sent> oldest() {
        return unanswered.isEmpty() ? null : unanswered.entrySet().iterator().next();
    }

    /** Takes a message back that it has not answered in time; its attempt. */
    int expired(long offset) {
        int attempt = Objects.requireNonNull(unanswered.remove(offset)).attempt();
        overdue.add(new Late(offset, attempt));
        return attempt;
    }

    /**
     * Takes everything back that it has not answered, in order of offset, and lets go of the subscription and its connection:
     * what it has rejected may remember this consumer for long.
     */
    SortedMap<Long, Integer> abandon() {
        subscriber = null;
        SortedMap<Long, Integer> all = new TreeMap<>();
        unanswered.forEach((offset, sent) -> all.put(offset, sent.attempt()));
        unanswered.clear();
        return all;
    }
}
