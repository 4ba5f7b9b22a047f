package dev.mqttdq.loop;

import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * Waiting times between attempts, each twice as long as the one before, up to a longest. Whatever this service tries again, it
 * tries again after a time that stands here. Not thread-safe, but for {@link #after}.
 */
public final class BackOff {

    /** Between attempts that cost little and hold up nobody: to start a bridge or a queue, to listen on a port. */
    public static final Duration STEADY = Duration.ofSeconds(5);

    private static final Duration LONGEST = Duration.ofSeconds(60);
    private static final double JITTER = 0.25;
    /** More would not make a first time longer than every longest one, but more than a number holds. */
    private static final int MOST_DOUBLINGS = 20;

    private final Duration first;
    private final Duration longest;
    private final RandomGenerator random;
    private int failures;

    /**
     * For what others may try at the same instant, as to connect to a broker or to publish what it refused: 1 s to 60 s, each
     * shortened by up to a quarter at random.
     */
    public BackOff(RandomGenerator random) {
        this(Duration.ofSeconds(1), LONGEST, random);
    }

    public BackOff(Duration first, Duration longest, RandomGenerator random) {
        this.first = first;
        this.longest = longest;
        this.random = random;
    }

    /** For the broker beside this service, whose messages wait for it when it is there again: 1 s to 10 s. */
    public static BackOff ofLocalBroker(RandomGenerator random) {
        return new BackOff(Duration.ofSeconds(1), Duration.ofSeconds(10), random);
    }

    /** For a subscription that the broker refuses: 5 s to 60 s. */
    public static BackOff ofSubscription() {
        return new BackOff(STEADY, LONGEST, () -> 0);
    }

    /** For what a disk does not do: 100 ms to 5 s. */
    public static BackOff ofDisk() {
        return new BackOff(Duration.ofMillis(100), STEADY, () -> 0);
    }

    public Duration next() {
        failures++;
        return after(failures);
    }

    /** How long to wait after so many failures one after another, the first being 1. */
    public Duration after(int failures) {
        Duration doubled = first.multipliedBy(1L << Math.min(failures - 1, MOST_DOUBLINGS));
        Duration delay = doubled.compareTo(longest) < 0 ? doubled : longest;
        return Duration.ofNanos((long) (delay.toNanos() * (1 - JITTER * random.nextDouble())));
    }

    public void reset() {
        failures = 0;
    }

    /** A back-off like this one with a different maximum. */
    public BackOff upTo(Duration maximum) {
        return new BackOff(first, maximum, random);
    }
}
