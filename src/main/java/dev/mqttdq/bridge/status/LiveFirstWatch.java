package dev.mqttdq.bridge.status;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.status.WarningRegistry;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the new messages that {@code live_first} has sent ahead of a backlog, and warns if some new messages must wait
 * behind it nevertheless. Thread-safe.
 */
public final class LiveFirstWatch {

    /** A backlog whose oldest message is younger than this has ended. */
    private static final long BACKLOG_MILLIS = 1_000;

    /** A backlog whose oldest message is younger than this delays new messages too little for a warning. */
    private static final long NOTICEABLE_MILLIS = 10_000;

    private final WarningRegistry warnings;
    private final LongAdder sentFirst = new LongAdder();
    private volatile long sentBeforeDrain;
    private volatile boolean draining;

    /** Whether a message that may not overtake the backlog has arrived during this drain. */
    private volatile boolean hasWaiting;

    public LiveFirstWatch(WarningRegistry warnings) {
        this.warnings = warnings;
    }

    public LongAdder sentFirst() {
        return sentFirst;
    }

    public long sentFirstInDrain() {
        return sentFirst.sum() - sentBeforeDrain;
    }

    public void stored(ApplicationMessage message) {
        if (draining && !OrderKey.mayOvertake(message)) {
            hasWaiting = true;
        }
    }

    /**
     * Call it periodically.
     *
     * @param sending whether the bridge has {@code live_first}, and is sending its backlog
     */
    public void sample(boolean sending, long oldestAgeMillis) {
        if (oldestAgeMillis < BACKLOG_MILLIS) {
            sentBeforeDrain = sentFirst.sum();
        }
        draining = sending && oldestAgeMillis >= NOTICEABLE_MILLIS;
        if (draining && hasWaiting) {
            warnings.raise(
                    WarningKind.LIVE_FIRST_LIMITED,
                    "live_first does not apply to retained and Sparkplug messages, so new ones wait behind the backlog",
                    "Publish without the retain flag, or add a bridge with queue.keep = latest for the current values");
        } else if (!draining) {
            hasWaiting = false;
            warnings.clear(WarningKind.LIVE_FIRST_LIMITED);
        }
    }
}
