package dev.mqttdq.egress.retry;

import dev.mqttdq.store.StoredMessage;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The failed attempts of a partition's messages, by offset. Survives reconnects but not restarts. Messages that were in
 * flight together at repeated closes of the connection are <em>suspects</em>, and are sent one at a time to find a
 * poison message. A close while a suspect is alone in flight is a {@link HangUp}. Belongs to the connector's loop.
 */
public final class AttemptHistory {

    private static final Failures NONE = new Failures(0, 0);

    /**
     * Only the first messages become suspects. Brokers process in order, so a poison message is among the first
     * unacknowledged ones, and each suspect costs a round trip.
     */
    private static final int MAX_SUSPECTS = 32;

    private final TreeMap<Long, Failures> byOffset = new TreeMap<>();
    private final TreeSet<Long> suspects = new TreeSet<>();

    /**
     * The messages that {@code live_first} has read ahead of older ones. Reading in order skips them, although they are
     * still queued.
     */
    private final Set<Long> readEarly = new HashSet<>();

    private long readUpTo;

    /**
     * The history of one message.
     *
     * @param attempts failures attributable to it: it was rejected, or alone in flight when the connection closed
     * @param closes the connections that have ended while it was in flight
     */
    public record Failures(int attempts, int closes) {}

    public Failures of(long offset) {
        return byOffset.getOrDefault(offset, NONE);
    }

    public void rejected(long offset) {
        byOffset.put(offset, new Failures(of(offset).attempts + 1, 0));
    }

    /** Counts a failed attempt for a message that was alone in flight at a close. */
    public void countAttempt(long offset) {
        Failures earlier = of(offset);
        byOffset.put(offset, new Failures(earlier.attempts + 1, earlier.closes));
    }

    /** Returns the message's closes, including this one. */
    public int countClose(long offset) {
        Failures earlier = of(offset);
        byOffset.put(offset, new Failures(earlier.attempts, earlier.closes + 1));
        return earlier.closes + 1;
    }

    public void suspect(long offset) {
        if (suspects.size() < MAX_SUSPECTS) {
            suspects.add(offset);
        }
    }

    public boolean isSuspect(long offset) {
        return suspects.contains(offset);
    }

    /** Whether there are messages to be sent alone. */
    public boolean hasSuspects() {
        return !suspects.isEmpty();
    }

    /** The message did not cause the disconnect, or cannot be sent now. */
    public void clearSuspect(long offset) {
        suspects.remove(offset);
    }

    public void clearSuspects() {
        suspects.clear();
    }

    /** Forgets a message that is delivered, dropped, or returned to the store for later. */
    public void forget(long offset) {
        byOffset.remove(offset);
        if (!readEarly.isEmpty()) {
            readEarly.remove(offset);
        }
        suspects.remove(offset);
    }

    /**
     * Records messages that were read in order, and forgets the offsets that were skipped. The partition dispatches in
     * offset order, so those messages have left the queue.
     */
    public void read(List<StoredMessage> messages) {
        for (StoredMessage message : messages) {
            if (message.offset() < readUpTo) {
                // A message that was returned to the store earlier is read again out of order. It says nothing about
                // other offsets.
                continue;
            }
            if (!byOffset.isEmpty()) {
                byOffset.subMap(readUpTo, message.offset()).keySet().retainAll(readEarly);
                suspects.subSet(readUpTo, message.offset()).retainAll(readEarly);
            }
            readUpTo = message.offset() + 1;
        }
    }

    public void readEarly(List<StoredMessage> messages) {
        messages.forEach(message -> readEarly.add(message.offset()));
    }

    public boolean wasReadEarly(long offset) {
        return !readEarly.isEmpty() && readEarly.contains(offset);
    }

    /**
     * Records that the partition dispatches its queued messages again from the start. A message that was read early and
     * has returned to the store stops being a suspect, because the whole backlog before it would be sent one message at
     * a time.
     *
     * @param kept messages that were read early, and stay with the connector
     */
    public void rewound(Set<Long> kept) {
        readUpTo = 0;
        suspects.removeIf(offset -> readEarly.contains(offset) && !kept.contains(offset));
        readEarly.retainAll(kept);
    }
}
