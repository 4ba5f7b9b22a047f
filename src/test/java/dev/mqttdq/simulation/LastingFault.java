package dev.mqttdq.simulation;

import java.time.Duration;

/** A fault that stays for the whole {@link Liveness} phase, and the messages that it may hold up. */
interface LastingFault {

    /** For a message that may wait until the fault ends. */
    Duration BLOCKED = Duration.ofDays(1);

    /** The name in the trace and in the {@link Reach}. */
    Reach.Event event();

    /** Whether the scenario has a route for it to touch. */
    default boolean applies() {
        return true;
    }

    /** False if the two together may stop what neither stops alone. */
    default boolean combinesWith(LastingFault other) {
        return true;
    }

    /** The time that the phase needs beyond its usual length. */
    default Duration extraTime() {
        return Duration.ZERO;
    }

    void begin(Duration length);

    /** For how long after its beginning the fault may hold up this message; zero if it must not touch it. */
    Duration holds(Message message);

    /** Whether a consumer has this message in flight. That is no stall, because a job may take any time. */
    default boolean isProcessing(Message message) {
        return false;
    }

    void end();
}
