package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;

/** How a broker may send the backlog of a session. */
enum BacklogDelivery {
    CONTINUOUS(1_000, 0),

    /**
     * NATS sends what exceeds a session's window only after its {@code ack_wait} of 30 s, also after a reconnect.
     * A window can straddle two samples, so half of it is heavy traffic.
     */
    WINDOWED(500, 40);

    /** Slightly less than the 1,024 messages that NATS keeps in flight. */
    static final int WINDOW = 1_000;

    private final int heavyRate;
    private final int maxPauseSeconds;

    BacklogDelivery(int heavyRate, int maxPauseSeconds) {
        this.heavyRate = heavyRate;
        this.maxPauseSeconds = maxPauseSeconds;
    }

    /** NATS does not identify itself, but it lacks MQTT 5. */
    static BacklogDelivery of(LocalSubscription subscription, SessionStore store) {
        boolean mayBeNats = store.usedLegacyProtocol(subscription.clientId())
                && !store.keepsBacklog(subscription.source().server());
        return mayBeNats ? WINDOWED : CONTINUOUS;
    }

    /** Whether this many messages in a second suggest a backlog. */
    boolean isHeavy(long messages) {
        return messages >= heavyRate;
    }

    int maxPauseSeconds() {
        return maxPauseSeconds;
    }
}
