package dev.mqttdq.egress.feed;

import dev.mqttdq.message.RecentTopics;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.StoredMessage;

/**
 * Keeps a message that is sent out of order from replacing a newer retained message at the remote. A bridge keeps it
 * across rebuilds, because an edit often precedes the resending of dead letters. Thread-safe.
 */
public final class RetainedOrder {

    /** The maximum number of topics. The memory grows with the topics in use, to at most 2 MB. */
    private static final int TOPICS = 48_000;

    /** By source topic, the arrival time of the newest message that was sent with the retain flag. */
    private final RecentTopics newest = new RecentTopics(TOPICS);

    /** Whether {@link #newest} covers all that the bridge has sent since its queue was created. */
    private boolean complete;

    public synchronized void setComplete(boolean isComplete) {
        complete = isComplete;
    }

    /** Whether a message that is about to be sent may keep its retain flag. If so, it counts as sent. */
    public synchronized boolean admit(StoredMessage stored) {
        if (stored.origin() instanceof Origin.Replayed || (stored.recovered() && !complete)) {
            return false;
        }
        String topic = stored.message().topic();
        long arrival = stored.message().arrivedAtMillis();
        if (arrival < newest.get(topic)) {
            // Only resent and recovered messages are out of order. Any other is in queue order, even if the clocks of
            // the instances that stored it disagree.
            return !(stored.origin() instanceof Origin.Resent) && !stored.recovered();
        }
        newest.put(topic, arrival);
        return true;
    }
}
