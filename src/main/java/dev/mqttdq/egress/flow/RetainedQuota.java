package dev.mqttdq.egress.flow;

import dev.mqttdq.loop.RateLimit;
import java.util.concurrent.atomic.AtomicInteger;

/** Keeps all connections to a remote within the rate of retained messages that its profile allows. Thread-safe. */
public final class RetainedQuota {

    private static final double INFLIGHT_SECONDS = 0.7;

    private final RateLimit rate;

    /**
     * The limit on unconfirmed retained messages; 0 for none. After a stall, those in flight can arrive together and
     * exceed the remote's rate limit.
     */
    private final int maxInflight;

    private final AtomicInteger inflight = new AtomicInteger();

    /** @param perSecond 0 for no limit */
    RetainedQuota(int perSecond) {
        rate = new RateLimit(perSecond);
        maxInflight = (int) Math.ceil(INFLIGHT_SECONDS * perSecond);
    }

    /** One connection's use of the quota. Belongs to the connector's loop. */
    public final class Use {

        private int own;

        /**
         * Whether the remote has its maximum of unconfirmed retained messages. A connection that has none of them may
         * still send one, so that those of a dead connection cannot block it.
         */
        public boolean awaitsConfirmation() {
            return own > 0 && inflight.get() >= maxInflight;
        }

        /** The number of this connection's unconfirmed retained messages has changed by this much. */
        public void count(int change) {
            // A late response can follow the close.
            if (maxInflight > 0 && own + change >= 0) {
                own += change;
                inflight.addAndGet(change);
            }
        }

        /** Counts a retained message, and returns the nanoseconds until the remote can retain another. */
        long charge(long now) {
            return rate.charge(now).toNanos();
        }

        void close() {
            count(-own);
        }
    }
}
