package dev.mqttdq.egress.send;

import dev.mqttdq.egress.retry.PublishAttempt;
import dev.mqttdq.mqtt.PublishingConnection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.handler.AbstractReplyProducingMessageHandler;
import org.springframework.messaging.Message;

/**
 * The end of a bridge's outbound flow, which starts a batch of deliveries. Their results are asynchronous, so it
 * neither blocks nor replies. It has no state, and runs on the sending connector's loop.
 */
public final class RemotePublisher extends AbstractReplyProducingMessageHandler {

    /**
     * The payload of a message in the outbound flow: deliveries in the order of sending. A batch shares the overhead of
     * Spring Integration.
     *
     * @param alone whether it is one delivery that must be alone on the connection, to isolate a poison message
     */
    record Deliveries(PublishingConnection connection, boolean alone, List<? extends Transmission> attempts)
            implements PublishAttempt.Batch {}

    @Override
    protected @Nullable Object handleRequestMessage(Message<?> message) {
        Deliveries deliveries = (Deliveries) message.getPayload();
        for (Transmission delivery : deliveries.attempts()) {
            deliveries.connection().publish(delivery.publish(), delivery.exchange(), deliveries.alone(), delivery);
        }
        return null;
    }
}
