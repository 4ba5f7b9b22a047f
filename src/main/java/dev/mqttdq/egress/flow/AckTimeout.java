package dev.mqttdq.egress.flow;

import dev.mqttdq.mqtt.ConnectionOptions;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects an overdue acknowledgement. Brokers respond in order, so the timeout applies only to the oldest message, and
 * does not run while that is still being transferred. Only the thread that publishes on the connection may use it.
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

    /**
     * Records a timeout. The link may be slower than assumed, so after a large message the next connection allows twice
     * the transfer time.
     */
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

    /** The slowest link that the next connection must allow for; see {@link ConnectionOptions#minBytesPerSecond}. */
    public int minBytesPerSecond() {
        return minBytesPerSecond;
    }

    /** Restarts the timeout, so that a message gets the full time again on a resumed session. */
    public void restart() {
        awaited = null;
    }
}
