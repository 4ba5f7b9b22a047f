package dev.mqttdq.verify;

import dev.mqttdq.response.Verification;
import java.time.Duration;

/** Checks that messages published at a bridge's source arrive at its destination. Thread-safe. */
public interface Verifier {

    /**
     * Blocks for about the request's timeout at most.
     *
     * @throws dev.mqttdq.bridge.UnknownBridgeException if no enabled bridge has this name
     * @throws IllegalArgumentException if the bridge does not forward the topic
     * @throws BusyException if this bridge or too many others are being verified
     */
    Verification verify(Request request);

    /**
     * @param topic the topic at the source
     * @param observe false to open no connection to the destination
     * @param firstHop true to test what the source keeps for a disconnected session, on a topic below the given one
     * @param qos0 whether that test also requires the source to keep QoS 0 messages
     */
    record Request(
            String bridge, String topic, int count, Duration timeout, boolean observe, boolean firstHop, boolean qos0) {

        private static final int MAX_COUNT = 1_000;
        private static final int MAX_FIRST_HOP_COUNT = 50_000;

        /**
         * The longest timeout. It leaves time to respond within the minute after which the HTTP server closes a
         * connection.
         */
        private static final int MAX_SECONDS = 45;

        public Request {
            int maxCount = firstHop ? MAX_FIRST_HOP_COUNT : MAX_COUNT;
            if (count < 1 || count > maxCount) {
                throw new IllegalArgumentException("The count must be between 1 and " + maxCount);
            }
            if (timeout.toSeconds() < 1 || timeout.toSeconds() > MAX_SECONDS) {
                throw new IllegalArgumentException("The timeout must be between 1 and " + MAX_SECONDS + " seconds");
            }
        }
    }

    final class BusyException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        BusyException() {
            super("Another verification is running. Retry when it has finished");
        }
    }
}
