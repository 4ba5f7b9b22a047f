package dev.mqttdq.simulation;

import dev.mqttdq.simulation.ModelBroker.Outgoing;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.simulation.ModelBroker.Session;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import java.util.List;

/**
 * One aspect of a {@link ModelBroker}'s behaviour. The broker asks its policies in the order of their addition, and the
 * first objection decides. The defaults object to nothing.
 */
interface BrokerPolicy {
    /** @param code the reason code of the response; for a close, that of an MQTT 5 DISCONNECT, or 0 to send none */
    record Verdict(Action action, int code) {
        enum Action {
            ACCEPT,
            REJECT,
            CLOSE
        }

        static final Verdict ACCEPT = new Verdict(Action.ACCEPT, 0);
        static final Verdict CLOSE = disconnect(0);

        /** Acknowledges a message with success, and drops it. */
        static final Verdict DISCARD = reject(0);

        /** Acknowledges a message with the reason code "No matching subscribers", and drops it. */
        static final Verdict NO_SUBSCRIBERS = reject(0x10);

        static Verdict reject(int code) {
            return new Verdict(Action.REJECT, code);
        }

        static Verdict disconnect(int code) {
            return new Verdict(Action.CLOSE, code);
        }
    }

    /** The connection has its client ID and version, but no session yet. */
    default Verdict onConnect(ModelConnection connection) {
        return Verdict.ACCEPT;
    }

    /** Adds limits to a CONNACK. */
    default void announce(MqttProperties limits) {}

    /** The deliveries that may be unacknowledged, given the client's Receive Maximum or 65,535. */
    default int window(int requested) {
        return requested;
    }

    default Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
        return Verdict.ACCEPT;
    }

    default Verdict onSubscribe(ModelConnection connection, MqttTopicSubscription request) {
        return Verdict.ACCEPT;
    }

    /** The filter by which a subscription selects topics. */
    default String effectiveFilter(String filter) {
        return filter;
    }

    default boolean answersSubscribe() {
        return true;
    }

    default boolean answersPing() {
        return true;
    }

    /** Whether a client's accepted message is routed to the subscribers. */
    default boolean routes(ModelConnection connection, Publication message) {
        return true;
    }

    /** Whether a message with the retain flag is stored. */
    default boolean retains(Publication message) {
        return true;
    }

    /** Whether a message joins a session's queue. A policy may remove others to make room. */
    default boolean queues(Session session, Outgoing message) {
        return true;
    }

    /**
     * Whether the retained messages for a SUBSCRIBE, which may be none, are sent now. If not, the policy may queue
     * them.
     */
    default boolean sendsRetained(Session session, String filter, List<Outgoing> copies) {
        return true;
    }

    /** A client has written a PUBLISH packet, which may never arrive. */
    default void written(byte[] packet) {}

    /** The outcome of {@link #onPublish} over all policies. */
    default void decided(ModelConnection connection, Publication message, Verdict verdict) {}

    /** A message of a client or a device is being routed. */
    default void routed(Publication message) {}

    default void sent(ModelConnection connection, Outgoing message, boolean duplicate) {}

    default void acknowledged(Outgoing message) {}

    /** The broker has discarded a message with its session. */
    default void lost(Outgoing message) {}

    /** Follows the CONNACK. */
    default void resumed(Session session, Link.Connection transport) {}
}
