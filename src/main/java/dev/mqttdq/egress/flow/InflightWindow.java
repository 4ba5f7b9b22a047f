package dev.mqttdq.egress.flow;

import dev.mqttdq.config.ProtocolVersion;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.Connack;
import dev.mqttdq.mqtt.OutboundPublish;

/** Limits the unacknowledged messages of one connection. Belongs to the connector's loop. */
public final class InflightWindow {

    private final int maxInflight;
    private int receiveMaximum;
    private int maxQos2;
    private int messages;
    private int qos2;

    public InflightWindow(int maxInflight) {
        this.maxInflight = maxInflight;
    }

    /** Applies the limits of a new connection. */
    public void open(Connack limits) {
        receiveMaximum = limits.receiveMaximum();
        maxQos2 = limits.features().version() == ProtocolVersion.V5
                ? Integer.MAX_VALUE
                : Connack.MOST_EXACTLY_ONCE_BEFORE_V5;
    }

    /** Whether one more message of any QoS may be sent. */
    public boolean hasRoom() {
        return messages < Math.min(maxInflight, receiveMaximum) && qos2 < maxQos2;
    }

    public void add(OutboundPublish publish) {
        messages++;
        qos2 += publish.qos() == Qos.EXACTLY_ONCE ? 1 : 0;
    }

    public void remove(OutboundPublish publish) {
        messages--;
        qos2 -= publish.qos() == Qos.EXACTLY_ONCE ? 1 : 0;
    }

    public int size() {
        return messages;
    }
}
