package dev.mqttdq.egress;

import dev.mqttdq.config.BridgeSettings;
import dev.mqttdq.config.ProtocolVersion;
import dev.mqttdq.config.ServerAddress;
import dev.mqttdq.mqtt.Connack;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.SessionSettings;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a connector resumes its session ({@code remote_session = persistent}). A session is resumed only to complete the
 * exchanges that a disconnect interrupted. New messages always use a session that started empty: a broker that still held one of their
 * packet IDs, after our restart or its own, would acknowledge and discard them. Belongs to the connector's loop.
 */
final class SessionResumption {

    /** A poison message would end every resumed connection. */
    private static final int MAX_FRUITLESS_RESUMES = 3;

    /** What to do with a new connection. */
    enum Action {
        /** Requeue any interrupted messages and publish. */
        PUBLISH,
        /** Continue the interrupted exchanges, then reconnect. */
        RESUME,
        /** Requeue any interrupted messages and reconnect. */
        RECONNECT
    }

    private enum Next {
        CLEAN_START,
        /** MQTT 3.1.1 needs one connection to discard a session and another to create a persistent one. */
        CREATE,
        RESUME
    }

    private final boolean enabled;
    private final boolean v5;
    private Next next = Next.CLEAN_START;
    private @Nullable ServerAddress sessionServer;
    private @Nullable Connack sessionLimits;
    private int fruitlessResumes;

    SessionResumption(BridgeSettings settings) {
        enabled = settings.remoteSession() == BridgeSettings.RemoteSession.PERSISTENT;
        v5 = settings.protoVer() == ProtocolVersion.V5;
    }

    /** Adapts the settings of a clean session for the next attempt. */
    SessionSettings apply(SessionSettings clean) {
        if (!enabled || (next == Next.CLEAN_START && !v5)) {
            return clean;
        }
        return clean.withSessionExpiry(clean.broker().sessionExpiry())
                .with(clean.options().with(ConnectionOptions.Feature.CLEAN_START, next == Next.CLEAN_START));
    }

    Action connected(ServerAddress server, Connack connack) {
        Next requested = next;
        boolean unchanged =
                server.equals(sessionServer) && connack.withoutSession().equals(sessionLimits);
        sessionServer = server;
        sessionLimits = connack.withoutSession();
        next = enabled && !v5 && requested == Next.CLEAN_START ? Next.CREATE : Next.CLEAN_START;
        if (requested == Next.RESUME && connack.sessionPresent()) {
            fruitlessResumes++;
            return unchanged ? Action.RESUME : Action.RECONNECT;
        }
        return next == Next.CREATE ? Action.RECONNECT : Action.PUBLISH;
    }

    /** The next attempt may reach a different server, whose session has not been discarded. */
    void connectFailed() {
        next = next == Next.CREATE ? Next.CLEAN_START : next;
    }

    /** The connection closed with QoS 2 messages in flight. Returns whether to keep them for a resumed session. */
    boolean suspend() {
        next = enabled && fruitlessResumes < MAX_FRUITLESS_RESUMES ? Next.RESUME : Next.CLEAN_START;
        return next == Next.RESUME;
    }

    void acknowledged() {
        fruitlessResumes = 0;
    }
}
