package dev.mqttdq.simulation;

import dev.mqttdq.simulation.ModelBroker.Publication;
import io.netty.handler.codec.mqtt.MqttProperties;

/** Mosquitto's limits. Before MQTT 5, it acknowledges and drops messages while 20 QoS 2 exchanges are open. */
final class MosquittoPolicy implements BrokerPolicy {
    private static final int QUOTA = 20;
    private static final int NO_RECEIVE_MAXIMUM = 65_535;

    @Override
    public void announce(MqttProperties limits) {
        limits.add(new MqttProperties.IntegerProperty(MqttProperties.RECEIVE_MAXIMUM, QUOTA));
        limits.add(new MqttProperties.IntegerProperty(MqttProperties.TOPIC_ALIAS_MAXIMUM, 3));
    }

    @Override
    public int window(int requested) {
        return requested == NO_RECEIVE_MAXIMUM ? QUOTA : requested;
    }

    @Override
    public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
        if (message.qos() == 0 || connection.session.unreleased.size() < QUOTA) {
            return Verdict.ACCEPT;
        }
        if (connection.v5) {
            throw new AssertionError("a message for " + message.topic() + " exceeds the Receive Maximum");
        }
        return Verdict.DISCARD;
    }
}
