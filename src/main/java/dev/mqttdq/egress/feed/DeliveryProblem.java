package dev.mqttdq.egress.feed;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import org.jspecify.annotations.Nullable;

/** Why messages are not delivered. Code decides by the cause; the text is only for display. */
public record DeliveryProblem(Cause cause, String text) {

    /** Instances exchange these by name, so do not rename one. */
    public enum Cause {
        /**
         * Any other cause, including one that a peer of another release did not send or that this release does not
         * know.
         */
        @JsonEnumDefaultValue
        OTHER,
        /** The first connection attempt has not ended. */
        NOT_CONNECTED_YET,
        DISCONNECTED,
        /** The broker refuses the user name, password, token or certificate in its CONNACK. */
        CREDENTIALS_REFUSED,
        /** No trusted CA has signed the broker's certificate. */
        CERTIFICATE_UNTRUSTED,
        /** The remote responds to a message with an error. */
        REJECTED,
        /** The remote has no subscriber for a message, and {@code subscriber_wait_s} has not ended. */
        NO_SUBSCRIBERS,
        /** Messages have no valid topic at the remote, and the dead letters have no room for them. */
        INVALID_TOPIC,
        /** Another client uses the same client ID. */
        CLIENT_ID_CONFLICT,
        /** The connection closes after a message is published. */
        POISON_SUSPECTED,
        /** The receiver of a batched link does not confirm the batches. */
        NO_RECEIPTS,
        /** The remote closes the connection above some message rate. */
        RATE_LIMITED,
        /** Connections end before a large message has been transferred. */
        TRANSFER_INTERRUPTED;

        /** Whether connections succeed but do not last. */
        public boolean isUnstableConnection() {
            return switch (this) {
                case CLIENT_ID_CONFLICT, POISON_SUSPECTED, RATE_LIMITED, TRANSFER_INTERRUPTED -> true;
                default -> false;
            };
        }
    }

    /**
     * Returns the first problem that is not null. Invalid topics come last, because they can last for weeks and would
     * hide other problems.
     */
    public static @Nullable DeliveryProblem moreUrgent(
            @Nullable DeliveryProblem first, @Nullable DeliveryProblem second) {
        if (first == null || second == null) {
            return first == null ? second : first;
        }
        return first.cause == Cause.INVALID_TOPIC && second.cause != Cause.INVALID_TOPIC ? second : first;
    }
}
