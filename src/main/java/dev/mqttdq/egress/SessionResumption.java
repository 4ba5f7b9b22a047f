package dev.mqttdq.egress;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.SessionMarker;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a connector resumes its session ({@code remote_session = persistent}). A session is resumed only to
 * complete the exchanges that a disconnect interrupted, and only if its {@link SessionMarker}, a subscription that
 * identifies it, proves that it is the same one. New messages always use a session that started empty: a broker that
 * still held one of their packet IDs, after our restart or its own, would acknowledge and discard them. Belongs to the
 * connector's loop.
 */
final class SessionResumption {

    /** What to do with a new connection. */
    enum Action {
        /** Requeue any interrupted messages and publish. */
        PUBLISH,
        /** Continue the interrupted exchanges, then reconnect. */
        RESUME,
        /** Requeue any interrupted messages and reconnect. */
        RECONNECT
    }

    private enum Step {
        CLEAN_START,
        /** MQTT 3.1.1 needs one connection to discard a session and another to create a persistent one. */
        CREATE,
        RESUME
    }

    private final boolean enabled;
    private final boolean mayFallBack;
    /** Whether the next connection is expected to use MQTT 5. */
    private boolean v5;

    private final RandomGenerator random;
    private Step next = Step.CLEAN_START;
    /** The step of the current attempt, which differs from {@link #next} after {@link #abandon}. */
    private Step requested = Step.CLEAN_START;

    private @Nullable SessionMarker requestedMarker;
    /** The topic of the current session's marker. Null if it has no marker, and so cannot be resumed. */
    private @Nullable String markerTopic;
    /** How often the current session's marker has been checked. */
    private int checks;

    /** The connections in a row that have ended while they were setting a marker. */
    private int closesOnMarker;

    /**
     * Whether the next session gets no marker. It is set after several closes while setting one, so that the bridge
     * still publishes.
     */
    private boolean skipMarker;

    private @Nullable ServerAddress sessionServer;
    private @Nullable Connack sessionLimits;
    private int fruitlessResumes;

    SessionResumption(BridgeSettings settings, RandomGenerator random) {
        this.random = random;
        Profile.Limits limits = settings.remote().limits();
        // Only QoS 2 exchanges are resumed. Without them, a session would cost connects and round trips for nothing.
        enabled = settings.remoteSession() == BridgeSettings.RemoteSession.PERSISTENT
                && (limits == null || limits.qos() == Qos.EXACTLY_ONCE);
        mayFallBack = settings.allowsVersionFallback();
        v5 = settings.protoVer() == ProtocolVersion.V5;
    }

    /** Begins an attempt, and adapts the settings of a clean session for it. */
    ConnectionSettings apply(ConnectionSettings clean) {
        requested = next;
        requestedMarker = null;
        if (!enabled || (next == Step.CLEAN_START && !v5)) {
            return clean;
        }
        if (!skipMarker) {
            requestedMarker = SessionMarker.expecting(next == Step.RESUME ? markerTopic : null, checks, random);
        }
        return clean.withSessionExpiry(clean.broker().sessionExpiry())
                .with(clean.options()
                        .with(ConnectionOptions.Feature.CLEAN_START, next == Step.CLEAN_START)
                        .withMarker(requestedMarker));
    }

    Action connected(ServerAddress server, Connack connack) {
        boolean resumable = next == Step.RESUME
                && server.equals(sessionServer)
                && connack.withoutSession().equals(sessionLimits);
        boolean discardedElsewhere = requested == Step.CREATE && !server.equals(sessionServer);
        sessionServer = server;
        sessionLimits = connack.withoutSession();
        boolean expectedV5 = v5;
        if (mayFallBack) {
            v5 = connack.features().version() == ProtocolVersion.V5;
        }
        // A clean start creates a persistent session only if it was both requested for MQTT 5 and sent with it.
        next = enabled && !(expectedV5 && v5) && requested == Step.CLEAN_START ? Step.CREATE : Step.CLEAN_START;
        if (requested == Step.RESUME && connack.sessionPresent()) {
            checks++;
            return resumable ? Action.RESUME : Action.RECONNECT;
        }
        if (next == Step.CREATE || discardedElsewhere) {
            return Action.RECONNECT;
        }
        markerTopic = null;
        if (requestedMarker != null) {
            markerTopic = requestedMarker.fresh();
            checks = 0;
            closesOnMarker = 0;
        }
        skipMarker = false;
        return Action.PUBLISH;
    }

    /** Returns whether the interrupted exchanges can still be resumed. */
    boolean connectFailed(RemoteException reason) {
        boolean unverifiable = false;
        if (reason.isFailedSessionCheck() && requested == Step.RESUME) {
            unverifiable = !reason.isInterruptedSessionCheck() || ++checks >= SessionMarker.MAX_CHECKS;
        } else if (reason.isFailedSessionCheck()) {
            skipMarker = ++closesOnMarker >= Disconnect.CLOSES_FOR_SUSPICION;
        }
        // After CREATE, the next attempt may reach a different server, whose session has not been discarded.
        if (unverifiable || next == Step.CREATE) {
            next = Step.CLEAN_START;
        }
        return next == Step.RESUME;
    }

    boolean isEnabled() {
        return enabled;
    }

    /**
     * The connection closed with QoS 2 messages in flight. Returns why they cannot be resumed, or null to keep them.
     */
    @Nullable
    String suspend() {
        next = Step.CLEAN_START;
        if (markerTopic == null) {
            return "it could not be marked for a later check";
        }
        if (checks >= SessionMarker.MAX_CHECKS) {
            return "its " + SessionMarker.MAX_CHECKS + " checks are used up";
        }
        // Stop resuming after several failures. A poison message would end every resumed connection, and never be sent
        // alone and identified.
        if (fruitlessResumes >= Disconnect.CLOSES_FOR_SUSPICION) {
            return fruitlessResumes + " resumed connections in a row have ended without an acknowledgement";
        }
        fruitlessResumes++;
        next = Step.RESUME;
        return null;
    }

    /** The interrupted messages were requeued, so their session must be discarded. */
    void abandon() {
        next = next == Step.RESUME ? Step.CLEAN_START : next;
    }

    void acknowledged() {
        fruitlessResumes = 0;
    }
}
