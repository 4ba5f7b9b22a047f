package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.monitor.SourceDeadline;
import dev.mqttdq.mqtt.MessageListener;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The receiving side of a session. Called on the loop. */
public interface Intake {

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
    void holdFrom(Predicate<String> topics);

    boolean isHolding();

    /** Stores the held messages, and holds no more. */
    void releaseHeld();
}
