package dev.mqttdq.egress.flow;

import dev.mqttdq.mqtt.ConnectionOptions;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects an overdue acknowledgement. Brokers respond in order, so the clock runs for the oldest message only, and not
 * while that is still in transit. Belongs to the connector's loop.
 */
public final class AckTimeout {

    private static final int INITIAL_RATE = ConnectionOptions.DEFAULT.minBytesPerSecond();
    private static final int SLOWEST_RATE = 100;

    private final long timeoutNanos;
    private @Nullable Object awaited;
    private long since;
    private int minBytesPerSecond = INITIAL_RATE;
    private int timedOutBytes;

    public AckTimeout(Duration timeout) {
        timeoutNanos = timeout.toNanos();
    }

    /** @param oldest the oldest attempt in flight, or null */
    public boolean isOverdue(@Nullable Object oldest, boolean transferring, long nowNanos) {
        if (oldest == null || !oldest.equals(awaited) || transferring) {
            awaited = oldest;
            since = nowNanos;
        }
        return nowNanos - since >= timeoutNanos;
    }

    /** The link may be slower than assumed, so the next connection allows a large message twice the time. */
    public void timedOut(int payloadBytes) {
        if (payloadBytes >= INITIAL_RATE) {
            timedOutBytes = payloadBytes;
            minBytesPerSecond = Math.max(SLOWEST_RATE, minBytesPerSecond / 2);
        }
    }

    /** Restores the initial rate once an equally large message shows that the link is fast enough for it. */
    public void acknowledged(int payloadBytes, long latencyNanos) {
        if (timedOutBytes > 0
                && payloadBytes >= timedOutBytes
                && latencyNanos < TimeUnit.SECONDS.toNanos(payloadBytes / INITIAL_RATE)) {
            timedOutBytes = 0;
            minBytesPerSecond = INITIAL_RATE;
        }
    }

    /** See {@link ConnectionOptions#minBytesPerSecond}. */
    public int minBytesPerSecond() {
        return minBytesPerSecond;
    }

    /** A resumed session gets the full timeout for the same message. */
    public void restart() {
        awaited = null;
    }
}
