package dev.mqttdq.ingress;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * A message from a source broker.
 *
 * @param ticket null for QoS 0
 */
record BrokerArrival(
        Receiver receiver,
        ApplicationMessage message,
        @Nullable String key,
        AckSequence.@Nullable Ticket ticket,
        long sinceNanos)
        implements Arrival {

    @Override
    public void stored() {
        finish(true);
        receiver.stored(this);
    }

    /** Acknowledges the message without storing it. */
    @Override
    public void skip() {
        finish(true);
    }

    @Override
    public void failed(StorageException reason) {
        // Acknowledge a message that is too large, because it would fail again after each redelivery.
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
