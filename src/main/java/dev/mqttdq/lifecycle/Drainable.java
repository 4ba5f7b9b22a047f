package dev.mqttdq.lifecycle;

import dev.mqttdq.lifecycle.DrainReport.Progress;
import dev.mqttdq.message.Labelled;
import java.util.List;

/** All bridges or all message queues, which are drained together. Thread-safe. */
public interface Drainable {

    /** The kinds of unit, in the order of reports. */
    enum Kind implements Labelled {
        BRIDGE,
        QUEUE
    }

    Kind kind();

    /**
     * Unsubscribes all, including those added later. Each still stores the messages in its broker session. Idempotent.
     */
    void drain();

    /** Delivery should end by this time, even if that needs more than the usual pace. */
    default void finishBy(long deadlineNanos) {}

    /** Whether any is not draining, as before {@link #drain} or after a resume. */
    boolean isServing();

    /** The progress of those that are draining or drained, sorted by name. */
    List<Progress> remains();
}
