package dev.mqttdq.egress.retry;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The topics that the remote has accepted while other topics of the bridge are <em>parked</em>, which means set aside
 * because the remote closed the connection on them. If many topics are affected, one of them would end each connection
 * before any healthy message is acknowledged. Accepted topics therefore get a <em>head start</em> on the next
 * connection, during which all others wait.
 *
 * <p>Thread-safe; times are monotonic nanoseconds.
 */
public final class AcceptedTopics {

    private static final long HEAD_START_NANOS = Duration.ofSeconds(12).toNanos();

    /**
     * Parked topics may be retried from this long before the head start ends. The connect budget, which limits
     * reconnects, gets a new token then, and untested topics would otherwise use every token.
     */
    private static final long RETRY_LEAD_NANOS = Duration.ofSeconds(2).toNanos();

    private static final int MAX_TOPICS = 10_000;

    /**
     * The hash codes of the topics, the least recently accepted first. Hashing bounds the memory, and a collision costs
     * only one closed connection.
     */
    private final Set<Integer> hashes = new LinkedHashSet<>();

    private boolean headStartRequested;
    private volatile long headStartEndNanos;

    AcceptedTopics(long now) {
        headStartEndNanos = now;
    }

    public synchronized void add(String topic) {
        remove(topic);
        hashes.add(topic.hashCode());
        if (hashes.size() > MAX_TOPICS) {
            hashes.remove(hashes.iterator().next());
        }
    }

    public synchronized void remove(String topic) {
        hashes.remove(topic.hashCode());
    }

    public synchronized boolean contains(String topic) {
        return hashes.contains(topic.hashCode());
    }

    /** Call it when no topic is parked: the next fault may affect the topics that were healthy in this one. */
    public synchronized void clear() {
        hashes.clear();
        headStartRequested = false;
    }

    /** The head start begins with the next connection, unless no topic could use it. */
    public synchronized void requestHeadStart() {
        headStartRequested = !hashes.isEmpty();
    }

    public synchronized void connected(long now) {
        if (headStartRequested) {
            headStartRequested = false;
            headStartEndNanos = now + HEAD_START_NANOS;
        }
    }

    public boolean holdsRetries(long now) {
        return headStartNanos(now) > RETRY_LEAD_NANOS;
    }

    /** The rest of the head start; zero or less if there is none. */
    public long headStartNanos(long now) {
        return headStartEndNanos - now;
    }
}
