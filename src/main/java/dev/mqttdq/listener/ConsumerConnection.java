package dev.mqttdq.listener;

import dev.mqttdq.listener.QueueSubscription.Options;
import dev.mqttdq.listener.consume.AckTimer;
import dev.mqttdq.response.ListenerView;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import java.util.Map;

/** The callbacks from a client's subscriptions to its connection. They run on the listener's thread. */
interface ConsumerConnection extends AckTimer.Connection {

    /** Receives all subscriptions by topic, which the session keeps for the next connection. */
    void subscriptionsChanged(Map<String, Options> subscriptions);

    void subscriptionRefused(ListenerView.LastRefusal refusal);

    void disconnect(Disconnect reason);
}
