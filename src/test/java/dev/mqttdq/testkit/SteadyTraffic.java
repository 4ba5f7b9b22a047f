package dev.mqttdq.testkit;

import java.util.concurrent.atomic.AtomicLong;

/**
 * One tick of a steady stream of messages, which slows down to a tenth during a long outage. Otherwise the load on the
 * machine would decide whether a source broker's backlog ends near 1,000 messages, which a bridge reports as a probable
 * overflow.
 */
public final class SteadyTraffic implements Runnable {

    private static final int FULL_RATE_BACKLOG = 600;

    private final Publisher publisher;
    private final MessageLog received;
    private final Runnable publish;
    private final AtomicLong ticks = new AtomicLong();

    public SteadyTraffic(Publisher publisher, MessageLog received, Runnable publish) {
        this.publisher = publisher;
        this.received = received;
        this.publish = publish;
    }

    @Override
    public void run() {
        if (ticks.incrementAndGet() % 10 == 0
                || publisher.acknowledgedCount() - received.distinct() < FULL_RATE_BACKLOG) {
            publish.run();
        }
    }

    public long ticks() {
        return ticks.get();
    }
}
