package dev.mqttdq.lifecycle;

import dev.mqttdq.lifecycle.DrainReport.Progress;
import dev.mqttdq.message.Labelled;
import java.util.List;

/** The manager of all bridges, or of all message queues, as a drain of this instance sees it. Thread-safe. */
public interface Drainable {

    /** The kinds of unit, in the order of reports. */
    enum Kind implements Labelled {
        BRIDGE,
        QUEUE
    }

    Kind kind();

    /**
     * Unsubscribes all bridges or queues, including those added later. Each still stores the messages that its broker
     * session holds. Idempotent.
     */
    void drain();

    /** Asks for the backlog to be delivered by this time, even if that means sending faster than usual. */
    default void finishBy(long deadlineNanos) {}

    /** Whether any bridge or queue is not draining, as before {@link #drain} or after a resume. */
    boolean isServing();

    /** The progress of the bridges or queues that are draining or drained, sorted by name. */
    List<Progress> remains();
}
