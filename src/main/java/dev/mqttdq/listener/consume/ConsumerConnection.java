package dev.mqttdq.listener.consume;

import dev.mqttdq.listener.consume.QueueSubscription.Options;
import dev.mqttdq.response.ListenerView;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import java.util.Map;

/** The callbacks from a client's subscriptions to its connection. They run on the listener's thread. */
public interface ConsumerConnection extends AckTimer.Connection {

    /** Receives all subscriptions by topic, which the session keeps for the next connection. */
    void subscriptionsChanged(Map<String, Options> subscriptions);

    void subscriptionRefused(ListenerView.LastRefusal refusal);

    boolean isClosed();

    void disconnect(Disconnect reason);
}
