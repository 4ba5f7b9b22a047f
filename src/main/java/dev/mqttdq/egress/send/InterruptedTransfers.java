package dev.mqttdq.egress.send;

import dev.mqttdq.egress.feed.Hold;
import dev.mqttdq.egress.feed.Holds;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a large message from restarting without end on a link that is cut before it can arrive. MQTT cannot resume a
 * packet, so each attempt costs all the bytes sent so far.
 *
 * <p>After two interruptions, the message and the later ones that must stay behind it wait until a connection has
 * lasted twice as long as its longest attempt. Without such a connection, it gets one attempt an hour; a smaller
 * message gets them more often. Belongs to the connector's loop.
 */
final class InterruptedTransfers {

    /** A smaller message costs little to repeat. */
    static final int LARGE_BYTES = 32 << 10;

    /**
     * A shorter attempt is not counted, because it suggests that the remote has closed the connection on the message,
     * rather than a slow link.
     */
    private static final long MIN_ATTEMPT_NANOS = Duration.ofSeconds(2).toNanos();

    private static final int FREE_INTERRUPTIONS = 2;

    /** The attempts on an unstable link use at most this much on average, unless that is less than one an hour. */
    private static final int RETRY_BYTES_PER_SECOND = 500;

    private static final long MAX_WAIT_NANOS = Duration.ofHours(1).toNanos();

    /** Each further interruption doubles the wait up to this, in case the first attempts were cut early. */
    private static final long MAX_DOUBLED_NANOS = Duration.ofMinutes(5).toNanos();

    private record Message(PartitionFeed feed, long offset) {

        static Message of(Delivery delivery) {
            return new Message(delivery.feed, delivery.message.offset());
        }
    }

    private static final class Transfer {
        /** The message without its payload. */
        private final StoredMessage message;

        private final String event;
        private final int bytes;

        /** When its Message Expiry Interval ends; null if it has none. */
        private final @Nullable Long expiresAtNanos;

        private int interruptions;

        /** How long a connection must have lasted before the message is sent on it. */
        private long stableNanos;

        /** Whether a connection has ended without this message since its last attempt. */
        private boolean linkFailedWithoutIt;

        /** Whether the store is being asked if the message is still queued. */
        private boolean checking;

        Transfer(Delivery delivery) {
            StoredMessage stored = delivery.message;
            OutboundPublish publish = delivery.publish();
            message = new StoredMessage(stored.offset(), stored.message().withPayload(new byte[0]), null);
            bytes = publish.payload().length;
            event = "the connection ends before a message for " + Printable.of(publish.topic()) + " (" + bytes
                    + " bytes) has arrived; it is sent again when a connection lasts long enough";
            Long expiry = publish.properties().messageExpiry();
            expiresAtNanos = expiry == null ? null : delivery.sentAtNanos() + TimeUnit.SECONDS.toNanos(expiry);
        }

        /**
         * Holds the message for a delay, replacing any earlier one. The delay ends at the message's expiry at the
         * latest, because an expired message must not keep others waiting.
         */
        void hold(Holds holds, long delayNanos, long now) {
            long nanos = expiresAtNanos == null ? delayNanos : Math.min(delayNanos, expiresAtNanos - now);
            String key = holds.keyOf(message, Hold.INTERRUPTED);
            holds.release(key, Hold.INTERRUPTED);
            holds.hold(message, Hold.INTERRUPTED, Duration.ofNanos(nanos));
            holds.report(message, Hold.INTERRUPTED, event);
            if (nanos <= 0) {
                holds.retry(key, Hold.INTERRUPTED);
            }
        }

        boolean isHeld() {
            return interruptions >= FREE_INTERRUPTIONS;
        }
    }

    private final Map<Message, Transfer> transfers = new HashMap<>();

    /**
     * The last interruption of any message. All share it, so that many large messages are retried no more often than
     * one.
     */
    private long lastInterruptionNanos;

    /** The lifetime of the previous connection; 0 if it has interrupted a transfer. */
    private long previousLifetimeNanos;

    private boolean closedOnHeld;
    private boolean explainedByLink;

    /**
     * Records the end of a connection.
     *
     * @param oldest the packet that was being transferred; null for none
     * @param attemptNanos for how long it had been transferred
     */
    void closed(@Nullable Transmission oldest, long attemptNanos, long lifetimeNanos, long now) {
        Transfer interrupted = null;
        if (oldest instanceof Delivery delivery && isLarge(delivery) && attemptNanos >= MIN_ATTEMPT_NANOS) {
            interrupted = transfers.computeIfAbsent(Message.of(delivery), any -> new Transfer(delivery));
        }
        explainedByLink = interrupted != null && interrupted.isHeld() && interrupted.linkFailedWithoutIt;
        previousLifetimeNanos = interrupted == null ? lifetimeNanos : 0;
        if (interrupted == null) {
            transfers.values().forEach(transfer -> transfer.linkFailedWithoutIt = true);
        } else {
            long doubled = interrupted.isHeld() ? Math.min(2 * interrupted.stableNanos, MAX_DOUBLED_NANOS) : 0;
            interrupted.stableNanos = Math.max(interrupted.stableNanos, Math.max(2 * attemptNanos, doubled));
            interrupted.interruptions++;
            interrupted.linkFailedWithoutIt = false;
            lastInterruptionNanos = now;
        }
        closedOnHeld = interrupted != null && interrupted.isHeld();
        if (closedOnHeld) {
            // The next connect sets the delay again. Until then, the hold only explains the closes in the status.
            updateHolds(now);
        }
    }

    static boolean isLarge(Transmission packet) {
        return packet.publish().payload().length >= LARGE_BYTES && !packet.hasPubrec();
    }

    /** Whether the last close has interrupted a message that must now wait. */
    boolean closedOnHeld() {
        return closedOnHeld;
    }

    /** Whether the link also fails without that message, so that the close is no sign of a poison message. */
    boolean isExplainedByLink() {
        return explainedByLink;
    }

    /** Delays the messages that must wait for this connection to prove stable. */
    void updateHolds(long now) {
        transfers.forEach((message, transfer) -> {
            long retryNanos = Math.min(
                    MAX_WAIT_NANOS,
                    Duration.ofSeconds(transfer.bytes / RETRY_BYTES_PER_SECOND).toNanos());
            // A due retry is sent at once, because it has its best chance at the start of a connection.
            boolean isDue = previousLifetimeNanos >= transfer.stableNanos || now - lastInterruptionNanos >= retryNanos;
            if (transfer.isHeld()) {
                long wait = isDue ? 0 : Math.min(transfer.stableNanos, MAX_WAIT_NANOS);
                transfer.hold(message.feed().holds(), wait, now);
            }
        });
    }

    /** Forgets the messages that were deleted or dropped, and ends their holds. Call it periodically. */
    void forgetGone() {
        transfers.forEach((message, transfer) -> {
            if (!transfer.checking) {
                transfer.checking = true;
                message.feed().checkGone(message.offset(), isGone -> checked(message, transfer, isGone));
            }
        });
    }

    private void checked(Message message, Transfer transfer, boolean isGone) {
        transfer.checking = false;
        if (isGone && transfers.remove(message, transfer) && transfer.isHeld()) {
            Holds holds = message.feed().holds();
            holds.release(holds.keyOf(transfer.message, Hold.INTERRUPTED), Hold.INTERRUPTED);
        }
    }

    /** The remote has responded to this packet. */
    void completed(Transmission packet) {
        if (!transfers.isEmpty() && packet instanceof Delivery delivery) {
            transfers.remove(Message.of(delivery));
        }
    }
}
