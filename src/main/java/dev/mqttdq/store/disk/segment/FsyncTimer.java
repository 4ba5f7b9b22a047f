package dev.mqttdq.store.disk.segment;

import java.time.InstantSource;

/** Tells slow flash from a fast device by the fsyncs of a partition's segments. Owned by the partition's thread. */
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

    /** A single long fsync may only have waited for the garbage collector. */
    boolean isSlow() {
        return slowInARow == 2;
    }
}
