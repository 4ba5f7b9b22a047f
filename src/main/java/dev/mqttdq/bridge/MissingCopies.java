package dev.mqttdq.bridge;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.engine.BridgeLogs;

/**
 * Notes when a bridge's kept messages begin later than its deliveries: keeping was off, or the queue was purged. A
 * replay must not report an earlier period as complete. Only {@link #leftBehind} never blocks.
 */
final class MissingCopies {

    private final String bridge;
    private final BridgeContext context;
    private final StoredGaps stored;

    /** The gap is also kept in memory, in case the disk has refused it. A running bridge saves it again. */
    private volatile long gapMillis;

    /** A failed deletion can leave the log of an earlier period. */
    private volatile boolean ranWithoutCopies;

    MissingCopies(String bridge, BridgeContext context) {
        this.bridge = bridge;
        this.context = context;
        stored = new StoredGaps(context.engine().catalog(), context.nanoTime());
    }

    /** Precedes the creation of the log of copies, so that a crash cannot leave that log without its note. */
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

    /** Runs the deletion of the bridge's queue, which includes its copies. */
    void purging(Runnable deletion) {
        boolean saved = saveGap();
        deletion.run();
        if (!saved) {
            // On a full disk, only the deletion makes room.
            saveGap();
        }
    }

    /** The bridge's copies stay in a directory that it no longer uses. */
    void leftBehind() {
        gapMillis = context.messageClock().millis();
    }

    private boolean saveGap() {
        gapMillis = context.messageClock().millis();
        return stored.save(bridge, gapMillis);
    }
}
