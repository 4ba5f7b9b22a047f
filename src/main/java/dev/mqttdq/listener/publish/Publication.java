package dev.mqttdq.listener.publish;

/** The fate of one published message, without its content. Confined to the listener's thread. */
public final class Publication {

    public enum Outcome {
        PENDING,
        /** Every matching bridge and queue has it on disk or skips it by its settings, or the local broker has it. */
        ACCEPTED,
        /** The ACL rules do not allow it. */
        DENIED,
        /** Nothing takes its topic. */
        UNROUTED,
        /** It is stored nowhere, and sending it again would not help. */
        REJECTED,
        /** A passing problem: the client has to send it again. */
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
