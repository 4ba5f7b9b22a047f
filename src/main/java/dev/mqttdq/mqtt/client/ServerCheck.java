package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.Network.IoThread;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Tests a broker's servers for a {@link Failover}, on connections that carry no messages. These have a client ID of
 * their own, because the servers may be nodes of one cluster, where the bridge's ID would take its session over. A
 * server that refuses that ID is tried again with the bridge's.
 *
 * <p>A server has failed if an attempt at it fails while another server keeps responding promptly. The other server is
 * pinged from before that attempt until after it, so an outage of the link at any moment voids the check.
 *
 * <p>Belongs to the I/O thread.
 */
final class ServerCheck {

    private static final Duration PING_INTERVAL = Duration.ofSeconds(1);

    private final IoThread ioThread;
    private final ConnectionSettings settings;
    private final ServerAddress current;
    private final Lease lease;
    private final int number;
    private final List<BrokerConnection> connections = new ArrayList<>();
    private int requests;
    private int responses;
    private boolean ended;

    /**
     * @param user the settings of a connection or attempt at the current server
     * @param number counts the checks, which vary the server's address and the kind of ping
     */
    ServerCheck(IoThread ioThread, ConnectionSettings user, Lease lease, int number) {
        this.ioThread = ioThread;
        this.lease = lease;
        this.number = number;
        current = user.server();
        ConnectionSettings passive = sessionOf(user).passive();
        settings = passive.with(passive.options().withRotation(number));
    }

    /**
     * Returns the settings for the check's connections. Some brokers keep one session for each account, whatever the
     * client ID. So if a bridge subscribes at the broker, the check requests a persistent session like that bridge, and
     * cannot discard its session.
     */
    private ConnectionSettings sessionOf(ConnectionSettings user) {
        BrokerSettings broker = user.broker();
        String exact = broker.link().clientid();
        if (exact != null) {
            return ConnectionSettings.ofReceiver(broker, exact, broker.sessionExpiry());
        }
        ConnectionSettings source = ioThread.watch(broker).loginLimit().sourceSession();
        return source == null ? user : ConnectionSettings.ofReceiver(broker, source.clientId(), broker.sessionExpiry());
    }

    boolean hasEnded() {
        return ended;
    }

    void cancel() {
        ended = true;
        connections.forEach(BrokerConnection::disconnect);
    }

    void tryPrimary(Runnable accepts, Runnable fails) {
        connect(settings.broker().broker(), connection -> endWith(accepts), cause -> endWith(fails));
    }

    private void endWith(Runnable result) {
        cancel();
        result.run();
    }

    /**
     * Looks for another server to replace the current one.
     *
     * @param found receives the first server that works, and the current one's failure; it is called only if the check
     *     proves that the current server has failed
     */
    void findReplacement(BiConsumer<ServerAddress, RemoteException> found) {
        List<ServerAddress> others = new ArrayList<>(settings.broker().servers());
        others.removeIf(current::equals);
        tryCandidates(others, found);
    }

    private void tryCandidates(List<ServerAddress> candidates, BiConsumer<ServerAddress, RemoteException> found) {
        if (candidates.isEmpty()) {
            cancel();
            return;
        }
        long startedAtNanos = ioThread.nanoTime();
        connect(
                candidates.get(0),
                candidate -> retryCurrent(candidate, Duration.ofNanos(ioThread.nanoTime() - startedAtNanos), found),
                cause -> tryCandidates(candidates.subList(1, candidates.size()), found));
    }

    private void retryCurrent(
            BrokerConnection candidate, Duration connectTime, BiConsumer<ServerAddress, RemoteException> found) {
        // A response is expected within about twice the connect time, which includes at least two round trips. The
        // timeout is capped, because the connect may also have waited for the link.
        Duration timeout = Collections.min(List.of(
                connectTime.multipliedBy(2).plus(PING_INTERVAL),
                settings.broker().connectTimeout().dividedBy(2)));
        keepPinging(candidate, timeout);
        connect(
                current,
                connection -> cancel(),
                cause -> ping(candidate, timeout, () -> endWith(() -> found.accept(candidate.server(), cause))));
    }

    private void keepPinging(BrokerConnection candidate, Duration timeout) {
        ioThread.schedule(PING_INTERVAL, () -> {
            if (!ended) {
                ping(candidate, timeout, () -> keepPinging(candidate, timeout));
            }
        });
    }

    /** Pings the candidate, and cancels the check unless the response arrives in time. */
    private void ping(BrokerConnection candidate, Duration timeout, Runnable answered) {
        int request = ++requests;
        Runnable respond = () -> {
            responses++;
            if (!ended) {
                answered.run();
            }
        };
        // Every second check uses another request, because some brokers ignore pings.
        if (number % 2 == 0) {
            candidate.ping(respond);
        } else {
            candidate.unsubscribe(List.of(SubscribingConnection.UNUSED_FILTER), refusal -> respond.run());
        }
        ioThread.schedule(timeout, () -> {
            if (responses < request) {
                cancel();
            }
        });
    }

    private void connect(ServerAddress server, Consumer<BrokerConnection> accepted, Consumer<RemoteException> failed) {
        ConnectionSettings ownId = settings.at(server);
        if (settings.broker().link().clientid() != null) {
            new Attempt(accepted, failed).start(ownId);
            return;
        }
        Consumer<RemoteException> retryIfRefused = cause -> {
            if (cause.isRefusedConnect()) {
                new Attempt(accepted, failed).start(ownId);
            } else {
                failed.accept(cause);
            }
        };
        new Attempt(accepted, retryIfRefused).start(ownId.withClientId(settings.probeClientId()));
    }

    /** One connection. The check ends without a result if it is lost after it was accepted. */
    private final class Attempt implements ConnectionListener<BrokerConnection> {

        private final Consumer<BrokerConnection> onAccepted;
        private final Consumer<RemoteException> onFailed;
        private boolean accepted;

        Attempt(Consumer<BrokerConnection> onAccepted, Consumer<RemoteException> onFailed) {
            this.onAccepted = onAccepted;
            this.onFailed = onFailed;
        }

        void start(ConnectionSettings target) {
            BrokerWatch watch = ioThread.watch(target.broker());
            if (lease.problem() != null || watch.loginLimit().isChecking()) {
                cancel();
                return;
            }
            BrokerConnection connection = ioThread.dedicated(watch.observing(target), this);
            connections.add(connection);
            connection.connect();
        }

        @Override
        public void connected(BrokerConnection connection, Connack connack) {
            accepted = true;
            onAccepted.accept(connection);
        }

        @Override
        public void disconnected(RemoteException reason) {
            if (accepted) {
                cancel();
            } else {
                onFailed.accept(reason);
            }
        }
    }
}
