package dev.mqttdq.ingress;

import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.mqtt.Connack;
import dev.mqttdq.mqtt.ConnectionLog;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.RemoteException;
import dev.mqttdq.mqtt.SessionListener;
import dev.mqttdq.mqtt.SessionRuntime;
import dev.mqttdq.mqtt.SessionSettings;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.SupervisedSession;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Has brokers forget the sessions of this instance that were noted and that nobody needs any more. What could not
 * be done when the process ends is done by the next one. Belongs to the loop of its runtime.
 */
public final class SessionEnds {

    private final LocalSessionNotes sessions;
    private final SessionRuntime runtime;
    private final Map<String, SupervisedSession> underWay = new HashMap<>();
    /** By server. A remote that is taken out of the configuration with its bridges is needed once more. */
    private final Map<String, BrokerSettings> brokers = new HashMap<>();

    public SessionEnds(LocalSessionNotes sessions, SessionRuntime runtime) {
        this.sessions = sessions;
        this.runtime = runtime;
    }

    /**
     * Ends all but these, at all brokers that were ever given. One that is needed again is not ended.
     *
     * @param candidates the sessions known before {@code needed} was determined; another instance may have added more since
     * @param present how brokers are reached now
     */
    public void endAllBut(Collection<String> needed, Set<String> candidates, Collection<BrokerSettings> present) {
        remember(present);
        needed.forEach(this::giveUp);
        brokers.forEach((server, broker) -> {
            for (String clientId : sessions.others(needed, server)) {
                if (candidates.contains(clientId)) {
                    underWay.computeIfAbsent(clientId, id -> end(id, broker)).start();
                }
            }
        });
    }

    /** These brokers and all that were configured earlier. */
    public Collection<BrokerSettings> remember(Collection<BrokerSettings> present) {
        present.stream()
                .filter(broker -> broker.address() != null)
                .forEach(broker -> brokers.put(broker.server(), broker));
        return List.copyOf(brokers.values());
    }

    private void giveUp(String clientId) {
        SupervisedSession end = underWay.remove(clientId);
        if (end != null) {
            end.stop();
        }
    }

    /** It is enough to connect once with a clean start and no expiry (MQTT 5.0 section 3.1.2.11.2). */
    private SupervisedSession end(String clientId, BrokerSettings broker) {
        SessionListener<SubscribingConnection> ended = new SessionListener<SubscribingConnection>() {
            @Override
            public void connected(SubscribingConnection connection, Connack connack) {
                giveUp(clientId);
                sessions.ended(clientId);
            }

            @Override
            public void disconnected(RemoteException reason) {
                // The next attempt is on its way.
            }
        };
        return SupervisedSession.subscribing(
                new ConnectionLog("end of session " + clientId, runtime.loop()::nanoTime),
                runtime.loop(),
                runtime.network().lane(),
                () -> SessionSettings.ofReceiver(broker, clientId, Duration.ZERO),
                ReceiveBudget.unlimited(),
                new BackOff(),
                ended,
                MessageListener.NONE);
    }

    /** Gives up for now. */
    public void stop() {
        underWay.values().forEach(SupervisedSession::stop);
        underWay.clear();
    }
}
