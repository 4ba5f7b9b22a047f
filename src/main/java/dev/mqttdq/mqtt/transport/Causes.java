package dev.mqttdq.mqtt.transport;

import java.io.EOFException;
import java.net.UnknownHostException;
import org.springframework.core.NestedExceptionUtils;

/** Puts a failure into words for an operator. */
public final class Causes {

    private Causes() {}

    /** What is at the bottom of a failure: there the TLS library and the operating system say what is really wrong. */
    public static String deepest(Throwable failure) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        String message = cause.getMessage();
        if (cause instanceof UnknownHostException) {
            return "unknown host " + message;
        }
        if (cause instanceof EOFException) {
            return "the broker closed the connection";
        }
        return message == null || message.isBlank() ? cause.getClass().getSimpleName() : message;
    }
}
