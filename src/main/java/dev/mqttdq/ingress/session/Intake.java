package dev.mqttdq.ingress.session;

import dev.mqttdq.mqtt.MessageListener;

/** The receiving side of an inbound flow, as its sessions see it. Called on the loop. */
public interface Intake {

    /** A listener that stores and acknowledges the messages of one session. */
    MessageListener newListener();

    /** The number of messages received so far, over all sessions and connections. */
    long arrivals();

    /** Whether all received messages are stored, and those of the current connection acknowledged. */
    boolean isIdle();
}
