package dev.mqttdq.message;

import java.time.Duration;
import java.time.InstantSource;

/**
 * A clock that gives each message a <i>stamp</i>, its arrival time, and may learn later that some stamps were wrong
 * because the system clock was. Stored stamps never change, because they also identify messages. Correct a stamp
 * exactly once, at the place where an age is computed from it.
 */
public interface AgeClock extends InstantSource {

    /**
     * The time from which a message's <i>proven age</i> counts, which is the age that it certainly has. No observed
     * step of the system clock makes this time earlier.
     */
    long corrected(long stamp);

    /**
     * The time from which a message's <i>presumed age</i> counts. It assumes that the system clock was right at the end
     * of the run of the service that made the stamp. It is never after {@link #corrected}.
     */
    long presumed(long stamp);

    /**
     * The system time at which the stamp was made, in epoch milliseconds. It changes only if that clock turns out to
     * have been wrong then.
     */
    long originalTime(long stamp);

    /**
     * Whether the system clock seems to be behind: it is before the build date or before a time that it showed earlier,
     * and has not been set since.
     */
    boolean isBehind();

    /** The time between the last write of the previous run and the start of this one; zero for the first run. */
    Duration downtime();

    /** Corrects a stamp if the clock is an {@code AgeClock}, and returns it unchanged for any other clock. */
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
