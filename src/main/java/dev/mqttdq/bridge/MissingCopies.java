package dev.mqttdq.bridge;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.engine.BridgeLogs;

/**
 * Records the time before which a bridge has no copies of its delivered messages, because {@code queue.keep_delivered}
 * was off or the queue was set aside. That period is the <i>gap</i>, which a replay must not report as complete. All
 * methods except {@link #leftBehind} may block.
 */
final class MissingCopies {

    private final String bridge;
    private final BridgeContext context;
    private final StoredGaps stored;

    /**
     * The end of the gap. It is also kept in memory, in case it could not be written to disk. A running bridge saves it
     * again.
     */
    private volatile long gapMillis;

    /**
     * Whether the bridge last ran without copies. A log of copies that exists nevertheless is from an earlier period,
     * and its deletion has failed.
     */
    private volatile boolean ranWithoutCopies;

    MissingCopies(String bridge, BridgeContext context) {
        this.bridge = bridge;
        this.context = context;
        stored = new StoredGaps(context.engine().catalog(), context.nanoTime());
    }

    /**
     * Records a gap if the bridge begins to keep copies after it has run without. Call it before the log of copies is
     * created, so that a crash cannot leave that log without the record.
     */
    void opening(BridgeSettings settings, LogId directory) {
        BridgeLogs logs = context.engine().bridgeLogs();
        if (!settings.queue().keepDelivered().isZero()
                && logs.exists(directory)
                && (ranWithoutCopies || !context.engine().logs().exists(logs.delivered(directory)))) {
            saveGap();
        }
    }

    /** Returns the time before which copies are missing; 0 if none is. */
    long starting(BridgeSettings settings, boolean keepsCopies) {
        // With Kafka, another instance may keep copies before this one runs the bridge again.
        ranWithoutCopies = !keepsCopies && !context.engine().ownership().isShared();
        return keepsCopies ? Math.max(gapMillis, stored.read(settings)) : 0;
    }

    /** Records a gap, and runs an action that takes the queue away from the bridge, together with its copies. */
    void purging(Runnable deletion) {
        boolean saved = saveGap();
        deletion.run();
        if (!saved) {
            // Try again, because on a full disk the deletion may have made room.
            saveGap();
        }
    }

    /** Notes a gap in memory, because the bridge moves to another directory and its copies stay in the old one. */
    void leftBehind() {
        gapMillis = context.messageClock().millis();
    }

    private boolean saveGap() {
        gapMillis = context.messageClock().millis();
        return stored.save(bridge, gapMillis);
    }
}
