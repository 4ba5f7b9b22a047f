package dev.mqttdq.replay;

import dev.mqttdq.message.Labelled;
import org.jspecify.annotations.Nullable;

/**
 * The state of a replay.
 *
 * @param messages the number of messages in the range; 0 while they are being counted
 * @param sent the number of messages that were passed to the bridge's connections
 * @param delivered the number of messages that the remote has acknowledged
 * @param reason why the replay waits or has failed; otherwise null
 */
public record ReplayProgress(
        ReplayRange range,
        State state,
        long messages,
        long bytes,
        long sent,
        long delivered,
        @Nullable String reason) {

    public enum State implements Labelled {
        COUNTING,
        SENDING,
        /** Every message of the range was delivered. */
        DONE,
        CANCELLED,
        FAILED;

        public boolean isActive() {
            return this == COUNTING || this == SENDING;
        }
    }
}
