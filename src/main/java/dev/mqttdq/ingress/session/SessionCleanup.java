package dev.mqttdq.ingress.session;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.ingress.session.stored.SessionEntries;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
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
 * Ends the stored sessions that no bridge or queue uses any more. The next process finishes any that are left when this
 * one exits. Belongs to the loop of its runtime.
 */
public final class SessionCleanup {

    private static final Logger log = LoggerFactory.getLogger(SessionCleanup.class);

    private final SessionStore sessions;
    private final ClientRuntime runtime;
    private final Map<String, SupervisedConnection> attempts = new HashMap<>();

    public SessionCleanup(SessionStore sessions, ClientRuntime runtime) {
        this.sessions = sessions;
        this.runtime = runtime;
    }

    /**
     * Ends all other sessions at these brokers, and cancels the attempts for sessions that are needed again.
     *
     * @param candidates the sessions known before {@code needed} was determined; another instance may have added more
     *     since
     * @param brokers one for each server, including those of removed remotes
     */
    public void endAllBut(Collection<String> needed, Set<String> candidates, Collection<BrokerSettings> brokers) {
        needed.forEach(this::cancel);
        for (BrokerSettings broker : brokers) {
            for (String clientId : sessions.others(needed, broker.server())) {
                // If the revocation cannot be saved, skip the session for now. The failed write schedules another call.
                if (candidates.contains(clientId) && sessions.revoke(clientId, sessions.filters(clientId))) {
                    attempts.computeIfAbsent(clientId, id -> end(id, broker)).start();
                }
            }
        }
    }

    /** Keeps the settings of these brokers, so that their sessions can still be ended after their removal. */
    public void remember(Collection<BrokerSettings> present) {
        sessions.servers().remember(present);
    }

    /** One for each remembered server. */
    public List<BrokerSettings> knownBrokers() {
        return sessions.servers().knownBrokers();
    }

    private void cancel(String clientId) {
        SupervisedConnection end = attempts.remove(clientId);
        if (end != null) {
            end.stop();
        }
    }

    /**
     * Creates the connection that ends a session. It is enough to connect once with a clean start and no expiry (MQTT
     * 5.0 section 3.1.2.11.2). A session that other bridges still use, or a connection that stays open for publishers,
     * has to unsubscribe the filters instead.
     */
    private SupervisedConnection end(String key, BrokerSettings broker) {
        String clientId = SessionEntries.clientId(key);
        ConnectionListener<SubscribingConnection> ended = new ConnectionListener<SubscribingConnection>() {
            @Override
            public void connected(SubscribingConnection connection, Connack connack) {
                List<String> filters = sessions.filters(key);
                boolean shared = sessions.hasOtherMembers(key, broker.server())
                        || clientId.equals(broker.link().clientid());
                if (shared && !filters.isEmpty()) {
                    SupervisedConnection attempt = attempts.get(key);
                    connection.unsubscribe(
                            filters,
                            refusal -> runtime.loop().execute(() -> {
                                if (refusal != null) {
                                    log.warn(
                                            "{} refused to unsubscribe {} of a removed bridge: {}",
                                            broker.displayName(),
                                            Printable.of(String.join(", ", filters)),
                                            refusal.getMessage());
                                }
                                if (Objects.equals(attempt, attempts.get(key))) {
                                    finish(key);
                                }
                            }));
                } else {
                    finish(key);
                }
            }

            @Override
            public void disconnected(RemoteException reason) {
                // Nothing to do: the SupervisedConnection reconnects.
            }
        };
        return SupervisedConnection.subscribing(
                new ConnectionLog("end of session " + clientId, runtime.loop()::nanoTime),
                runtime.loop(),
                runtime.network().nextIoThread(),
                () -> ConnectionSettings.ofReceiver(
                        broker,
                        clientId,
                        sessions.hasOtherMembers(key, broker.server()) ? broker.sessionExpiry() : Duration.ZERO),
                new StoredSessionMember(key, broker.server(), sessions, TopicFilters.NONE),
                ReceiveBudget.unlimited(),
                new BackOff(runtime.network().random()),
                ended,
                SessionCleanup::discard);
    }

    private void finish(String key) {
        cancel(key);
        sessions.ended(key);
    }

    /**
     * Acknowledges messages without storing them, because their session is being ended. If they stayed unacknowledged,
     * they would block the other bridges that share it.
     */
    private static void discard(SubscribingConnection connection, List<InboundPublish> messages) {
        messages.stream()
                .filter(message -> message.qos() != Qos.AT_MOST_ONCE)
                .forEach(message -> connection.acknowledge(message.packetId(), message.qos()));
    }

    /** Cancels all attempts; the entries stay stored. */
    public void stop() {
        attempts.values().forEach(SupervisedConnection::stop);
        attempts.clear();
    }
}
