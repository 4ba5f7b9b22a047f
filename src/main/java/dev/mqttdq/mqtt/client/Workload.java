package dev.mqttdq.mqtt.client;

import dev.mqttdq.mqtt.packet.RemoteException;

/**
 * The facts that the {@link ClosePolicy} needs about the messages of one publisher or subscriber (the <i>user</i>), to
 * find a poison message on which the broker closes the connection. The defaults describe a user that never suspects a
 * message. Called on the user's loop.
 */
public interface Workload {

    /** The workload of a user that does not report its messages. */
    Workload UNKNOWN = () -> false;

    /** What the user had in flight at a close. */
    enum InFlight {
        NONE,
        /** Several packets, or one beside those of other users. */
        SEVERAL,
        /** One message, and nothing else on the connection. */
        ALONE,
        /**
         * Like {@link #ALONE}, and the message is the retry of a <i>parked</i> one, which was set aside after an
         * earlier close.
         */
        RETRY
    }

    /** Whether messages are in flight, or wait for a connection. */
    boolean hasMessages();

    /** Whether {@link #hasMessages} sees every new message during a back-off, and so can end a long one. */
    default boolean queuesWhileDisconnected() {
        return false;
    }

    /** Whether the oldest message in flight is so large that a slow link could explain a timeout. */
    default boolean isSendingLargeMessage() {
        return false;
    }

    /** Called first at each close of an accepted connection. */
    default InFlight interrupted(RemoteException reason) {
        return InFlight.NONE;
    }

    /**
     * Whether the broker cannot have closed the connection in reaction to a PUBLISH: every packet in flight is younger
     * than a round trip, or has its PUBREC.
     */
    default boolean isTooEarlyForReaction() {
        return false;
    }

    /** Counts the close against the messages in flight, and returns their highest count. */
    default int countClose() {
        return 0;
    }

    /** Whether the remote has recently accepted a message on which it had closed the connection before. */
    default boolean hasRecentRecovery() {
        return false;
    }

    /**
     * Whether so few topics are parked that the search for one more poison message may reconnect without tokens of the
     * {@link ConnectBudget}.
     */
    default boolean hasFewParkedTopics() {
        return false;
    }

    /** Keeps the packets in flight for a persistent session; false if they cannot be resumed. */
    default boolean suspendSession() {
        return false;
    }

    /**
     * Records the close against the only message in flight. Returns true if that message is to be dead-lettered,
     * because its defect is proven or its timeout has expired.
     */
    default boolean recordHangUp(RemoteException reason) {
        return false;
    }
}
