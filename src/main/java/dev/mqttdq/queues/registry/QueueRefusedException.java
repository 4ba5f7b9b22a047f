package dev.mqttdq.queues.registry;

/** A request to create, change or delete a queue is refused. The message is meant for the caller. */
public final class QueueRefusedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** The kinds of refusal. */
    public enum Kind {
        NOT_FOUND,
        ALREADY_EXISTS,
        MAX_QUEUE_COUNT_REACHED,
        /**
         * The queue is declared in the configuration, its type would change, or queues would be disabled while some
         * exist.
         */
        BAD_REQUEST,
        NOT_ENABLED,
        /** Message queues have not started, or the request has timed out. */
        NOT_READY
    }

    private final Kind kind;

    public QueueRefusedException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
