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
    void publish(OutboundPublish publish, Consumer<@Nullable RemoteException> result);

    /** Publishes a suspected poison message: other users of a shared connection wait until it completes. */
    default void publishAlone(OutboundPublish publish, Consumer<@Nullable RemoteException> result) {
        publish(publish, result);
    }

    /** Whether the oldest unacknowledged packet may still be in transit, so that no response can be expected yet. */
    boolean isTransferring();
}
