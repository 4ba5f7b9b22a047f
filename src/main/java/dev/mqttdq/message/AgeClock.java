package dev.mqttdq.message;

import java.time.InstantSource;

/**
 * A clock that stamps messages, and may learn later that some of its stamps were wrong. Stored stamps never change,
 * because they also identify messages. Correct a stamp once, where an age is computed from it.
 */
public interface AgeClock extends InstantSource {

    /** The time that the stamp would have had if the clock had always been right. */
    long corrected(long stamp);

    /** Any other clock has no corrections. */
    static long corrected(InstantSource clock, long stamp) {
        return clock instanceof AgeClock correcting ? correcting.corrected(stamp) : stamp;
    }
}
