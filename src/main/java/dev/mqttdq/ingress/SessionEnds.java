package dev.mqttdq.ingress;

import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.Connack;
import dev.mqttdq.mqtt.ConnectionLog;
import dev.mqttdq.mqtt.InboundPublish;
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
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has brokers forget the sessions of this instance that were noted and that nobody needs any more. What could not
 * be done when the process ends is done by the next one. Belongs to the loop of its runtime.
 */
public final class SessionEnds {

    private static final Logger log = LoggerFactory.getLogger(SessionEnds.class);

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

    /**
     * It is enough to connect once with a clean start and no expiry (MQTT 5.0 section 3.1.2.11.2). A session that other bridges still
     * use, or a connection that stays open for publishers, has to unsubscribe the filters instead.
     */
    private SupervisedSession end(String key, BrokerSettings broker) {
        String clientId = SessionEntries.clientId(key);
        SessionListener<SubscribingConnection> ended = new SessionListener<SubscribingConnection>() {
            @Override
            public void connected(SubscribingConnection connection, Connack connack) {
                List<String> filters = sessions.filters(key);
                boolean shared = sessions.hasOtherMembers(key, broker.server())
                        || clientId.equals(broker.link().clientid());
                if (shared && !filters.isEmpty()) {
                    SupervisedSession attempt = underWay.get(key);
                    connection.unsubscribe(
                            filters,
                            refusal -> runtime.loop().execute(() -> {
                                if (refusal != null) {
                                    log.warn(
                                            "{} refused to unsubscribe {} of a removed bridge: {}",
                                            broker.called(),
                                            Printable.of(String.join(", ", filters)),
                                            refusal.getMessage());
                                }
                                if (Objects.equals(attempt, underWay.get(key))) {
                                    finish(key);
                                }
                            }));
                } else {
                    finish(key);
                }
            }

            @Override
            public void disconnected(RemoteException reason) {
                // The next attempt is on its way.
            }
        };
        return SupervisedSession.subscribing(
                new ConnectionLog("end of session " + clientId, runtime.loop()::nanoTime),
                runtime.loop(),
                runtime.network().nextIoThread(),
                () -> SessionSettings.ofReceiver(
                        broker,
                        clientId,
                        sessions.hasOtherMembers(key, broker.server()) ? broker.sessionExpiry() : Duration.ZERO),
                new Membership(key, broker.server(), sessions, TopicFilters.NONE),
                ReceiveBudget.unlimited(),
                new BackOff(runtime.network().random()),
                ended,
                SessionEnds::discard);
    }

    private void finish(String key) {
        giveUp(key);
        sessions.ended(key);
    }

    /** The messages end with the session. Unacknowledged, they would block the other bridges that share it. */
    private static void discard(SubscribingConnection connection, List<InboundPublish> messages) {
        messages.stream()
                .filter(message -> message.qos() != Qos.AT_MOST_ONCE)
                .forEach(message -> connection.acknowledge(message.packetId(), message.qos()));
    }

    /** Gives up for now. */
    public void stop() {
        underWay.values().forEach(SupervisedSession::stop);
        underWay.clear();
    }
}
