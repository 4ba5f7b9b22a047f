package dev.mqttdq.mqtt;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The publishing role of a connection. */
public interface PublishingConnection extends MqttConnection {

    /**
     * Publishes a message. The caller observes the broker's Receive Maximum.
     *
     * @param result null once the message is written (QoS 0) or acknowledged (PUBACK, PUBCOMP), otherwise the failure
     */
    default void publish(OutboundPublish publish, Consumer<@Nullable RemoteException> result) {
        publish(publish, new PublishExchange(), result);
    }

    /** Publishes a suspected poison message: other users of a shared connection wait until it completes. */
    default void publishAlone(
            OutboundPublish publish, PublishExchange exchange, Consumer<@Nullable RemoteException> result) {
        publish(publish, exchange, result);
    }

    /** Whether the oldest unacknowledged packet may still be in transit, so that no response can be expected yet. */
    boolean isTransferring();

    /** Publishes a message or, on a resumed session, continues its exchange. */
    void publish(OutboundPublish publish, PublishExchange exchange, Consumer<@Nullable RemoteException> result);

    /** The MQTT bytes written for this publisher. Call it on the thread of the connection's lane. */
    long bytesSent();
}
