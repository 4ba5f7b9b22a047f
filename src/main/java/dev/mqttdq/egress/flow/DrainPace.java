package dev.mqttdq.egress.flow;

import dev.mqttdq.egress.flow.PaceFactor.Sending;
import dev.mqttdq.loop.RateLimit;
import dev.mqttdq.loop.SourceAbsence;
import dev.mqttdq.loop.SourceAbsence.Resumption;
import dev.mqttdq.message.AgeClock;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The <i>pace</i>: the rate at which a bridge sends a backlog with {@code max_publish_rate = auto}. A broker drops the
 * messages of a slow subscriber without telling the publisher, so the pace stays near what the subscribers usually
 * receive: twice the input rate. Sending a backlog then takes no longer than the outage that caused it. The pace rises
 * on a link that is seldom up, and to meet the deadline of a scale-down. Thread-safe.
 */
public final class DrainPace {

    /** A message that is younger than this is live traffic, which is not paced. */
    public static final long LIVE_MILLIS = 2_000;

    public static final double MIN_RATE = 200;

    private static final double CATCH_UP_FACTOR = 2;

    /** The time constant of the smoothed input rate. */
    private static final double INPUT_SECONDS = 30;

    /**
     * This part of the rate is reserved for the partitions in proportion to their input. If all had equal shares, the
     * busiest one could keep growing, and overflow.
     */
    private static final double RESERVED = 0.8;

    /**
     * What the pace follows, besides the backlog.
     *
     * @param received counts the messages that were stored from the source
     * @param deadline the time by which a scale-down must have sent the backlog; empty without one
     */
    public record Inputs(
            LongSupplier received, SourceAbsence absence, PaceFactor factor, Supplier<OptionalLong> deadline) {}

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
    private final Inputs inputs;
    private final LongAdder sent = new LongAdder();
    private final InstantSource clock;
    private final boolean startsWithUnknownAges;

    private long sampledAtNanos;
    private long receivedAtSample;

    /**
     * The part of the backlog that may have come from the source. It excludes replayed, resent and imported messages.
     */
    private long receivedBacklog;

    /** The average rate at which the backlog arrived. */
    private double backlogRate;

    private double inputRate;
    private double deadlineRate;
    private long backlog;

    private @Nullable Resumption resumption;
    private long receivedSinceResumption;

    /** @param clock the time base of message ages */
    public DrainPace(List<PartitionQueue> partitions, Inputs inputs, InstantSource clock, long nowNanos) {
        this.inputs = inputs;
        this.clock = clock;
        partitions.forEach(partition -> shares.put(partition, new Share()));
        sampledAtNanos = nowNanos;
        receivedAtSample = inputs.received.getAsLong();
        readPartitions();
        boolean isFromTheFuture = shares.values().stream().anyMatch(share -> share.ageMillis < -LIVE_MILLIS);
        startsWithUnknownAges = backlog > 0 && (isFromTheFuture || AgeClock.isBehind(clock));
        receivedBacklog = startsWithUnknownAges ? 0 : backlog;
        updateBacklogRate(false);
        updateLimits();
    }

    /** Whether it started with a backlog while the clock was behind, which can make old messages look live. */
    public boolean startsWithUnknownAges() {
        return startsWithUnknownAges;
    }

    /** Whether new messages may be a backlog that has waited at the source broker. */
    public boolean isSourceBacklogArriving(long nowNanos) {
        return inputs.absence.arriving(nowNanos) != null;
    }

    /** Call it about once a second. */
    public synchronized void sample(Sending sending, long nowNanos) {
        double seconds = (nowNanos - sampledAtNanos) / 1e9;
        if (seconds <= 0) {
            return;
        }
        long input = inputs.received.getAsLong() - receivedAtSample;
        sampledAtNanos = nowNanos;
        receivedAtSample += input;
        readPartitions();
        inputs.factor.sample(sending, input, sent.sumThenReset(), nowNanos);

        Resumption arriving = inputs.absence.arriving(nowNanos);
        receivedBacklog = Math.min(backlog, receivedBacklog + (arriving == null ? input : 0));
        updateBacklogRate(sending == Sending.PACED || sending == Sending.LIMITED);
        if (arriving == null) {
            inputRate += (1 - Math.exp(-seconds / INPUT_SECONDS)) * (input / seconds - inputRate);
        } else {
            averageOverAbsence(arriving, input, nowNanos);
        }
        updateDeadlineRate(nowNanos);
        updateLimits();
    }

    /**
     * Averages the input over the time since the source disconnected. The source broker's backlog arrives as a burst,
     * but was published throughout that time.
     */
    private void averageOverAbsence(Resumption arriving, long input, long nowNanos) {
        receivedSinceResumption = input + (arriving.equals(resumption) ? receivedSinceResumption : 0);
        resumption = arriving;
        inputRate = receivedSinceResumption * 1e9 / (nowNanos - arriving.leftAtNanos());
        backlogRate = Math.max(backlogRate, inputRate);
    }

    private void readPartitions() {
        long nowMillis = clock.millis();
        shares.forEach((partition, share) -> {
            PartitionSnapshot stored = partition.snapshot();
            long oldest = stored.oldestArrivalMillis();
            share.messages = stored.messages();
            share.ageMillis = oldest == 0 ? 0 : nowMillis - AgeClock.corrected(clock, oldest);
        });
        backlog = shares.values().stream().mapToLong(share -> share.messages).sum();
    }

    private void updateBacklogRate(boolean draining) {
        long ageMillis = shares.values().stream()
                .mapToLong(share -> share.ageMillis)
                .max()
                .orElse(0);
        double average = averageRate(receivedBacklog, ageMillis);
        // The rate does not fall while the backlog is being sent. Otherwise the rest of a burst would take ever longer.
        backlogRate = draining && ageMillis > LIVE_MILLIS ? Math.max(backlogRate, average) : average;
    }

    private void updateDeadlineRate(long nowNanos) {
        OptionalLong deadline = inputs.deadline.get();
        if (deadline.isEmpty()) {
            deadlineRate = 0;
        } else {
            double secondsLeft = Math.max(1, (deadline.getAsLong() - nowNanos) / 1e9);
            deadlineRate = Math.max(deadlineRate, backlog / secondsLeft);
        }
    }

    private void updateLimits() {
        double total = perSecond();
        limit.setRate(total);
        double arrivalRate =
                shares.values().stream().mapToDouble(Share::arrivalRate).sum();
        for (Share share : shares.values()) {
            double part = arrivalRate == 0 ? 0 : share.arrivalRate() / arrivalRate;
            share.reserved.setRate(Math.max(1, RESERVED * part * total));
        }
    }

    private static double averageRate(long messages, long ageMillis) {
        return messages * 1000.0 / Math.max(ageMillis, LIVE_MILLIS);
    }

    public synchronized double perSecond() {
        double usual = Math.max(MIN_RATE, CATCH_UP_FACTOR * Math.max(backlogRate, inputRate));
        return Math.max(factor() * usual, CATCH_UP_FACTOR * deadlineRate);
    }

    /** See {@link PaceFactor}. */
    public int factor() {
        return inputs.factor.state().factor();
    }

    /** The recent messages per second from the source. */
    public synchronized double inputPerSecond() {
        return inputRate;
    }

    /** Counts a message that is being sent, and returns the time until the next one of its partition may follow. */
    public Duration charge(PartitionQueue partition, long nowNanos) {
        sent.increment();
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
