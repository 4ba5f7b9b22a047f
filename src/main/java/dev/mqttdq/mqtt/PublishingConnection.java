package dev.mqttdq.mqtt;

import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Suback;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The publishing role of a connection. The connection enforces the broker's limits, and queues the messages that exceed
 * them. The caller must bound the number of messages that it passes in.
 */
public interface PublishingConnection extends MqttConnection {

    /**
     * Publishes a message.
     *
     * @param result null once the message is written (QoS 0) or acknowledged (PUBACK, PUBCOMP), otherwise the failure
     */
    default void publish(OutboundPublish publish, Consumer<@Nullable RemoteException> result) {
        publish(publish, new PublishExchange(), false, result);
    }

    /**
     * Publishes a message or, on a resumed session, continues its exchange.
     *
     * @param alone true for a suspected poison message: nothing else is in flight on the connection until it completes
     */
    void publish(
            OutboundPublish publish,
            PublishExchange exchange,
            boolean alone,
            Consumer<@Nullable RemoteException> result);

    /**
     * Subscribes to a topic on which the publisher expects small replies, with QoS 0. A later call replaces the
     * listener.
     *
     * @param replies receives each payload, on the publisher's thread
     */
    void listen(String topic, Consumer<byte[]> replies, Consumer<Suback> result);

    /**
     * Sends a request whose response confirms the QoS 0 messages written so far. It is for a caller whose exchanges get
     * their results only with that confirmation, and who cannot continue without them.
     */
    void confirmQos0();

    /**
     * False while the broker is known to answer neither pings nor UNSUBSCRIBE, the two requests that confirm QoS 0
     * messages.
     */
    boolean canConfirmQos0();

    /**
     * Whether no response can be expected yet: the oldest unacknowledged packet may be in transit, or reading is
     * paused.
     */
    boolean isTransferring();

    /** Whether messages wait for the known rate limit of the broker's provider, such as AWS IoT Core. */
    boolean isRateLimited();

    /** The MQTT bytes written for this publisher. Call it on the I/O thread that created the connection. */
    long bytesSent();
}
