package dev.mqttdq.verify;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** The time by which a probe must finish. */
record Deadline(long nanos, LongSupplier nanoTime) {

    static Deadline after(Duration timeout, LongSupplier nanoTime) {
        return new Deadline(nanoTime.getAsLong() + timeout.toNanos(), nanoTime);
    }

    boolean hasPassed() {
        return nanos - nanoTime.getAsLong() <= 0;
    }

    /** Returns at least 1, because sockets and Paho take 0 as no timeout. */
    int millisLeft() {
        return (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(nanos - nanoTime.getAsLong()));
    }

    /** A deadline after half of the remaining time, for a step that must leave time for later ones. */
    Deadline half() {
        return after(Duration.ofMillis(millisLeft() / 2), nanoTime);
    }
}
