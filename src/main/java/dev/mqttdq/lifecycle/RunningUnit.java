package dev.mqttdq.lifecycle;

import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.ingress.session.IngressState;

/** A bridge or message queue whose storage is open. Any thread may read its state. */
public interface RunningUnit extends QueueContents {

    /** Begins to receive and deliver messages. */
    void start();

    /**
     * Unsubscribes, stores the messages that the broker session still holds, and ends that session. Delivery continues.
     * It may be called before {@link #start}.
     */
    void leave();

    /**
     * Stops receiving and delivering, and closes the storage. Blocks for a few seconds at most. Stored messages stay on
     * disk.
     */
    void stop() throws InterruptedException;

    /** Pauses or resumes delivery; does nothing if that is its state already. */
    void pause(boolean paused);

    IngressState session();

    /** The number of unsettled messages on disk. */
    long remaining();

    String whyRemaining();
}
