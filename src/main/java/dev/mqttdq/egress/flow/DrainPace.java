package dev.mqttdq.egress.flow;

import dev.mqttdq.loop.RateLimit;
import dev.mqttdq.message.AgeClock;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * The rate at which a bridge sends a backlog with {@code max_publish_rate = auto}. A broker drops the messages of a
 * slow subscriber without telling the publisher, so the rate stays near what the subscribers are used to: twice the
 * input rate. A drain then takes no longer than its outage. Thread-safe.
 */
public final class DrainPace {

    /** A message that is younger than this is live traffic, which is not paced. */
    public static final long LIVE_MILLIS = 2_000;

    private static final double MIN_RATE = 200;

    private static final double CATCH_UP_FACTOR = 2;

    /** The time constant of the smoothed input rate. */
    private static final double INPUT_SECONDS = 30;

    /**
     * This part of the rate is reserved for the partitions in proportion to their input. With equal turns, the busiest
     * one could keep growing, and overflow.
     */
    private static final double RESERVED = 0.8;

    /** One partition at the last sample. */
    private static final class Share {

        final RateLimit reserved = new RateLimit(1);
        long messages;
        long ageMillis;

        double arrivalRate() {
            return averageRate(messages, ageMillis);
        }
    }

    private final RateLimit limit = new RateLimit(MIN_RATE);
    private final Map<PartitionQueue, Share> shares = new LinkedHashMap<>();
    private final LongSupplier received;
    private final InstantSource clock;
    private final boolean startsWithUnknownAges;

    private long sampledAtNanos;
    private long receivedAtSample;

    /** The part of the backlog that can have come from the source, unlike replayed, resent and imported messages. */
    private long receivedBacklog;

    /** The average rate at which the backlog arrived. */
    private double backlogRate;

    private double inputRate;

    /**
     * @param received counts the messages that were stored from the source
     * @param clock the time base of message ages
     */
    public DrainPace(List<PartitionQueue> partitions, LongSupplier received, InstantSource clock, long nowNanos) {
        this.received = received;
        this.clock = clock;
        partitions.forEach(partition -> shares.put(partition, new Share()));
        sampledAtNanos = nowNanos;
        receivedAtSample = received.getAsLong();
        long backlog = readPartitions();
        boolean isFromTheFuture = shares.values().stream().anyMatch(share -> share.ageMillis < -LIVE_MILLIS);
        startsWithUnknownAges = backlog > 0 && (isFromTheFuture || AgeClock.isBehind(clock));
        receivedBacklog = startsWithUnknownAges ? 0 : backlog;
        updateRates(false);
    }

    /** Whether it found a backlog under a late clock, which can make old messages look live. */
    public boolean startsWithUnknownAges() {
        return startsWithUnknownAges;
    }

    /**
     * Call it about once a second.
     *
     * @param draining whether the bridge sends, and any limit holds messages back
     */
    public synchronized void sample(boolean draining, long nowNanos) {
        double seconds = (nowNanos - sampledAtNanos) / 1e9;
        if (seconds <= 0) {
            return;
        }
        long input = received.getAsLong() - receivedAtSample;
        sampledAtNanos = nowNanos;
        receivedAtSample += input;
        inputRate += (1 - Math.exp(-seconds / INPUT_SECONDS)) * (input / seconds - inputRate);
        receivedBacklog = Math.min(readPartitions(), receivedBacklog + input);
        updateRates(draining);
    }

    /** Returns the whole backlog. */
    private long readPartitions() {
        long nowMillis = clock.millis();
        shares.forEach((partition, share) -> {
            PartitionSnapshot stored = partition.snapshot();
            long oldest = stored.oldestArrivalMillis();
            share.messages = stored.messages();
            share.ageMillis = oldest == 0 ? 0 : nowMillis - AgeClock.corrected(clock, oldest);
        });
        return shares.values().stream().mapToLong(share -> share.messages).sum();
    }

    private void updateRates(boolean draining) {
        long ageMillis = shares.values().stream()
                .mapToLong(share -> share.ageMillis)
                .max()
                .orElse(0);
        double average = averageRate(receivedBacklog, ageMillis);
        // A drain does not slow down, or the rest of a burst would take ever longer.
        backlogRate = draining && ageMillis > LIVE_MILLIS ? Math.max(backlogRate, average) : average;
        limit.setRate(perSecond());

        double arrivalRate =
                shares.values().stream().mapToDouble(Share::arrivalRate).sum();
        for (Share share : shares.values()) {
            double part = arrivalRate == 0 ? 0 : share.arrivalRate() / arrivalRate;
            share.reserved.setRate(Math.max(1, RESERVED * part * perSecond()));
        }
    }

    private static double averageRate(long messages, long ageMillis) {
        return messages * 1000.0 / Math.max(ageMillis, LIVE_MILLIS);
    }

    public synchronized double perSecond() {
        return Math.max(MIN_RATE, CATCH_UP_FACTOR * Math.max(backlogRate, inputRate));
    }

    /** The recent messages per second from the source. */
    public synchronized double inputPerSecond() {
        return inputRate;
    }

    /** Counts a message that is being sent, and returns the time until the next one of its partition may follow. */
    public Duration charge(PartitionQueue partition, long nowNanos) {
        Duration untilTurn = limit.charge(nowNanos);
        if (untilTurn.isZero()) {
            return untilTurn;
        }
        RateLimit reserved = Objects.requireNonNull(shares.get(partition)).reserved;
        Duration untilReserved = reserved.acquire(nowNanos);
        if (untilReserved.compareTo(untilTurn) >= 0) {
            return untilTurn;
        }
        if (!untilReserved.isZero()) {
            reserved.charge(nowNanos);
        }
        return untilReserved;
    }
}
