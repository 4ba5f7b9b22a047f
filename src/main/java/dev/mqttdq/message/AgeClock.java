package dev.mqttdq.message;

import java.time.Instant;
import java.time.InstantSource;

/**
 * A clock that stamps messages, and may learn later that some of its stamps were wrong. Stored stamps never change,
 * because they also identify messages. Correct a stamp once, where an age is computed from it.
 */
public interface AgeClock extends InstantSource {

    /** The time from which the stamp's age is proven. No observed step of the system clock makes it earlier. */
    long corrected(long stamp);

    /** The time of the stamp if the system clock was right when its run ended. Never after {@link #corrected}. */
    long presumed(long stamp);

    /** The stamp by the system clock. Only a step or a setback of that clock changes the result. */
    Instant toWallTime(long stamp);

    /** Any other clock has no corrections. */
    static long corrected(InstantSource clock, long stamp) {
        return clock instanceof AgeClock correcting ? correcting.corrected(stamp) : stamp;
    }

    static long presumed(InstantSource clock, long stamp) {
        return clock instanceof AgeClock correcting ? correcting.presumed(stamp) : stamp;
    }

    static long toWallMillis(InstantSource clock, long stamp) {
        return clock instanceof AgeClock correcting
                ? correcting.toWallTime(stamp).toEpochMilli()
                : stamp;
    }
}
