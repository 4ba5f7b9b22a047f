package dev.mqttdq.ingress.session;

import dev.mqttdq.mqtt.MessageListener;
import java.util.function.Predicate;

/** The receiving side of a session. Called on the loop. */
public interface Intake {

    /** A listener that stores and acknowledges the messages of one session. */
    MessageListener newListener();

    /** The number of messages received so far, over all connections. */
    long arrivals();

    /** Starts or stops counting {@link #repeats}, which costs a hash of each payload. */
    void countRepeats(boolean enabled);

    /** The runs of messages with equal topic and payload. Overlapping filters cause many, a constant sensor few. */
    long repeats();

    /** Whether all received messages are stored, and those of the current connection acknowledged. */
    boolean isIdle();

    /** Keeps messages in memory, unacknowledged, from the first one with such a topic until {@link #releaseHeld}. */
    void holdFrom(Predicate<String> topics);

    boolean isHolding();

    /** Stores the held messages, and holds no more. */
    void releaseHeld();
}
