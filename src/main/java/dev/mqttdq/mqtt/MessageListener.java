package dev.mqttdq.mqtt;

import dev.mqttdq.mqtt.packet.InboundPublish;
import java.util.List;
import java.util.function.UnaryOperator;

/** Receives incoming messages on the I/O thread; must not block. */
@FunctionalInterface
public interface MessageListener {

    /**
     * The listener of connections without subscriptions. Nothing is acknowledged, so the broker keeps any QoS 1 and 2
     * messages.
     */
    MessageListener NONE = (connection, publishes) -> {};

    /**
     * Delivers a non-empty batch in the broker's order. With a {@code SupervisedConnection} this can happen before
     * {@link ConnectionListener#connected} and after {@link ConnectionListener#disconnected}.
     */
    void arrived(SubscribingConnection connection, List<InboundPublish> publishes);

    /** The broker sent PUBREL, and may now reuse the packet ID. */
    default void released(int packetId) {}

    /**
     * The broker started a new session, in which earlier packet IDs have no meaning. Called before its first message.
     */
    default void sessionCreated() {}

    /**
     * The connection has discarded a message for this listener, and the broker will not redeliver it. This happens only
     * on a connection that is shared or closing.
     */
    default void lost(String topic) {}

    /** A listener that changes each message before it passes it to this one. */
    default MessageListener mapping(UnaryOperator<InboundPublish> change) {
        MessageListener next = this;
        return new MessageListener() {
            @Override
            public void arrived(SubscribingConnection connection, List<InboundPublish> publishes) {
                next.arrived(connection, publishes.stream().map(change).toList());
            }

            @Override
            public void released(int packetId) {
                next.released(packetId);
            }

            @Override
            public void sessionCreated() {
                next.sessionCreated();
            }

            @Override
            public void lost(String topic) {
                next.lost(topic);
            }
        };
    }
}
