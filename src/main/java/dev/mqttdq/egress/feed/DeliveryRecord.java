package dev.mqttdq.egress.feed;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.Qos;
import org.jspecify.annotations.Nullable;

/**
 * How a delivered message was sent, which determines what the remote has confirmed about it.
 *
 * @param qos the QoS of the packet that carried it
 * @param version the MQTT version of the connection; null if a receiver has confirmed the message's batch with a
 *     receipt
 */
public record DeliveryRecord(Qos qos, @Nullable ProtocolVersion version) {

    public static final DeliveryRecord RECEIPT = new DeliveryRecord(Qos.AT_LEAST_ONCE, null);

    /** Why the message may not have arrived; null if the remote has accepted it. */
    public @Nullable String doubt() {
        if (qos == Qos.AT_MOST_ONCE) {
            return "sent, unconfirmed";
        }
        if (version == null || version == ProtocolVersion.V5) {
            return null;
        }
        String name = version == ProtocolVersion.V4 ? "3.1.1" : "3.1";
        return "acknowledged with MQTT " + name + ", in which a denial cannot be seen";
    }
}
