package dev.mqttdq.egress.batch;

import dev.mqttdq.egress.send.Transmission;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.store.DropReason;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** One attempt to send one batch. */
final class BatchDelivery extends Transmission {

    private final BatchSender sender;
    private final BatchPacker.Packed batch;
    private boolean accepted;

    BatchDelivery(BatchSender sender, BatchPacker.Packed batch, OutboundPublish publish, int number) {
        super(sender, publish, number);
        this.sender = sender;
        this.batch = batch;
    }

    BatchPacker.Packed batch() {
        return batch;
    }

    /** Whether the broker has acknowledged it. */
    boolean isAccepted() {
        return accepted;
    }

    /** Ignores a response that a shared connection delivers after the connector has stopped. */
    @Override
    public void accept(@Nullable RemoteException rejection) {
        sender.loop.runNow(() -> super.accept(rejection));
    }

    @Override
    public void settle() {
        resolve();
        accepted = true;
        sender.accepted(this);
    }

    @Override
    public void retryAfter(Duration delay, RemoteException cause) {
        resolve();
        sender.rejected(this, null, cause);
    }

    @Override
    public void requeue(boolean countsAsAttempt) {
        // The sender rewinds all partitions after a disconnect.
        resolve();
    }

    @Override
    public void deadLetter(DropReason reason, RemoteException cause) {
        resolve();
        sender.rejected(this, reason, cause);
    }
}
