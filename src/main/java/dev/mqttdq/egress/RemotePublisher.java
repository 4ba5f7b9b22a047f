package dev.mqttdq.egress;

import dev.mqttdq.egress.retry.PublishAttempt;
import dev.mqttdq.mqtt.PublishingConnection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.handler.AbstractReplyProducingMessageHandler;
import org.springframework.messaging.Message;

/**
 * The end of a bridge's outbound flow: begins the deliveries that a message carries. Each hears of its outcome later, so this
 * neither waits nor replies.
 */
public final class RemotePublisher extends AbstractReplyProducingMessageHandler {

    /**
     * What a connector sends at one time, in this order; the payload of the messages in the outbound flow, so that what Spring
     * Integration costs is shared by many.
     *
     * @param alone whether it is a single one, to find out whether that is why connections ended
     */
    record Deliveries(PublishingConnection connection, boolean alone, List<Delivery> attempts)
            implements PublishAttempt.Batch {}

    @Override
    protected @Nullable Object handleRequestMessage(Message<?> message) {
        Deliveries deliveries = (Deliveries) message.getPayload();
        for (Delivery delivery : deliveries.attempts()) {
            deliveries.connection().publish(delivery.publish(), delivery.exchange(), deliveries.alone(), delivery);
        }
        return null;
    }
}
