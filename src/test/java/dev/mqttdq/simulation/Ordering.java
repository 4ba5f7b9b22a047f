package dev.mqttdq.simulation;

import dev.mqttdq.simulation.Reach.Invariant;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Demands a cause for each message whose first delivery follows that of a newer message on its topic. */
final class Ordering {

    /** For a rejection to reach the service. What it sends until then is in flight behind the rejected message. */
    private static final long REJECTION_IN_TRANSIT = Duration.ofMillis(400).toNanos();

    private final Reach reach;
    /** By topic, oldest first: the messages that are neither delivered nor overtaken without a cause. */
    private final Map<String, Deque<Message>> waiting = new HashMap<>();

    private final Map<Message, Message> overtakenBy = new HashMap<>();
    private final Map<Message, String> exemptions = new HashMap<>();

    Ordering(Reach reach) {
        this.reach = reach;
    }

    void published(Message message) {
        waiting.computeIfAbsent(message.topic, any -> new ArrayDeque<>()).add(message);
    }

    /** A documented exception applies to this message. */
    void mayBeLate(Message message, String reason) {
        if (message.deliveries == 0) {
            exemptions.putIfAbsent(message, reason);
        }
    }

    boolean isOvertaken(Message message) {
        return overtakenBy.containsKey(message);
    }

    /** Whether it may have arrived after newer messages. */
    boolean isExempt(Message message) {
        return exemptions.containsKey(message);
    }

    /**
     * Returns the newer message that has overtaken this one without a documented cause, if any.
     *
     * @param returnedBy what has brought the message back after it was given up; null if nothing has
     */
    @Nullable
    Message firstDelivery(Message message, @Nullable String returnedBy) {
        Deque<Message> queue = waiting.get(message.topic);
        queue.remove(message);
        for (Message older :
                queue.stream().takeWhile(one -> one.id < message.id).toList()) {
            if (older.rejectedAt > 0 && message.firstSentAt <= older.rejectedAt + REJECTION_IN_TRANSIT) {
                mayBeLate(older, "was rejected while newer messages were in flight");
            } else {
                overtakenBy.put(older, message);
                queue.remove(older);
            }
        }
        String exemption = exemptions.getOrDefault(message, returnedBy);
        if (exemption != null) {
            reach.exempt(Invariant.IN_ORDER, exemption);
            return null;
        }
        reach.checked(Invariant.IN_ORDER);
        return overtakenBy.get(message);
    }
}
