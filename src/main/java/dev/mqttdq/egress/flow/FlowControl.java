package dev.mqttdq.egress.flow;

import dev.mqttdq.loop.RateLimit;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies all limits on one connection's sending, and names the one that is reached. Belongs to the connector's loop.
 */
public final class FlowControl {

    private static final long CREDIT_CHECK = Duration.ofMillis(10).toNanos();

    /**
     * The extra wait of {@link #yieldPermit}. It is far below the burst of a rate limit, so that no permit goes unused.
     */
    private static final long YIELD_NANOS = Duration.ofMillis(5).toNanos();

    /** How long a bottleneck is still reported, so that it does not vanish while a connector waits for the disk. */
    private static final long BOTTLENECK_VISIBLE = Duration.ofSeconds(1).toNanos();

    private final InflightWindow window;
    private final LinkShare link;
    private final Supplier<RateLimit> bridgeRate;

    private long throttledUntil;
    private Bottleneck bottleneck = Bottleneck.NONE;
    private long bottleneckAt;
    private @Nullable DrainPace pace;
    private long pacedAt;

    public FlowControl(InflightWindow window, LinkShare link, Supplier<RateLimit> bridgeRate, long now) {
        this.window = window;
        this.link = link;
        this.bridgeRate = bridgeRate;
        throttledUntil = now;
    }

    public boolean hasRoom(long now) {
        return window.hasRoom() && link.hasWindow() && now - throttledUntil >= 0;
    }

    /** Takes the rate permit for a message that is ready, or else sets {@link #throttledFor}. */
    public boolean acquire(long now) {
        long wait = link.hasCredit() ? bridgeRate.get().acquire(now).toNanos() : CREDIT_CHECK;
        throttledUntil = now + wait;
        return wait == 0;
    }

    /**
     * After a failed {@link #acquire}, leaves the next permit to a connection that has a new message for {@code
     * live_first}.
     */
    public void yieldPermit() {
        throttledUntil += YIELD_NANOS;
    }

    /** Undoes {@link #acquire} for a message that is not sent, so that it does not slow down the others. */
    public void returnPermit() {
        bridgeRate.get().release();
    }

    /**
     * Applies the remote's limit on the rate of retained messages. Call it after {@link #acquire} if the message is
     * retained.
     */
    public void sentRetained(long now) {
        throttledUntil = now + link.retained.charge(now);
    }

    /** Nanoseconds until a rate limit should be tried again; zero or less if none is reached. */
    public long throttledFor(long now) {
        return throttledUntil - now;
    }

    /**
     * Records that the {@link DrainPace}, the automatic rate limit for a backlog, holds messages back. Call it before
     * {@link #classify}.
     */
    public void heldBackBy(DrainPace holding, long now) {
        pace = holding;
        pacedAt = now;
    }

    /** Whether the pace has lately held messages back. */
    public boolean isPaced() {
        return pace != null;
    }

    /**
     * Records which limit has ended a round of sending.
     *
     * @param rateLimited whether the connection holds messages back for the rate limit of the remote's profile
     */
    public void classify(boolean backlogged, boolean outOfMemory, boolean rateLimited, long now) {
        if (now - pacedAt >= BOTTLENECK_VISIBLE) {
            pace = null;
        }
        Bottleneck withoutBacklog = outOfMemory ? Bottleneck.MEMORY : Bottleneck.NONE;
        Bottleneck own = backlogged ? reachedLimit(now) : withoutBacklog;
        Bottleneck reached = rateLimited || pace != null ? Bottleneck.RATE_LIMIT : own;
        if (reached != Bottleneck.NONE) {
            bottleneck = reached != Bottleneck.RATE_LIMIT && link.roundTrip.isCongested() ? Bottleneck.LINK : reached;
            bottleneckAt = now;
        } else if (now - bottleneckAt >= BOTTLENECK_VISIBLE) {
            bottleneck = Bottleneck.NONE;
        }
    }

    private Bottleneck reachedLimit(long now) {
        if (throttledFor(now) > 0) {
            return Bottleneck.RATE_LIMIT;
        }
        if (!window.hasRoom()) {
            return window.limit();
        }
        return link.hasWindow() ? Bottleneck.NONE : Bottleneck.LINK;
    }

    public FlowStats stats() {
        return new FlowStats(
                link.roundTrip.nanos(), Math.min(window.capacity(), link.windowMessages()), bottleneck, pace);
    }
}
