package dev.mqttdq.egress.retry;

import dev.mqttdq.mqtt.RemoteException;

/** Why a publish attempt failed, and how far the message itself is responsible. */
public record PublishFailure(Kind kind, RemoteException cause) {

    /** The ways in which an attempt fails. */
    public enum Kind {
        /** The remote responded with an error, or the message could not be written. */
        REJECTED,
        /** The connection closed, and nothing points to this message. */
        INTERRUPTED,
        /** The connection closed while only this message was in flight. */
        INTERRUPTED_ALONE,
        /** The {@link PoisonDetector} identified this message. */
        POISON
    }
}
