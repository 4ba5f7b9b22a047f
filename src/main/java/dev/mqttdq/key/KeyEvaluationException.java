package dev.mqttdq.key;

/**
 * Thrown if a message has no key. The text gives the reason without quoting the payload. Has no stack trace, because it
 * may occur for every message.
 */
public final class KeyEvaluationException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    KeyEvaluationException(String reason) {
        super(reason, null, false, false);
    }
}
