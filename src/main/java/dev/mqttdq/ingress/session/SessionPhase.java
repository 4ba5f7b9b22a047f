package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.IngressState.Presence;

/**
 * The phases of a {@link SourceSession} and their legal transitions. A phase outlasts lost connections.
 *
 * <pre>
 * ACTIVE ──leave──▶ DRAINING ──backlog stored──▶ ENDING ──CONNACK──▶ ENDED
 *    ▲                 │                           │                   │
 *    └─────────────────┴───────────stay────────────┴───────────────────┘
 * </pre>
 */
enum SessionPhase {
    /** Subscribes on each connection. */
    ACTIVE,
    /** Unsubscribes on each connection, and stores the broker's backlog. */
    DRAINING,
    /** The backlog is stored. The next connection only makes the broker discard the session. */
    ENDING,
    /** The broker has discarded the session. */
    ENDED;

    /**
     * Returns the next phase. An illegal transition is a bug: ending a session that was not drained loses its backlog.
     */
    SessionPhase transitionTo(SessionPhase next) {
        boolean legal = switch (next) {
            case ACTIVE -> this != ACTIVE;
            case DRAINING -> this == ACTIVE;
            case ENDING -> this == DRAINING;
            case ENDED -> this == ENDING;
        };
        if (!legal) {
            throw new IllegalStateException("bug: a source session cannot go from " + this + " to " + next);
        }
        return next;
    }

    boolean isDrained() {
        return this == ENDING || this == ENDED;
    }

    Presence presence() {
        return switch (this) {
            case ACTIVE -> Presence.STAYING;
            case DRAINING, ENDING -> Presence.LEAVING;
            case ENDED -> Presence.LEFT;
        };
    }
}
