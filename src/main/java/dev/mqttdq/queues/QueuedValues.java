package dev.mqttdq.queues;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.AppendListener;

/**
 * Compares older messages, such as imported ones, with the values that a last-value queue holds for their keys, so that
 * none of them replaces or follows a newer value. Until it is closed, it also takes newly arriving values into account.
 * An instance belongs to one request.
 */
public interface QueuedValues extends AutoCloseable {

    /** Whether a newer message with the same key is queued. */
    boolean hasNewer(ApplicationMessage message);

    /** Whether any message with the same key is queued. */
    boolean hasKeyOf(ApplicationMessage message);

    /** Stores the message with its key unless {@link #hasNewer}, in one step. Returns whether it is being stored. */
    boolean appendUnlessOutdated(ApplicationMessage message, AppendListener listener);

    @Override
    void close();
}
