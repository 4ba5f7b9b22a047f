package dev.mqttdq.mqtt.shared;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Will;
import io.netty.channel.EventLoop;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets several publishers and subscribers (<i>users</i>) share one {@link BrokerConnection} at a time, for brokers that
 * count connections or bind a client ID to a device. The first user opens it and the last one closes it. When it ends,
 * every user is notified and joins again after its own back-off.
 *
 * <p>Limits and deadlines belong to the connection, inbound flow control to its {@link SharedSession}, and the will to
 * this class. Belongs to one I/O thread.
 */
public final class SharedConnection {

    /**
     * The removal of the will is delayed this long. If the status messages are only being reconfigured, they set their
     * will again within this time, which saves a reconnect.
     */
    private static final long WILL_REMOVAL_SECONDS = 5;

    private final BrokerConnection.Services services;
    private final EventLoop thread;
    private final Set<ConnectionUser> users = new LinkedHashSet<>();

    /** The IDs of the subscribers that have been told that the broker has started a new session; null if it has not. */
    private @Nullable Set<String> informed;

    /** The IDs of the subscribers that have been told of the last unanswered CONNECT; null if there was none. */
    private @Nullable Set<String> warned;

    private @Nullable Will will;
    private volatile @Nullable Attempt attempt;

    public SharedConnection(BrokerConnection.Services services, EventLoop thread) {
        this.services = services;
        this.thread = thread;
    }

    /** Runs a task on the connection's thread, after the current one. */
    public void execute(Runnable task) {
        thread.execute(task);
    }

    /** Like {@link #execute}, but runs the task immediately if the caller is on that thread. */
    void executeNow(Runnable task) {
        if (thread.inEventLoop()) {
            task.run();
        } else {
            thread.execute(task);
        }
    }

    /** Whether the connection is open, with broker settings that are compatible with the given ones. Thread-safe. */
    public boolean isConnectedLike(ConnectionSettings settings) {
        Attempt current = attempt;
        return current != null && current.connack != null && current.settings.serves(settings.broker());
    }

    /** Thread-safe. */
    boolean awaitsSession() {
        Attempt current = attempt;
        return current != null && current.connack == null && current.connection.awaitsSession();
    }

    /** Call it on the connection's thread. */
    void expectSession() {
        Attempt current = attempt;
        if (current != null) {
            current.connection.expectSession();
        }
    }

    /** The server of the current connection or attempt; null if there is none. Thread-safe. */
    @Nullable
    ServerAddress server() {
        Attempt current = attempt;
        return current == null ? null : current.settings.server();
    }

    /** The will is part of CONNECT, so a change takes a reconnect. */
    public void setWill(@Nullable Will wanted) {
        will = wanted;
        if (wanted == null) {
            thread.schedule(this::applyWill, WILL_REMOVAL_SECONDS, TimeUnit.SECONDS);
        } else {
            applyWill();
        }
    }

    private void applyWill() {
        Attempt current = attempt;
        if (current != null && !Objects.equals(current.settings.will(), will)) {
            String why = "to change the will";
            var unused = current.connection.finishExchanges(why).thenRun(() -> {
                if (attempt == current) {
                    reconnect(why);
                }
            });
        }
    }

    void join(ConnectionUser user) {
        Attempt current = attempt;
        if (current != null && !user.accepts(current.settings)) {
            reconnect("with changed settings");
            current = null;
        }
        users.add(user);
        if (current == null) {
            current = new Attempt(user.settings.withWill(will));
            attempt = current;
            current.connection.connect();
        } else if (current.connack != null) {
            user.connected(current.connection, current.session, current.connack);
        }
    }

    void leave(ConnectionUser user) {
        if (!users.remove(user)) {
            return;
        }
        user.left();
        Attempt last = attempt;
        if (users.isEmpty() && last != null) {
            last.discard().disconnect();
        } else if (last != null && last.finishingFor.containsKey(user)) {
            // This user began a planned reconnect, so the connection carries no more messages. No other user would
            // replace it.
            reconnect(last.finishingFor.get(user));
        }
    }

    CompletableFuture<?> finishExchanges(ConnectionUser user, String why) {
        Attempt current = attempt;
        if (current == null || !users.contains(user)) {
            return CompletableFuture.completedFuture(null);
        }
        current.finishingFor.put(user, why);
        return current.connection.finishExchanges(why);
    }

    /**
     * Handles a user that considers the connection broken. An established connection is then closed for all users;
     * during an attempt, the user only leaves.
     */
    void abort(ConnectionUser user) {
        Attempt current = attempt;
        if (current == null || current.connack == null || !users.remove(user)) {
            leave(user);
            return;
        }
        current.discard().abort();
        user.left();
        notifyUsers(new RemoteException(
                RemoteException.Reason.CONNECTION_LOST,
                "connection lost: the broker did not respond in time, or the connection failed"));
    }

    /**
     * Returns whether the subscriber's session was resumed. That is false once for each subscriber after the broker has
     * started a new session.
     */
    boolean resumeSession(String member) {
        return informed == null || !informed.add(member);
    }

    /** Returns true once for each member after an attempt that may have started a new session unnoticed. */
    boolean doubtSession(String member) {
        return warned != null && warned.add(member);
    }

    private void reconnect(String why) {
        Attempt last = attempt;
        if (last != null) {
            last.discard().disconnect();
            notifyUsers(RemoteException.ownReconnect(why));
        }
    }

    private void notifyUsers(RemoteException reason) {
        List<ConnectionUser> former = List.copyOf(users);
        users.clear();
        former.forEach(user -> user.disconnected(reason));
    }

    /** One connection, from the first attempt to its close. */
    private final class Attempt implements ConnectionListener<BrokerConnection> {

        private final ConnectionSettings settings;
        private final SharedSession session;
        private final BrokerConnection connection;
        /** The users that have begun a planned reconnect, and their reasons. */
        private final Map<ConnectionUser, String> finishingFor = new HashMap<>();

        private volatile @Nullable Connack connack;
        private @Nullable Future<?> ticks;

        Attempt(ConnectionSettings settings) {
            this.settings = settings;
            session = new SharedSession(
                    !settings.sessionExpiry().isZero(),
                    thread,
                    () -> reconnect("so that the broker redelivers unacknowledged messages"));
            connection = new BrokerConnection(settings, services, thread, session.budget(), this, session);
        }

        @Override
        public void connected(BrokerConnection accepted, Connack limits) {
            connack = limits;
            if (!limits.sessionPresent()) {
                informed = new HashSet<>();
            }
            session.open(accepted);
            ticks = thread.scheduleWithFixedDelay(
                    () -> session.tick(accepted.awaitsResponse()), 1, 1, TimeUnit.SECONDS);
            List.copyOf(users).forEach(user -> user.connected(accepted, session, limits));
        }

        @Override
        public void disconnected(RemoteException reason) {
            // A planned close can end after the connection has been replaced for another reason.
            if (attempt == this) {
                discard();
                notifyUsers(reason);
            }
        }

        BrokerConnection discard() {
            attempt = null;
            if (connection.mayHaveStartedSession()) {
                warned = new HashSet<>();
            }
            session.close();
            if (ticks != null) {
                ticks.cancel(false);
            }
            return connection;
        }
    }
}
