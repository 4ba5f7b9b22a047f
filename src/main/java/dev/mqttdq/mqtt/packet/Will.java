package dev.mqttdq.mqtt.packet;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The message that the broker publishes, retained, if the connection ends without DISCONNECT (MQTT 5.0 section
 * 3.1.2.5).
 */
public record Will(String topic, byte[] payload) {

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Will will && topic.equals(will.topic) && Arrays.equals(payload, will.payload);
    }

    @Override
    public int hashCode() {
        return 31 * topic.hashCode() + Arrays.hashCode(payload);
    }
}
