package dev.mqttdq.egress.flow;

import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.mqtt.HeapShare;
import java.util.function.IntSupplier;

/**
 * Accounts for the messages of one partition that a connector holds in memory. The memory for a message that exceeds
 * the partition's share is borrowed from the process-wide {@link HeapShare}. Belongs to the connector's loop.
 */
public final class ReadAheadMemory {

    private final HeapShare share;
    private final IntSupplier partitions;
    private final TaskLoop loop;
    private final Runnable onLoan;
    private long held;
    private long loan;
    private boolean awaitingLoan;
    private int generation;

    /** @param onLoan runs when room that {@link #reserve} could not provide becomes available */
    public ReadAheadMemory(HeapShare share, IntSupplier partitions, TaskLoop loop, Runnable onLoan) {
        this.share = share;
        this.partitions = partitions;
        this.loop = loop;
        this.onLoan = onLoan;
    }

    private long limit() {
        return share.bytes() / partitions.getAsInt();
    }

    /** The bytes that may be read now; zero or less if none. */
    public long available() {
        return awaitingLoan ? 0 : limit() - held;
    }

    /** Whether a message of this size may be held now. If not, a loan is requested. */
    public boolean reserve(long bytes) {
        if (bytes <= Math.max(loan, limit())) {
            return true;
        }
        if (!awaitingLoan) {
            repayIfUnused();
            int requested = generation;
            awaitingLoan = !share.borrow(bytes, () -> loop.execute(() -> granted(requested, bytes)));
            if (!awaitingLoan) {
                loan += bytes;
            }
        }
        return !awaitingLoan;
    }

    private void granted(int requested, long bytes) {
        if (requested != generation) {
            share.repay(bytes);
            return;
        }
        loan += bytes;
        awaitingLoan = false;
        onLoan.run();
    }

    public void add(long bytes) {
        held += bytes;
    }

    public void release(long bytes) {
        held -= bytes;
        repayIfUnused();
    }

    /** Whether it holds borrowed room that another partition is waiting for. */
    public boolean blocksOthers() {
        return loan > 0 && share.isContended();
    }

    /** Releases everything, including a pending loan. */
    public void clear() {
        generation++;
        awaitingLoan = false;
        release(held);
    }

    private void repayIfUnused() {
        if (loan > 0 && held <= limit()) {
            share.repay(loan);
            loan = 0;
        }
    }
}
