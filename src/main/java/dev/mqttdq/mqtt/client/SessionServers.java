package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.Network.IoThread;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the server for a bridge's source session, in which it subscribes, when the broker has fallback servers. A
 * message that a fallback server has queued for the session is delivered soon or never, so that it cannot arrive much
 * later and out of order:
 *
 * <ul>
 *   <li>After an outage or a restart, the session first returns to the fallback server, which may have kept messages.
 *   <li>Once the session is at another server, the one at the fallback is ended. It would otherwise collect messages
 *       and deliver them at the next failover.
 * </ul>
 *
 * <p>The servers may be nodes of a cluster, with one session between them. A session is therefore ended only if its
 * client ID was connected to both servers at once, which no cluster allows (MQTT-3.1.4-3). Belongs to the session's
 * loop.
 */
public final class SessionServers {

    private static final Logger log = LoggerFactory.getLogger(SessionServers.class);

    /**
     * The wait before a {@link Cleanup}. It lets the session receive its backlog first, because in a cluster the
     * cleanup interrupts the session's connection.
     */
    private static final Duration CLEANUP_DELAY = Duration.ofSeconds(10);

    /** A cluster closes the earlier connection of a client ID well within this time. */
    private static final Duration COEXISTENCE = Duration.ofSeconds(5);

    private final BrokerSettings broker;
    private final ClientRuntime runtime;
    private final SerialLoop loop;
    private final IoThread ioThread;
    private final Failover failover;
    private final BackOff retries;
    private final Consumer<List<ServerAddress>> save;

    /** The server of the last connection, followed by the fallback servers at which a session is left. */
    private final List<ServerAddress> servers;

    /** Whether the last server is a fallback that may hold messages for this session. */
    private boolean resumesAtFallback;

    private @Nullable SubscribingConnection connection;
    private @Nullable Cleanup cleanup;

    /**
     * @param stored what {@code save} has last received; empty for a session that has used only the primary server
     */
    public SessionServers(
            BrokerSettings broker,
            ClientRuntime runtime,
            List<ServerAddress> stored,
            Consumer<List<ServerAddress>> save) {
        this.broker = broker;
        this.runtime = runtime;
        this.save = save;
        loop = runtime.loop();
        ioThread = runtime.network().nextIoThread();
        failover = ioThread.watch(broker).failover();
        retries = new BackOff(
                CLEANUP_DELAY, Duration.ofMinutes(1), runtime.network().random());
        servers = new ArrayList<>(stored.isEmpty() ? List.of(broker.broker()) : stored);
        resumesAtFallback = keepsMessages(last());
        if (resumesAtFallback) {
            failover.restore(last());
        }
    }

    /** The server of the last connection, also of an earlier process. */
    public ServerAddress last() {
        return servers.get(0);
    }

    private boolean keepsMessages(ServerAddress server) {
        return !server.equals(broker.broker()) && !broker.sessionExpiry().isZero();
    }

    /** Chooses the server of the next attempt. */
    public ServerAddress next() {
        if (resumesAtFallback && !failover.hasFailed(last())) {
            return last();
        }
        ServerAddress next = failover.server(broker);
        if (cleanup != null && cleanup.settings.server().equals(next)) {
            // The session is needed there again.
            cleanup.close();
        }
        return next;
    }

    /** @param settings those of the session */
    public void connected(SubscribingConnection accepted, ConnectionSettings settings) {
        connection = accepted;
        ServerAddress server = accepted.server();
        // A server that is no longer current gets only this one connection, to collect the messages that it has kept.
        resumesAtFallback = keepsMessages(server) && server.equals(failover.server(broker));
        if (!server.equals(last())) {
            servers.removeIf(earlier -> earlier.equals(server) || !keepsMessages(earlier));
            servers.add(0, server);
            retries.reset();
        }
        // The list is saved even if the server is the same, so that servers that were removed from the configuration
        // disappear from it.
        save.accept(servers);
        scheduleCleanup(accepted, settings.passive());
    }

    /** @param reason null if the session was stopped */
    public void disconnected(@Nullable RemoteException reason) {
        boolean hasLeft = connection != null && reason != null && reason.isOwnReconnect();
        boolean isUnreachable = connection == null && reason != null && !reason.isOwnReconnect();
        if ((hasLeft || isUnreachable) && !last().equals(failover.server(broker))) {
            resumesAtFallback = false;
        }
        connection = null;
        if (cleanup == null) {
            return;
        }
        if (reason != null && reason.closer() != Disconnect.Closer.THIS_SIDE) {
            cleanup.sessionWasInterrupted();
        } else {
            cleanup.close();
        }
    }

    private void scheduleCleanup(SubscribingConnection open, ConnectionSettings settings) {
        if (servers.size() == 1) {
            return;
        }
        loop.schedule(retries.next(), () -> {
            if (open != connection || servers.size() == 1) {
                return;
            }
            if (cleanup == null && runtime.lease().problem() == null && last().equals(failover.server(broker))) {
                // Takes the servers in turn, so that an unreachable one does not block the others.
                ServerAddress server = servers.remove(1);
                servers.add(server);
                cleanup = new Cleanup(open, settings.at(server));
            }
            scheduleCleanup(open, settings);
        });
    }

    /**
     * One attempt to end the session at a fallback server. It first opens a connection there (the <i>visit</i>) that
     * resumes that session and acknowledges nothing. If the session's own connection survives that, the servers are
     * independent, and a second connection with a clean start ends the session.
     */
    private final class Cleanup implements ConnectionListener<BrokerConnection> {

        private final SubscribingConnection session;
        private final ConnectionSettings settings;
        private BrokerConnection visit;
        private boolean accepted;
        private boolean ending;

        Cleanup(SubscribingConnection session, ConnectionSettings settings) {
            this.session = session;
            this.settings = ioThread.watch(broker).observing(settings);
            visit = ioThread.dedicated(this.settings, this);
            visit.connect();
        }

        /** The step runs on the loop, unless this attempt has ended by then. */
        private Runnable unlessClosed(Runnable step) {
            return () -> loop.execute(() -> {
                if (cleanup == this) {
                    step.run();
                }
            });
        }

        @Override
        public void connected(BrokerConnection ignored, Connack connack) {
            unlessClosed(this::visitAccepted).run();
        }

        private void visitAccepted() {
            accepted = true;
            if (ending) {
                log.info(
                        "{}: ended the session '{}' at {}",
                        broker.key(),
                        Printable.of(settings.clientId()),
                        settings.server());
                finish();
            } else if (session != connection) {
                sessionWasInterrupted();
            } else {
                loop.schedule(COEXISTENCE, unlessClosed(() -> session.ping(unlessClosed(this::endSession))));
                loop.schedule(COEXISTENCE.plus(broker.connectTimeout()), unlessClosed(this::close));
            }
        }

        private void endSession() {
            if (session == connection) {
                ending = true;
                visit.disconnect();
                visit = ioThread.dedicated(settings.withSessionExpiry(Duration.ZERO), this);
                visit.connect();
            }
        }

        /**
         * Handles a close of the session's own connection by its server. If the visit still answers a ping, the link
         * works, so the visit has taken the session over.
         */
        void sessionWasInterrupted() {
            if (accepted && !ending) {
                visit.ping(unlessClosed(this::keepSharedSession));
            }
        }

        private void keepSharedSession() {
            log.info(
                    "{}: the session '{}' was taken over by a test at {}, so the servers share it and it is kept",
                    broker.key(),
                    Printable.of(settings.clientId()),
                    settings.server());
            finish();
        }

        private void finish() {
            if (!settings.server().equals(last())) {
                servers.remove(settings.server());
                save.accept(servers);
            }
            close();
        }

        @Override
        public void disconnected(RemoteException reason) {
            unlessClosed(this::close).run();
        }

        void close() {
            cleanup = null;
            visit.disconnect();
        }
    }
}
