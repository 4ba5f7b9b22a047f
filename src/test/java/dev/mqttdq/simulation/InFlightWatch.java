package dev.mqttdq.simulation;

import dev.mqttdq.egress.retry.PublishAttempt;
import dev.mqttdq.egress.send.Delivery;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.support.ChannelInterceptor;

/**
 * Sees when a bridge puts a message in flight. The broker's limits may keep it waiting at the connection after that.
 */
record InFlightWatch(Ledger ledger) implements ChannelInterceptor {

    @Override
    public org.springframework.messaging.Message<?> preSend(
            org.springframework.messaging.Message<?> message, MessageChannel channel) {
        if (message.getPayload() instanceof PublishAttempt.Batch batch) {
            for (PublishAttempt attempt : batch.attempts()) {
                if (attempt instanceof Delivery delivery) {
                    ledger.inFlight(ledger.of(delivery.publish().payload()));
                }
            }
        }
        return message;
    }
}
