package dev.mqttdq.message;

import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;

/**
 * A point in time of one process, by both the monotonic clock and the system clock. The monotonic clock stops while the
 * machine is suspended, and the system clock can be set back. So an age is the larger of their two differences, and
 * never too small.
 *
 * @param run identifies the process, because no clock proves how long a service was stopped
 */
public record Moment(int run, long monotonicMillis, long systemMillis) {

    public static Moment of(int run, long nanoTime, InstantSource systemClock) {
        return new Moment(run, TimeUnit.NANOSECONDS.toMillis(nanoTime), systemClock.millis());
    }

    /** What is left at {@code now} of a period that began at this moment; zero if another process began it. */
    public Duration remainderOf(Duration period, Moment now) {
        if (run != now.run) {
            return Duration.ZERO;
        }
        return Duration.ofMillis(Math.max(0, period.minus(ageAt(now)).toMillis()));
    }

    /** The time from this moment until {@code now}. Both moments must come from the same process. */
    public Duration ageAt(Moment now) {
        return Duration.ofMillis(Math.max(now.monotonicMillis - monotonicMillis, now.systemMillis - systemMillis));
    }
}
