package dev.mqttdq.lifecycle;

import dev.mqttdq.egress.QueueContents;
import dev.mqttdq.ingress.session.IngressState;

/** A bridge or message queue from the moment that its messages are open. Any thread may ask how it is. */
public interface Running extends QueueContents {

    /** Begins to take messages and to hand them out. */
    void start();

    /** Takes no more than the local broker holds for it, then leaves that; goes on handing out. Also before the start. */
    void leave();

    /** Ends it; what is stored stays on disk. Blocks for some seconds at most. */
    void stop() throws InterruptedException;

    /** Pauses or resumes delivery; does nothing if that is its state already. */
    void pause(boolean paused);

    IngressState session();

    /** Messages on disk without an end. */
    long remaining();

    String whyRemaining();
}
