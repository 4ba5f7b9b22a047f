package dev.mqttdq.mqtt.packet;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The observed facts about the end of an accepted connection, without any guess at the cause.
 *
 * @param code of the broker's DISCONNECT; 0 for none
 * @param connectTime the time from the start of the attempt to its CONNACK
 * @param idle the time since the last packet in either direction
 * @param ownPublishes the messages in flight of the publisher that receives this report
 * @param foreignPublishes the messages in flight of the other publishers on a shared connection
 * @param subscribing the filter of the oldest unanswered SUBSCRIBE; null for none
 */
public record Disconnect(
        String clientId,
        Closer closer,
        int code,
        Duration connectTime,
        Duration lifetime,
        Duration idle,
        int ownPublishes,
        int foreignPublishes,
        @Nullable String subscribing) {
    /**
     * A PUBLISH or SUBSCRIBE is suspected of making the broker close the connection once it was unanswered at this many
     * closes. Fewer closes can be explained by a bad link.
     */
    public static final int CLOSES_FOR_SUSPICION = 5;

    /** Which side closed the connection. The peer may be the broker or anything in front of it. */
    public enum Closer {
        /** The peer closed it with a TCP FIN or a DISCONNECT. */
        PEER,
        PEER_WITH_RESET,
        /** This side closed it after a timeout or an error. */
        THIS_SIDE
    }

    /**
     * Returns the facts as seen by one publisher on a shared connection, which had this many of the messages in flight.
     */
    public Disconnect withOwnPublishes(int own) {
        return new Disconnect(clientId, closer, code, connectTime, lifetime, idle, own, publishes() - own, subscribing);
    }

    public int publishes() {
        return ownPublishes + foreignPublishes;
    }

    public boolean hadNothingInFlight() {
        return publishes() == 0 && subscribing == null;
    }

    /** Whether one message of this publisher was the only request in flight. */
    public boolean hadOneOwnPublish() {
        return ownPublishes == 1 && foreignPublishes == 0 && subscribing == null;
    }

    /**
     * Whether another connection may have displaced this one: the peer closed it without a reason code, or with
     * "session taken over".
     */
    public boolean mayBeTakeover() {
        return closer != Closer.THIS_SIDE && (code == 0 || code == ReasonCodes.SESSION_TAKEN_OVER);
    }
}
