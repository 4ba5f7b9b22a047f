package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.monitor.SourceDeadline;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The receiving side of a session. Called on the loop. */
public interface Intake {

    /** The session whose messages an intake receives. Called on the loop. */
    interface Session {

        /** Null while disconnected. */
        @Nullable
        SubscribingConnection connection();

        /** An acknowledged message shows that the connection works. */
        void acknowledgedOn(SubscribingConnection connection);

        /** Replaces the connection, so that the broker redelivers its unacknowledged messages. */
        void renew(RemoteException reason);

        /** @param ceiling the number of unacknowledged messages at which the broker appears to stop sending */
        default void windowSaturated(int ceiling) {}
    }

    /** Who holds back a session's messages, so that older ones from another session are stored first. */
    enum Holder {
        HANDOVER,
        FORMER_SESSIONS
    }

    /** A listener that stores and acknowledges the messages of one session. */
    MessageListener newListener();

    /** The number of messages received so far, over all connections. */
    long arrivals();

    /** Passes each received message to the detector, which costs a hash of its payload. Null stops that. */
    void watchFor(@Nullable OverlapDuplicates duplicates);

    /** Whether all received messages are stored, and those of the current connection acknowledged. */
    boolean isIdle();

    /** The arrival time of the oldest unacknowledged message of the current connection. */
    Optional<Long> oldestSinceNanos();

    /** Stores each further message with the moment from which its deadline counts. */
    void stampWith(SourceDeadline deadline);

    /** Keeps messages in memory, unacknowledged, from the first one with such a topic until {@link #releaseHeld}. */
    void holdFrom(Holder holder, Predicate<String> topics);

    boolean isHolding();

    /** Ends this holder's hold, and stores the held messages up to the first one that another holder needs held. */
    void releaseHeld(Holder holder);
}
