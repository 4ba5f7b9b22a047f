package dev.mqttdq.egress.flow;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A limit on a count that all partitions of the process share. A partition may use whatever the others leave free. It
 * also has a <i>guaranteed</i> part, so that the others cannot stop it. The guaranteed parts add up to half of the
 * limit, so the total can exceed the limit by that much. Thread-safe.
 */
public final class SharedLimit {

    private static final int MIN_GUARANTEED = 32;

    private final int total;
    private final int maxPerPartition;
    private final AtomicInteger partitions = new AtomicInteger();
    private final AtomicLong used = new AtomicLong();

    public SharedLimit(int total, int maxPerPartition) {
        this.total = total;
        this.maxPerPartition = maxPerPartition;
    }

    /** Adds a partition, until its share is closed. */
    public Share join() {
        partitions.incrementAndGet();
        return new Share();
    }

    /** The part of one partition, or of one table of {@link RecentTopics}. Not thread-safe. */
    public final class Share {

        private int own;
        private boolean closed;

        private Share() {}

        /** Records the partition's current count. */
        public void use(int count) {
            if (count != own && !closed) {
                used.addAndGet(count - own);
                own = count;
            }
        }

        /** The count that the partition may reach whatever the others use. */
        public int guaranteed() {
            int equalPart = total / 2 / Math.max(1, partitions.get());
            return Math.min(maxPerPartition, Math.max(MIN_GUARANTEED, equalPart));
        }

        /** The count that the partition may reach now. */
        public int limit() {
            long free = total - used.get();
            return (int) Math.min(maxPerPartition, Math.max(guaranteed(), own + free));
        }

        public void close() {
            if (!closed) {
                use(0);
                closed = true;
                partitions.decrementAndGet();
            }
        }
    }
}
