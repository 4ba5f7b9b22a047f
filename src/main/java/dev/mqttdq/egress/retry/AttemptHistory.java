package dev.mqttdq.egress.retry;

import dev.mqttdq.store.StoredMessage;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The failed attempts of a partition's messages, by offset. Survives reconnects but not restarts. Messages that were in flight together
 * when a connection closed are <em>suspects</em>, to be sent one at a time. Belongs to the connector's loop.
 */
public final class AttemptHistory {

    private static final Past NONE = new Past(0, false, 0);

    /** Brokers process in order, so a poison message is among the first unacknowledged ones. Each costs a round trip. */
    private static final int MAX_SUSPECTS = 32;

    private final TreeMap<Long, Past> pasts = new TreeMap<>();
    private final TreeSet<Long> suspects = new TreeSet<>();
    private long readUpTo;

    /**
     * The history of one message.
     *
     * @param attempts failures attributable to it: it was rejected, or alone in flight when the connection closed
     * @param cut whether it was in flight when a connection closed
     * @param notBefore the earliest retry, on the loop's clock
     */
    public record Past(int attempts, boolean cut, long notBefore) {

        public Past refused(long notBefore) {
            return new Past(attempts + 1, false, notBefore);
        }

        public Past cut(boolean attributable) {
            return new Past(attempts + (attributable ? 1 : 0), true, notBefore);
        }
    }

    public Past of(long offset) {
        return pasts.getOrDefault(offset, NONE);
    }

    /** For how long this message is not to be tried, in nanoseconds; nothing or less where it may be now. */
    public long wait(long offset, long now) {
        Past past = pasts.get(offset);
        return past == null ? 0 : past.notBefore - now;
    }

    public void note(long offset, Past past) {
        pasts.put(offset, past);
    }

    public void suspect(long offset) {
        if (suspects.size() < MAX_SUSPECTS) {
            suspects.add(offset);
        }
    }

    /** Whether there are messages to be sent alone. */
    public boolean hasSuspects() {
        return !suspects.isEmpty();
    }

    /** It is not the reason, or not to be sent now. */
    public void acquit(long offset) {
        suspects.remove(offset);
    }

    public void acquitAll() {
        suspects.clear();
    }

    /** Forgets a message that has ended. */
    public void ended(long offset) {
        pasts.remove(offset);
        suspects.remove(offset);
    }

    /** Notes what the partition hands out, which is in order: what it passes over has ended. */
    public void read(List<StoredMessage> messages) {
        for (StoredMessage message : messages) {
            if (message.offset() < readUpTo) {
                // A recalled message, which says nothing about its neighbours.
                continue;
            }
            if (!pasts.isEmpty()) {
                pasts.subMap(readUpTo, message.offset()).clear();
                suspects.subSet(readUpTo, message.offset()).clear();
            }
            readUpTo = message.offset() + 1;
        }
    }

    /** The partition hands all out again that has not ended. */
    public void rewound() {
        readUpTo = 0;
    }
}
