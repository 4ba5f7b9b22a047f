package dev.mqttdq.mqtt.connection;

import dev.mqttdq.mqtt.ConnectionObserver;
import dev.mqttdq.mqtt.Qos0Confirmation;

/** Reports what one connection shows about the broker's {@link Qos0Confirmation}. Belongs to the connection's I/O thread. */
final class ConfirmationEvidence {

    private ConnectionObserver observer = ConnectionObserver.NONE;

    /** Read once, so that connections which fail in the same outage do not confirm each other. */
    private volatile Qos0Confirmation assumed = Qos0Confirmation.WORKS;

    private boolean responded;

    /** Returns what earlier connections have shown. */
    Qos0Confirmation start(ConnectionObserver observer) {
        this.observer = observer;
        assumed = observer.qos0Confirmation();
        return assumed;
    }

    /** The broker has responded to a ping, or to the UNSUBSCRIBE that replaces one. */
    void responded() {
        if (!responded) {
            responded = true;
            assumed = Qos0Confirmation.WORKS;
            observer.observed(Qos0Confirmation.WORKS);
        }
    }

    /** The connection ends while a confirmation is overdue. */
    void waitedInVain() {
        if (!responded) {
            observer.observed(assumed == Qos0Confirmation.WORKS ? Qos0Confirmation.DOUBTFUL : Qos0Confirmation.MISSING);
        }
    }

    /** Thread-safe. */
    boolean isMissing() {
        return assumed == Qos0Confirmation.MISSING;
    }
}
