package dev.mqttdq.mqtt.packet;

import dev.mqttdq.message.Qos;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The message that the broker publishes if the connection ends without DISCONNECT (MQTT 5.0 section 3.1.2.5). */
public record Will(String topic, byte[] payload, Qos qos, boolean retain) {

    /** Returns this will without the feature that a CONNACK's reason code refuses, if any. */
    public Will adaptedTo(int refusal) {
        return new Will(
                topic,
                payload,
                refusal == ReasonCodes.QOS_NOT_SUPPORTED ? Qos.AT_MOST_ONCE : qos,
                retain && refusal != ReasonCodes.RETAIN_NOT_SUPPORTED);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Will will
                && topic.equals(will.topic)
                && Arrays.equals(payload, will.payload)
                && qos == will.qos
                && retain == will.retain;
    }

    @Override
    public int hashCode() {
        return 31 * topic.hashCode() + Arrays.hashCode(payload);
    }
}
