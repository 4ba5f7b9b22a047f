package dev.mqttdq.egress.feed;

import dev.mqttdq.egress.flow.RecentTopics;
import dev.mqttdq.egress.flow.SharedLimit;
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
    private final RecentTopics newest;

    /**
     * By source topic, the arrival time and the offset of the last retained message that the remote has accepted while
     * an older one waited for its retry. Messages can share a millisecond, and offsets start again in a new partition,
     * so it takes both to recognize an older one. Only topics with rejections take memory.
     */
    private final RecentTopics aheadArrivals;

    private final RecentTopics aheadOffsets;
    private boolean anyAcceptedAhead;

    /** Whether {@link #newest} covers all that the bridge has sent since its queue was created. */
    private boolean complete;

    public RetainedOrder(SharedLimit limit) {
        newest = new RecentTopics(TOPICS, limit);
        aheadArrivals = new RecentTopics(TOPICS, limit);
        aheadOffsets = new RecentTopics(TOPICS, limit);
    }

    /** Call it when the bridge is removed. */
    public synchronized void close() {
        newest.close();
        aheadArrivals.close();
        aheadOffsets.close();
    }

    public synchronized void setComplete(boolean isComplete) {
        complete = isComplete;
    }

    /** Records that the remote has accepted a retained message while its topic was held for a rejection. */
    public synchronized void acceptedAhead(StoredMessage stored) {
        // The first offset overtakes nothing, and RecentTopics cannot store a zero.
        if (stored.offset() > 0 && !isOvertaken(stored)) {
            anyAcceptedAhead = true;
            aheadArrivals.put(stored.message().topic(), stored.message().arrivedAtMillis());
            aheadOffsets.put(stored.message().topic(), stored.offset());
        }
    }

    private boolean isOvertaken(StoredMessage stored) {
        String topic = stored.message().topic();
        return anyAcceptedAhead
                && stored.offset() < aheadOffsets.get(topic)
                && stored.message().arrivedAtMillis() <= aheadArrivals.get(topic);
    }

    /** Whether a message that is about to be sent may keep its retain flag. If so, it counts as sent. */
    public synchronized boolean admit(StoredMessage stored) {
        if (stored.origin() instanceof Origin.Replayed || (stored.recovered() && !complete)) {
            return false;
        }
        if (isOvertaken(stored)) {
            return false;
        }
        String topic = stored.message().topic();
        long arrival = stored.message().arrivedAtMillis();
        if (arrival < newest.get(topic)) {
            // Only resent and recovered messages are queued out of order. Any other is in order, even if the clocks of
            // the instances that stored it disagree.
            return !(stored.origin() instanceof Origin.Resent) && !stored.recovered();
        }
        newest.put(topic, arrival);
        return true;
    }
}
