package dev.mqttdq.lifecycle;

import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.ingress.session.IngressState;

/** A bridge or message queue whose storage is open. Any thread may read its state. */
public interface RunningUnit extends QueueContents {

    /** Begins to receive and deliver messages. */
    void start();

    /**
     * Unsubscribes, stores the messages in its broker session and ends that session. Delivery continues. May precede
     * the start.
     */
    void leave();

    /** Blocks for a few seconds at most. Stored messages stay on disk. */
    void stop() throws InterruptedException;

    /** Pauses or resumes delivery; does nothing if that is its state already. */
    void pause(boolean paused);

    IngressState session();

    /** The number of unsettled messages on disk. */
    long remaining();

    String whyRemaining();
}
