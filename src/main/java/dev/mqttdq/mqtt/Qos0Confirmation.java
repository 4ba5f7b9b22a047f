package dev.mqttdq.mqtt;

/** Whether a broker responds to the requests that confirm QoS 0 messages, judged by earlier connections. In rising order of evidence. */
public enum Qos0Confirmation {
    WORKS,

    /** A connection has waited in vain, as it would on a dead link. New connections ping ahead of any message. */
    DOUBTFUL,

    /** Such a connection has waited in vain too, so no message was the cause. Only a PUBACK can confirm a message. */
    MISSING
}
