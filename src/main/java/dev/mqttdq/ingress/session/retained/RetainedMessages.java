package dev.mqttdq.ingress.session.retained;

import dev.mqttdq.mqtt.SubscribingConnection;
import org.jspecify.annotations.Nullable;

/** How an inbound flow currently treats retained messages. The loop writes it, and the connection's thread reads it. */
public final class RetainedMessages {

    /**
     * Identifies a period without a gap in the subscriptions.
     *
     * @param number 0 before the first subscription; grows with each connection, and with each filter that is granted
     *     late
     * @param newSessions how often the broker had no session, and so may have lost its retained messages too
     */
    public record Epoch(long number, long newSessions) {}

    private volatile RetainedReplay.Policy policy = RetainedReplay.Policy.NONE;
    private volatile @Nullable RetainedReplay replay;
    private volatile @Nullable SubscribingConnection skippedOn;
    private volatile boolean wantedInNewSession;
    private Epoch epoch = new Epoch(0, 0);

    public RetainedReplay.Policy policy() {
        return policy;
    }

    public void setPolicy(RetainedReplay.Policy policy) {
        this.policy = policy;
    }

    /** Whether a new session requests the retained messages, although {@code retain_handling} is not written. */
    public boolean areWantedInNewSession() {
        return wantedInNewSession;
    }

    public void setWantedInNewSession(boolean wanted) {
        wantedInNewSession = wanted;
    }

    /** The last requested replay; null if there was none. */
    public @Nullable RetainedReplay replay() {
        return replay;
    }

    public void replayBegins(RetainedReplay requested) {
        replay = requested;
        skippedOn = null;
    }

    /**
     * Skips the messages with the retain flag on this connection. That replaces the option Retain Handling with MQTT
     * 3.1.1, which sets the flag on exactly the retained messages that a SUBSCRIBE replays.
     */
    public void skipOn(SubscribingConnection connection) {
        skippedOn = connection;
    }

    public boolean areSkippedOn(SubscribingConnection connection) {
        return connection == skippedOn;
    }

    /** Call it on the loop. */
    public Epoch epoch() {
        return epoch;
    }

    public void subscriptionsChanged(boolean resumed) {
        epoch = new Epoch(epoch.number() + 1, epoch.newSessions() + (resumed ? 0 : 1));
    }
}
