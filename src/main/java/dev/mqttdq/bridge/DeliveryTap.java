package dev.mqttdq.bridge;

import dev.mqttdq.message.ApplicationMessage;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * Passes a bridge's delivered messages to observers. They run on the connectors' threads, and must not block.
 * Thread-safe.
 */
public final class DeliveryTap {

    private final List<Consumer<ApplicationMessage>> observers = new CopyOnWriteArrayList<>();

    public void add(Consumer<ApplicationMessage> observer) {
        observers.add(observer);
    }

    public void remove(Consumer<ApplicationMessage> observer) {
        observers.remove(observer);
    }

    /** @param message as it was stored, with its source topic */
    public void delivered(ApplicationMessage message) {
        if (!observers.isEmpty()) {
            for (Consumer<ApplicationMessage> observer : observers) {
                observer.accept(message);
            }
        }
    }
}
