package dev.mqttdq.ingress.session;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;

/** How a broker may send the backlog of a session. */
enum BacklogDelivery {
    CONTINUOUS(0),

    /**
     * The broker sends one window of in-flight messages at a time, with pauses. NATS sends the next window only after
     * its {@code ack_wait} of 30 s, even if the client reconnects.
     */
    WINDOWED(40);

    /** Slightly less than the 1,024 messages that NATS keeps in flight. */
    static final int WINDOW = 1_000;

    private static final int HEAVY_RATE = 1_000;

    private final int maxPauseSeconds;

    BacklogDelivery(int maxPauseSeconds) {
        this.maxPauseSeconds = maxPauseSeconds;
    }

    /**
     * Guesses the kind of broker. NATS does not identify itself, but it lacks MQTT 5, so any unknown broker without
     * MQTT 5 counts as {@link #WINDOWED}.
     */
    static BacklogDelivery of(LocalSubscription subscription, SessionStore store) {
        if (store.keepsBacklog(subscription.source().server())) {
            return CONTINUOUS;
        }
        return ofUnknown(subscription.source(), store.usedLegacyProtocol(subscription.clientId()));
    }

    static BacklogDelivery ofUnknown(BrokerSettings broker, boolean legacyProtocol) {
        return legacyProtocol && broker.profile() == null ? WINDOWED : CONTINUOUS;
    }

    /** Whether the messages of one second suggest a backlog. */
    boolean isHeavy(long messages, long secondBefore) {
        return messages >= HEAVY_RATE || isSurge(messages, secondBefore);
    }

    /**
     * Whether the rise from one period to the next suggests that a whole window has arrived. Half a window is enough,
     * because one can straddle two periods.
     */
    boolean isSurge(long messages, long before) {
        return this == WINDOWED && messages - before >= WINDOW / 2;
    }

    int maxPauseSeconds() {
        return maxPauseSeconds;
    }
}
