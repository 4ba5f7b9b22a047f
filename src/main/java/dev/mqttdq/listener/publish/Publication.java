package dev.mqttdq.listener.publish;

/** The outcome of one published message, without its content. Confined to the listener's thread. */
public final class Publication {

    public enum Outcome {
        PENDING,
        /**
         * Every matching bridge and queue has it on disk or skips it by its settings, or the local broker has it. A
         * message that expires while it waits for that broker is accepted too.
         */
        ACCEPTED,
        /** The ACL rules do not allow it. */
        DENIED,
        /** No destination matches its topic. */
        UNROUTED,
        /** It is stored nowhere, and sending it again would not help. */
        REJECTED,
        /** A transient failure: the client has to resend the message. */
        FAILED
    }

    private Outcome outcome = Outcome.PENDING;

    Publication() {}

    public Outcome outcome() {
        return outcome;
    }

    /** Whether a repeat of the message would be a duplicate. */
    public boolean isPendingOrAccepted() {
        return outcome == Outcome.PENDING || outcome == Outcome.ACCEPTED;
    }

    void complete(Outcome result) {
        outcome = result;
    }
}
