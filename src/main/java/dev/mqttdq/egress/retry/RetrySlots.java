package dev.mqttdq.egress.retry;

import dev.mqttdq.mqtt.client.RetryTurns;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits how often a bridge retries its <i>parked</i> topics, which were set aside after a {@link HangUp}. Each retry
 * may close a connection that other topics use, so the bridge's senders take turns, and only one retry begins per
 * interval, or <i>slot</i>. An <i>untested</i> topic was parked before its suspected message was sent alone.
 * Thread-safe; times are monotonic nanoseconds.
 */
public final class RetrySlots {

    private static final long MIN_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();
    private static final long MAX_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** The interval grows by this step with each hang-up, while the remote accepts nothing. */
    private static final long RETRY_STEP_NANOS = Duration.ofMillis(100).toNanos();

    /**
     * An untested topic gets at least one in this many slots. It may be healthy, and the retries of many poison topics
     * with expired timeouts would otherwise take every slot for ever.
     */
    private static final int SLOTS_PER_UNTESTED = 5;

    /** The senders that have a retry due. */
    private final RetryTurns senders = new RetryTurns();

    private long nextSlotNanos;
    private long releasedAtNanos;
    private int hangUpsInARow;
    private int slotsSinceUntested;

    /** The number of parked topics. It is atomic and not guarded by the lock, because it is read for each message. */
    private final AtomicInteger parkedTopics = new AtomicInteger();

    RetrySlots(long now) {
        nextSlotNanos = now;
        releasedAtNanos = now;
    }

    /**
     * Chooses what a sender retries now; null for nothing. A sender with a retry that is due keeps its place in the
     * queue, also while it waits for its connect budget or for a connection.
     *
     * @param affordable whether the sender's connect budget allows the reconnect that a failed retry would need
     * @param bridges the bridges that wait to retry on the sender's connection
     */
    public synchronized <T> @Nullable T nextRetry(
            Object sender, Supplier<Map<T, HangUp>> parked, boolean affordable, RetryTurns bridges, long now) {
        boolean ready = affordable && now - nextSlotNanos >= 0;
        if (!ready && senders.contains(sender)) {
            return null;
        }
        boolean prefersUntested = slotsSinceUntested >= SLOTS_PER_UNTESTED - 1;
        Comparator<HangUp> order = Comparator.<HangUp, Boolean>comparing(
                        hangUp -> !(prefersUntested && hangUp.isUntested()))
                .thenComparing(HangUp.retryOrder(now));
        Map.Entry<T, HangUp> due = parked.get().entrySet().stream()
                .filter(entry -> now - entry.getValue().retryAtNanos() >= 0
                        || releasedAtNanos - entry.getValue().lastNanos() > 0)
                .min(Map.Entry.comparingByValue(order))
                .orElse(null);
        if (due != null) {
            senders.join(sender);
            bridges.join(this);
            if (!ready || !bridges.hasTurn(this, now) || !senders.hasTurn(sender, now)) {
                return null;
            }
            bridges.use(this, now);
            postpone(now);
            slotsSinceUntested = due.getValue().isUntested() ? 0 : Math.min(SLOTS_PER_UNTESTED, slotsSinceUntested + 1);
        }
        senders.leave(sender);
        return due == null ? null : due.getKey();
    }

    /** Leaves the other topics some time before a retry may close the connection again. */
    public synchronized void postpone(long now) {
        nextSlotNanos =
                now + Math.min(MAX_INTERVAL_NANOS, Math.max(MIN_INTERVAL_NANOS, hangUpsInARow * RETRY_STEP_NANOS));
    }

    /** A retry has left the connection open, so the next one may follow at once. */
    synchronized void endSlot(long now) {
        nextSlotNanos = now;
    }

    /** Makes the retries of all parked topics due. They still wait for their slots. */
    synchronized void endBackOff(long now) {
        releasedAtNanos = now;
    }

    /** Ends the back-off of all parked topics, and begins the next slot. */
    public synchronized void release(long now) {
        releasedAtNanos = now;
        nextSlotNanos = now;
    }

    /** @param earlier the topic's previous hang-up; null for none */
    synchronized void hungUp(@Nullable HangUp earlier, long now) {
        hangUpsInARow++;
        if (earlier != null && earlier.isUntested()) {
            // The next retry may follow at once. Healthy topics may be among the untested ones, so only the connect
            // budget slows those down.
            endSlot(now);
        } else if (earlier != null) {
            postpone(now);
        }
    }

    synchronized void accepted() {
        hangUpsInARow = 0;
    }

    /** The number of parked topics has changed by this much. */
    public void countParked(int change) {
        parkedTopics.addAndGet(change);
    }

    public int parkedTopics() {
        return parkedTopics.get();
    }
}
