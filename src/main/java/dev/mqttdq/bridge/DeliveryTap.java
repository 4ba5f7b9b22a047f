package dev.mqttdq.bridge;

import dev.mqttdq.message.BridgeMessage;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * Passes a bridge's delivered messages to observers. They run on the connectors' threads, and must not block.
 * Thread-safe.
 */
public final class DeliveryTap {

    private final List<Consumer<BridgeMessage>> observers = new CopyOnWriteArrayList<>();

    public void add(Consumer<BridgeMessage> observer) {
        observers.add(observer);
    }

    public void remove(Consumer<BridgeMessage> observer) {
        observers.remove(observer);
    }

    /** @param message as it was stored, with its source topic */
    public void delivered(BridgeMessage message) {
        if (!observers.isEmpty()) {
            for (Consumer<BridgeMessage> observer : observers) {
                observer.accept(message);
            }
        }
    }
}
