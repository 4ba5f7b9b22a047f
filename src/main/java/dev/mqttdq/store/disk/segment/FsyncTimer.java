package dev.mqttdq.store.disk.segment;

import java.time.InstantSource;

/**
 * Distinguishes slow flash storage from a fast device by timing the fsyncs of a partition's segments. Owned by the
 * partition's thread.
 */
final class FsyncTimer {

    private static final long SLOW_MILLIS = 20;

    private final InstantSource clock;
    private int slowInARow;

    FsyncTimer(InstantSource clock) {
        this.clock = clock;
    }

    void run(Runnable fsync) {
        long start = clock.millis();
        fsync.run();
        slowInARow = clock.millis() - start >= SLOW_MILLIS ? Math.min(2, slowInARow + 1) : 0;
    }

    /** Whether the last two fsyncs were slow. A single slow one may only have been delayed by the garbage collector. */
    boolean isSlow() {
        return slowInARow == 2;
    }
}
