package dev.mqttdq.egress;

import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.RemoteException;
import dev.mqttdq.mqtt.RemoteException.Reason;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Records what became of a connector's messages: in the store, the dead letters, the counters and the log. */
final class DeliveryOutcomes {

    private static final Logger log = LoggerFactory.getLogger(DeliveryOutcomes.class);

    private final String bridge;
    private final Connector.Shared shared;
    private final Consumer<StoredMessage> dropped;
    private @Nullable String rejection;

    DeliveryOutcomes(String bridge, Connector.Shared shared, Consumer<StoredMessage> dropped) {
        this.bridge = bridge;
        this.shared = shared;
        this.dropped = dropped;
    }

    /** Describes a message that the remote keeps rejecting; null if there is none. */
    @Nullable
    String rejection() {
        return rejection;
    }

    void clearRejection() {
        rejection = null;
    }

    void published(Delivery delivery) {
        delivery.feed().settle(delivery.stored(), Settlement.PUBLISHED);
        shared.sending()
                .publishLatency()
                .accept(
                        delivery.stored().message(),
                        Duration.ofNanos(shared.runtime().loop().nanoTime() - delivery.sentAtNanos()));
        if (delivery.number() > 1) {
            rejection = null;
        }
    }

    void retry(Delivery delivery, Duration delay, RemoteException cause) {
        countRetries(cause.reason(), 1);
        String event = "a message for " + Printable.of(delivery.publish().topic()) + " was " + cause.getMessage();
        int attempt = delivery.number();
        shared.refusals()
                .warn(suppressed -> log.warn(
                        "{}: {} (attempt {}); retrying{}",
                        bridge,
                        event,
                        attempt,
                        RepeatedWarning.suppressed(suppressed)));
        // A single rejection may be a brief overload.
        if (attempt > 1) {
            rejection = event;
        }
        delivery.feed().retryLater(delivery, delay);
    }

    void countRetries(Reason reason, long messages) {
        if (messages > 0) {
            shared.sending().retries().merge(reason.label(), messages, Long::sum);
        }
    }

    /** Discards an expired message, and dead-letters any other. */
    void drop(PartitionFeed feed, StoredMessage stored, DropReason reason, int attempts, String detail) {
        if (attempts > 0) {
            rejection = null;
        }
        dropped.accept(stored);
        BridgeMessage message = stored.message();
        if (reason == DropReason.EXPIRED || reason == DropReason.TOO_OLD) {
            feed.settle(stored, Settlement.dropped(reason));
        } else {
            DeadLetter letter = new DeadLetter(
                    message,
                    reason,
                    attempts,
                    detail,
                    shared.runtime().wallClock().millis());
            feed.setAside(
                    stored,
                    Settlement.dropped(reason),
                    written -> shared.sending().deadLetters().keep(letter, written));
        }
        shared.drops()
                .warn(suppressed -> log.warn(
                        "mqtt_dq_publish_dropped: bridge={} topic={} bytes={} qos={} retain={} reason={}: {}{}",
                        bridge,
                        Printable.of(message.topic()),
                        message.payload().length,
                        message.qos().value(),
                        message.retain(),
                        reason.label(),
                        detail,
                        RepeatedWarning.suppressed(suppressed)));
    }
}
