package dev.mqttdq.listener.consume;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.listener.consume.QueueSubscription.Options;
import dev.mqttdq.response.ListenerView;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import java.util.List;
import java.util.Map;

/** The callbacks from a client's subscriptions to its connection. They run on the listener's thread. */
public interface ConsumerConnection {

    /** Receives all subscriptions by topic, which the session keeps for the next connection. */
    void subscriptionsChanged(Map<String, Options> subscriptions);

    void subscriptionRefused(ListenerView.LastRefusal refusal);

    void subscriptionGranted(String topic);

    boolean isClosed();

    void disconnect(Disconnect reason);

    /**
     * The oldest unacknowledged message of each subscription, in the order of sending. If there is none, the ack timer
     * stops.
     */
    List<AckTimer.Pending> pendingDeliveries();

    /** Whether an acknowledgement may be waiting behind packets that we have not read. */
    boolean hasUnreadInput();

    void timedOut(MessageQueueSettings queue);
}
