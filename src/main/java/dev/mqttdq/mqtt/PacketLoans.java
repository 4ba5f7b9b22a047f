package dev.mqttdq.mqtt;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Borrows the memory for one connection's large incoming packets from a {@link HeapShare} that several connections use.
 * A loan lasts from the arrival of the packet's header until its message is stored. Belongs to the connection's I/O
 * thread.
 */
public final class PacketLoans {

    /**
     * A loan ends after this long, so that a slow link, a frozen broker or a full disk cannot block other connections.
     */
    public static final Duration MAX_DURATION = Duration.ofSeconds(10);

    private final HeapShare share;
    private final ScheduledExecutorService thread;
    private final Runnable onGranted;

    private @Nullable Loan incomplete;
    private @Nullable Loan unstored;

    /** @param onGranted runs when memory that {@link #reserve} could not provide becomes available */
    public PacketLoans(HeapShare share, ScheduledExecutorService thread, Runnable onGranted) {
        this.share = share;
        this.thread = thread;
        this.onGranted = onGranted;
    }

    /** Returns whether the next packet may be read now. The first call for a packet requests its loan. */
    public boolean reserve(int bytes) {
        if (incomplete == null) {
            incomplete = new Loan(bytes);
            incomplete.request();
        }
        return !isWaiting();
    }

    public boolean isWaiting() {
        return incomplete != null && incomplete.expiry == null;
    }

    /** Records that the packet has been read completely, which can happen before its loan is granted. */
    public void completed() {
        stored();
        unstored = incomplete;
        incomplete = null;
    }

    /** The completed packet no longer needs its loan. */
    public void stored() {
        if (unstored != null) {
            unstored.end();
            unstored = null;
        }
    }

    public void close() {
        completed();
        stored();
    }

    private final class Loan {

        private final int bytes;
        /** The timer that ends the loan; null until the loan is granted. */
        private @Nullable Future<?> expiry;

        private boolean ended;

        Loan(int bytes) {
            this.bytes = bytes;
        }

        void request() {
            if (share.borrow(bytes, () -> thread.execute(this::grantedLater))) {
                start();
            }
        }

        private void grantedLater() {
            if (ended) {
                share.repay(bytes);
            } else {
                start();
                onGranted.run();
            }
        }

        private void start() {
            expiry = thread.schedule(this::end, MAX_DURATION.toNanos(), TimeUnit.NANOSECONDS);
        }

        void end() {
            if (!ended && expiry != null) {
                expiry.cancel(false);
                share.repay(bytes);
            }
            ended = true;
        }
    }
}
