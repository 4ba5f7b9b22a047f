package dev.mqttdq.ingress;

import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.StorageException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message between the socket and storage. Exactly one of {@link #stored}, {@link #skip} and {@link #failed} must be called, from any
 * thread, to release its memory and to decide on its acknowledgement.
 *
 * @param ticket null for QoS 0
 */
record Arrival(
        Receiver receiver,
        BridgeMessage message,
        @Nullable String key,
        AckSequence.@Nullable Ticket ticket,
        long sinceNanos)
        implements AppendListener {

    /** The messages of one read, in the broker's order. They share one Spring Integration message, and so its cost. */
    record Batch(List<Arrival> all) {}

    @Override
    public void stored() {
        finish(true);
        receiver.stored(this);
    }

    /** Acknowledges the message without storing it. */
    void skip() {
        finish(true);
    }

    @Override
    public void failed(StorageException reason) {
        // A message that is too large would fail again after each redelivery.
        finish(reason.kind() == StorageException.Kind.TOO_LARGE);
        receiver.failed(this, reason);
    }

    private void finish(boolean acknowledge) {
        receiver.release(this);
        if (ticket != null && acknowledge) {
            ticket.complete();
        } else if (ticket != null) {
            ticket.fail();
        }
    }
}
