package dev.mqttdq.loop;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Exponential retry delays with a maximum. All retry delays of the service are defined here. Only {@link #after} is
 * thread-safe.
 */
public final class BackOff {

    /** The delay of cheap retries that block nothing, such as starting a bridge or binding a port. */
    public static final Duration STEADY = Duration.ofSeconds(5);

    public static final Duration LONGEST = Duration.ofSeconds(60);
    private static final double JITTER = 0.25;
    private static final int RELAY_RETRIES_PER_SECOND = 20;
    /** The delay is doubled at most this often. That is enough to reach any maximum, and cannot overflow. */
    private static final int MAX_DOUBLINGS = 20;

    private final Duration first;
    private final Supplier<Duration> longest;
    private final RandomGenerator random;
    private int failures;

    /**
     * Creates the back-off for retries that many clients may make at once, such as connecting or publishing: 1 s to 60
     * s, shortened by up to a quarter of jitter.
     */
    public BackOff(RandomGenerator random) {
        this(Duration.ofSeconds(1), LONGEST, random);
    }

    public BackOff(Duration first, Duration longest, RandomGenerator random) {
        this(first, () -> longest, random);
    }

    private BackOff(Duration first, Supplier<Duration> longest, RandomGenerator random) {
        this.first = first;
        this.longest = longest;
        this.random = random;
    }

    /**
     * The back-off for reconnecting to the local broker: 1 s to 10 s. It is short, because that broker accepts messages
     * as soon as it is back.
     */
    public static BackOff ofLocalBroker(RandomGenerator random) {
        return new BackOff(Duration.ofSeconds(1), Duration.ofSeconds(10), random);
    }

    /**
     * The delay before the next attempt to reach a local broker that is not listening: 100 to 250 ms. The broker may
     * restart without our session, and every message that is published before we subscribe again is then lost.
     */
    public Duration untilLocalBrokerPoll() {
        return Duration.ofMillis(100 + (long) (150 * random.nextDouble()));
    }

    /** The back-off for draining a session at a server that is no longer in use: 1 s to 5 min. */
    public static BackOff ofFormerSession(RandomGenerator random) {
        return new BackOff(Duration.ofSeconds(1), Duration.ofMinutes(5), random);
    }

    /** The back-off for checking standby servers that accept TCP, but no MQTT connection: 1 s to 5 min. */
    public static BackOff ofServerCheck() {
        return new BackOff(Duration.ofSeconds(1), Duration.ofMinutes(5), () -> 0);
    }

    /** The back-off for a subscription that the broker refuses: 5 s to 60 s. */
    public static BackOff ofSubscription() {
        return new BackOff(STEADY, LONGEST, () -> 0);
    }

    /**
     * The back-off for resending batches that get no receipt: 1 s to 5 min. It is long, because each resend costs money
     * on a metered link.
     */
    public static BackOff ofResend(RandomGenerator random) {
        return new BackOff(Duration.ofSeconds(1), Duration.ofMinutes(5), random);
    }

    /**
     * The back-off for a relay, which is a consumer's connection to a peer: 1 s to 5 s while few relays are failing,
     * and up to 60 s if many are, so that they do not flood the peer.
     */
    public static BackOff ofRelay(IntSupplier failingRelays, RandomGenerator random) {
        Supplier<Duration> longest = () -> {
            long seconds = failingRelays.getAsInt() / RELAY_RETRIES_PER_SECOND;
            return Duration.ofSeconds(Math.max(STEADY.toSeconds(), Math.min(seconds, LONGEST.toSeconds())));
        };
        return new BackOff(Duration.ofSeconds(1), longest, random);
    }

    /** The back-off for disk errors: 100 ms to 5 s. */
    public static BackOff ofDisk() {
        return new BackOff(Duration.ofMillis(100), STEADY, () -> 0);
    }

    /** The back-off for compressing a segment, whose attempts may each write most of a file: 10 s to 1 h. */
    public static BackOff ofCompression() {
        return new BackOff(Duration.ofSeconds(10), Duration.ofHours(1), () -> 0);
    }

    public Duration next() {
        failures++;
        return after(failures);
    }

    /** The delay after this many consecutive failures, counted from 1. */
    public Duration after(int failures) {
        Duration doubled = first.multipliedBy(1L << Math.min(failures - 1, MAX_DOUBLINGS));
        Duration delay = Collections.min(List.of(doubled, longest.get()));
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
