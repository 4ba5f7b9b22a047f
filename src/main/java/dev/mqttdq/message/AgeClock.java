package dev.mqttdq.message;

import java.time.Duration;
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

    /**
     * The system time at which the stamp was made, in epoch milliseconds. It changes only if that clock turns out to
     * have been wrong then.
     */
    long originalTime(long stamp);

    /** Whether the system clock is before the build date or a time that it has had, and has not been set since. */
    boolean isBehind();

    /** The time between the last write of the previous run and the start of this one; zero for the first run. */
    Duration downtime();

    /** Any other clock has no corrections. */
    static long corrected(InstantSource clock, long stamp) {
        return clock instanceof AgeClock correcting ? correcting.corrected(stamp) : stamp;
    }

    /** The age of a stored message; 0 for the stamp 0, which stands for no message. */
    static long ageMillis(InstantSource clock, long stamp) {
        return stamp == 0 ? 0 : Math.max(0, clock.millis() - corrected(clock, stamp));
    }

    static long presumed(InstantSource clock, long stamp) {
        return clock instanceof AgeClock correcting ? correcting.presumed(stamp) : stamp;
    }

    static long originalTime(InstantSource clock, long stamp) {
        return clock instanceof AgeClock correcting ? correcting.originalTime(stamp) : stamp;
    }

    static Duration downtime(InstantSource clock) {
        return clock instanceof AgeClock correcting ? correcting.downtime() : Duration.ZERO;
    }

    static boolean isBehind(InstantSource clock) {
        return clock instanceof AgeClock correcting && correcting.isBehind();
    }
}
