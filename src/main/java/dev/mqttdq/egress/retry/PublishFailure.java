package dev.mqttdq.egress.retry;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;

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
        /**
         * The message is a poison message: the remote has closed the connection with a reason code that names its
         * defect, or its {@code hang_up_timeout_s} has expired.
         */
        POISON
    }

    /** The setting that may make the remote accept a poison message, as a suffix; empty if there is none. */
    public static String poisonHint(OutboundPublish sent) {
        if (sent.qos() == Qos.EXACTLY_ONCE) {
            return "; if the remote does not support QoS 2, set remote_qos = 1 or at_most_1";
        }
        return sent.retain() ? "; if the remote does not support retained messages, set remote_retain = false" : "";
    }
}
