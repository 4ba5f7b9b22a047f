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
import org.jspecify.annotations.Nullable;

/**
 * Tests a broker's servers for a {@link Failover}, on connections that carry no messages. These have a client ID of
 * their own, because the servers may be nodes of one cluster, where the bridge's ID would take its session over. A
 * server that refuses that ID is tried again with the bridge's.
 *
 * <p>A server has failed if an attempt at it fails while another server keeps responding promptly. The other server is
 * pinged from before that attempt until after it, so an outage of the link at any moment voids the check. The same
 * applies to a connection on which the server answers nothing.
 *
 * <p>Belongs to the I/O thread.
 */
final class ServerCheck {

    private static final Duration PING_INTERVAL = Duration.ofSeconds(1);

    /** Learns what the check finds out about each server. */
    interface Listener {
        void accepted(ServerAddress server);

        void failed(ServerAddress server, RemoteException cause);

        /** Whether the requests are pings. Some brokers ignore those, and others refuse the alternative. */
        boolean usesPings();

        /** A request has got no response, so the next check should use the other kind. */
        void unanswered();

        /** No other server has accepted a connection, although the link to one of them works. */
        void noneAccepted();

        /** Called once, before any result. */
        void ended();
    }

    /** Another server that is being pinged, and since when. */
    private record Candidate(BrokerConnection connection, Duration timeout, long sinceNanos) {}

    private final IoThread ioThread;
    private final Listener listener;
    private final ConnectionSettings settings;
    private final ServerAddress current;
    private final Lease lease;
    private final boolean usesPings;
    private final List<BrokerConnection> connections = new ArrayList<>();
    private @Nullable Candidate watched;
    private int requests;
    private int responses;
    private boolean ended;

    /** Whether the last attempt has the client ID of a bridge, and not that of a check. */
    private boolean usesOwnId;

    /**
     * @param user the settings of a connection or attempt at the current server
     * @param number counts the checks, which vary the server's address
     */
    ServerCheck(IoThread ioThread, ConnectionSettings user, Lease lease, int number, Listener listener) {
        this.listener = listener;
        this.ioThread = ioThread;
        this.lease = lease;
        usesPings = listener.usesPings();
        current = user.server();
        ConnectionSettings passive = sessionOf(user).passive();
        settings = passive.with(passive.options().withRotation(number));
    }

    /**
     * Returns the settings for the check's connections. Some brokers keep one session for each account, whatever the
     * client ID. So if a bridge subscribes at the broker, these settings request a persistent session like that bridge,
     * and cannot discard its session.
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

    void cancel() {
        if (!ended) {
            ended = true;
            connections.forEach(BrokerConnection::disconnect);
            listener.ended();
        }
    }

    /** The primary server works if it accepts a connection, and then answers a request. */
    void tryPrimary(Runnable works, Runnable fails) {
        ServerAddress primary = settings.broker().broker();
        Consumer<BrokerConnection> accepted = connection -> {
            if (usesOwnId) {
                // In a cluster, this connection has displaced the bridge's, which would soon displace it in turn.
                endWith(works);
                return;
            }
            request(connection, () -> endWith(works));
            ioThread.schedule(settings.broker().connectTimeout(), () -> {
                if (!ended) {
                    String cause = "timeout: no response after CONNACK";
                    listener.unanswered();
                    listener.failed(primary, new RemoteException(RemoteException.Reason.TIMEOUT, cause));
                    endWith(fails);
                }
            });
        };
        connect(primary, accepted, cause -> endWith(fails), () -> endWith(fails));
    }

    private void endWith(Runnable result) {
        if (!ended) {
            cancel();
            result.run();
        }
    }

    /**
     * Looks for another server to replace the current one.
     *
     * @param found receives the first server that works, and the current one's failure; it is called only if the check
     *     proves that the current server has failed
     */
    void findReplacement(BiConsumer<ServerAddress, RemoteException> found) {
        connectToAnother(candidate -> {
            keepPinging(candidate);
            ServerAddress next = candidate.connection.server();
            connect(
                    current,
                    connection -> cancel(),
                    cause -> ping(candidate, () -> endWith(() -> found.accept(next, cause))),
                    this::cancel);
        });
    }

    /** @param found receives the first other server that accepts a connection, if any */
    void findAnother(Consumer<ServerAddress> found) {
        connectToAnother(candidate -> endWith(() -> found.accept(candidate.connection.server())));
    }

    /** Keeps pinging another server, until {@link #confirmWatch} or a late response ends the check. */
    void watchAnother() {
        connectToAnother(candidate -> {
            watched = candidate;
            keepPinging(candidate);
        });
    }

    /** @param found receives the watched server, if it has kept responding from this time until now */
    void confirmWatch(long sinceNanos, Consumer<ServerAddress> found) {
        Candidate candidate = watched;
        if (candidate != null && candidate.sinceNanos - sinceNanos <= 0) {
            ping(candidate, () -> endWith(() -> found.accept(candidate.connection.server())));
        }
    }

    private void connectToAnother(Consumer<Candidate> accepted) {
        List<ServerAddress> others = new ArrayList<>(settings.broker().servers());
        others.removeIf(current::equals);
        tryCandidates(others, accepted);
    }

    private void tryCandidates(List<ServerAddress> servers, Consumer<Candidate> accepted) {
        if (servers.isEmpty()) {
            if (!ended && connections.stream().anyMatch(BrokerConnection::hasReachedServer)) {
                listener.noneAccepted();
            }
            cancel();
            return;
        }
        long startedAtNanos = ioThread.nanoTime();
        connect(
                servers.get(0),
                connection -> accepted.accept(candidate(connection, startedAtNanos)),
                cause -> tryCandidates(servers.subList(1, servers.size()), accepted),
                this::cancel);
    }

    private Candidate candidate(BrokerConnection connection, long startedAtNanos) {
        long now = ioThread.nanoTime();
        // A response is expected within about twice the connect time, which includes at least two round trips. The
        // timeout is capped, because the connect may also have waited for the link.
        Duration timeout = Collections.min(List.of(
                Duration.ofNanos(now - startedAtNanos).multipliedBy(2).plus(PING_INTERVAL),
                settings.broker().connectTimeout().dividedBy(2)));
        return new Candidate(connection, timeout, now);
    }

    private void keepPinging(Candidate candidate) {
        ioThread.schedule(PING_INTERVAL, () -> {
            if (!ended) {
                ping(candidate, () -> keepPinging(candidate));
            }
        });
    }

    /** Pings the candidate, and cancels the check unless the response arrives in time. */
    private void ping(Candidate candidate, Runnable answered) {
        int request = ++requests;
        request(candidate.connection, () -> {
            responses++;
            if (!ended) {
                answered.run();
            }
        });
        ioThread.schedule(candidate.timeout, () -> {
            if (responses < request && !ended) {
                listener.unanswered();
                cancel();
            }
        });
    }

    private void request(BrokerConnection connection, Runnable answered) {
        if (usesPings) {
            connection.ping(answered);
        } else {
            connection.unsubscribe(List.of(SubscribingConnection.UNUSED_FILTER), refusal -> answered.run());
        }
    }

    /** @param lost runs if the connection is closed after it was accepted */
    private void connect(
            ServerAddress server,
            Consumer<BrokerConnection> accepted,
            Consumer<RemoteException> failed,
            Runnable lost) {
        ConnectionSettings ownId = settings.at(server);
        Consumer<RemoteException> report = cause -> {
            listener.failed(server, cause);
            failed.accept(cause);
        };
        if (settings.broker().link().clientid() != null) {
            new Attempt(accepted, report, lost).start(ownId);
            return;
        }
        Consumer<RemoteException> retryIfRefused = cause -> {
            if (cause.isRefusedConnect()) {
                new Attempt(accepted, report, lost).start(ownId);
            } else {
                report.accept(cause);
            }
        };
        ConnectionSettings probe = ownId.withClientId(settings.probeClientId());
        if (!ioThread.watch(settings.broker()).loginLimit().mayHaveOneSession(settings.broker())) {
            // A session that is left behind could count against a quota, as it does at Azure Event Grid.
            probe = probe.withSessionExpiry(Duration.ZERO);
        }
        new Attempt(accepted, retryIfRefused, lost).start(probe);
    }

    private final class Attempt implements ConnectionListener<BrokerConnection> {

        private final Consumer<BrokerConnection> onAccepted;
        private final Consumer<RemoteException> onFailed;
        private final Runnable onLost;
        private boolean accepted;

        Attempt(Consumer<BrokerConnection> onAccepted, Consumer<RemoteException> onFailed, Runnable onLost) {
            this.onAccepted = onAccepted;
            this.onFailed = onFailed;
            this.onLost = onLost;
        }

        void start(ConnectionSettings target) {
            usesOwnId = target.clientId().equals(settings.clientId());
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
            listener.accepted(connection.server());
            onAccepted.accept(connection);
        }

        @Override
        public void disconnected(RemoteException reason) {
            if (accepted) {
                listener.unanswered();
                onLost.run();
            } else {
                onFailed.accept(reason);
            }
        }
    }
}
