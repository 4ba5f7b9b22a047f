package dev.mqttdq.egress.send;

/** The states of a {@code Connector}, and the only transitions between them. */
public enum ConnectorState {
    /** Not started, or stopping. */
    STOPPED,
    CONNECTING,
    /** Connected, and waiting for the {@code SendGate}, so that replies to the published messages can be received. */
    GATED,
    PUBLISHING,
    /** Completes the exchanges of a resumed session, then reconnects with a new session. */
    RESUMING,
    /**
     * Waits for the messages in flight, then reconnects: with new credentials, to another server, or as
     * {@code ConnectionDemand} asks.
     */
    ROTATING;

    /**
     * Returns {@code next}.
     *
     * @throws IllegalStateException if it cannot follow this state
     */
    public ConnectorState transitionTo(ConnectorState next) {
        boolean legal = switch (next) {
            case STOPPED -> true;
            case CONNECTING -> this != CONNECTING;
            case GATED, RESUMING -> this == CONNECTING;
            case PUBLISHING -> this == GATED;
            case ROTATING -> canRotate();
        };
        if (!legal) {
            throw new IllegalStateException("a connector cannot go from " + this + " to " + next);
        }
        return next;
    }

    /** Whether new messages may be sent. */
    public boolean isPublishing() {
        return this == PUBLISHING;
    }

    public boolean canRotate() {
        return this != STOPPED && this != ROTATING;
    }

    /** Whether a disconnect ends this state. It cancels neither a stop nor a rotation. */
    public boolean endsWithConnection() {
        return isPublishing() || this == GATED || this == RESUMING;
    }
}
