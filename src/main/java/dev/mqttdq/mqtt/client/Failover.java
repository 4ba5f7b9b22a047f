package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.client.Network.IoThread;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses which of a broker's servers, the primary or a fallback, all its connections use. A failure does not switch
 * servers, because the site's own link may be the cause; it only starts a {@link ServerCheck}. While a fallback server
 * is current, the primary is checked at the interval of {@code primary_retry_s}, and at once after an outage.
 *
 * <p>The {@link SupervisedConnection}s report to it and poll it, so nothing is checked for a broker that is no longer
 * used. Thread-safe; the checks belong to one I/O thread.
 */
final class Failover {

    private static final Logger log = LoggerFactory.getLogger(Failover.class);

    /** Bounds the checks when attempts fail in quick succession, as they do at the local broker. */
    private static final Duration MIN_CHECK_INTERVAL = Duration.ofSeconds(1);

    /** The time that a failed primary server gets to restart. The disk can wait, and a switch has its own risks. */
    private static final Duration RESTART_TIME = Duration.ofSeconds(30);

    /** Covers a reconnect and the longest timeout of the new connection. */
    private static final Duration MAX_STALL_WATCH = Duration.ofMinutes(10);

    private static final Duration MAX_RETURN_INTERVAL = Duration.ofHours(1);
    private static final int MAX_DOUBLINGS = 12;

    /** What it is doing. Each activity begins and ends in {@link #IDLE}. */
    private enum Activity {
        IDLE,
        /** An attempt has failed, and is repeated while another server is watched. */
        CHECKING_FAILURE,
        /** The primary server has failed, and is checked again after its {@link #RESTART_TIME}. */
        AWAITING_RESTART,
        /** A request has timed out. Another server is watched until the next connection progresses or stalls too. */
        WATCHING_STALL,
        /** The server has asked its clients to use another one. */
        FOLLOWING_REDIRECT,
        CHECKING_PRIMARY
    }

    private final IoThread ioThread;

    /** Null while the primary server is current. */
    private volatile @Nullable ServerAddress fallback;

    /** Whether the fallback server has been unreachable since the last check of the primary. */
    private volatile boolean hadOutage;

    private volatile boolean hasConnected;
    private volatile Activity activity = Activity.IDLE;

    /** How often the primary server has accepted connections and then not served them, since it last did. */
    private final AtomicInteger failedReturns = new AtomicInteger();

    /** The last failure of each server, until it accepts a connection or the primary is in use and works. */
    private final Map<ServerAddress, String> failures = new ConcurrentHashMap<>();

    // These belong to the I/O thread.
    private final Map<ServerAddress, RepeatedWarning> failureLogs = new HashMap<>();
    private @Nullable ServerCheck check;
    private long nextFailureCheckNanos;
    private long nextPrimaryCheckNanos;

    /**
     * Delays the checks while they reach other servers in vain. Each costs a handshake with every server, and a
     * {@code deadline} would start one every few seconds.
     */
    private final BackOff searchBackOff = BackOff.ofServerCheck();

    private long nextSearchNanos;

    /** Counts the activities, so that a timer can tell whether its own is still running. */
    private int activities;

    private int checks;
    private boolean usesPings = true;

    Failover(IoThread ioThread) {
        this.ioThread = ioThread;
        nextFailureCheckNanos = ioThread.nanoTime();
        nextSearchNanos = nextFailureCheckNanos;
    }

    ServerAddress server(BrokerSettings broker) {
        ServerAddress current = fallback;
        return current != null && broker.servers().contains(current) ? current : broker.broker();
    }

    private boolean usesFallback(BrokerSettings broker) {
        return !server(broker).equals(broker.broker());
    }

    private boolean isCurrent(ConnectionSettings connection) {
        return connection.server().equals(server(connection.broker()));
    }

    /** Continues at the fallback server of an earlier process, unless this process is already connected. */
    void restore(ServerAddress server) {
        if (!hasConnected) {
            hadOutage = true;
            fallback = server;
        }
    }

    /** Whether a check of the primary server is due before the backlog of an outage is sent to the fallback. */
    boolean awaitsPrimaryCheck(BrokerSettings broker) {
        return hadOutage && usesFallback(broker) && broker.link().returnsToPrimary();
    }

    /** A server has accepted a connection. */
    void accepted(BrokerSettings broker, ServerAddress server) {
        hasConnected = true;
        ioThread.execute(() -> {
            serverWorks(server);
            if (!usesFallback(broker)) {
                // An edit may have removed the fallback server. Adding it again must not make it current.
                fallback = null;
                failures.clear();
            }
            boolean doubtsServer = activity == Activity.CHECKING_FAILURE || activity == Activity.AWAITING_RESTART;
            if (doubtsServer && server.equals(server(broker))) {
                stop();
            }
        });
    }

    private void serverWorks(ServerAddress server) {
        failures.remove(server);
        searchBackOff.reset();
        nextSearchNanos = ioThread.nanoTime();
    }

    /** A connection with these settings has carried a message. Called for each one, so it is usually a no-op. */
    void progressed(ConnectionSettings connection) {
        if (activity == Activity.WATCHING_STALL || (failedReturns.get() > 0 && fallback == null)) {
            ioThread.execute(() -> {
                if (isCurrent(connection) && activity == Activity.WATCHING_STALL) {
                    stop();
                }
                if (connection.server().equals(connection.broker().broker())) {
                    failedReturns.set(0);
                }
            });
        }
    }

    /** An attempt with these settings has failed. */
    void attemptFailed(ConnectionSettings attempt, RemoteException cause, Lease lease) {
        ioThread.execute(() -> {
            if (!isCurrent(attempt)) {
                return;
            }
            // The connections have logged this one.
            failures.put(attempt.server(), describe(attempt.server(), cause));
            // A primary that has failed after a return gets no extra check.
            hadOutage = failedReturns.get() == 0;
            if (activity == Activity.CHECKING_PRIMARY || activity == Activity.WATCHING_STALL) {
                stop();
            }
            boolean isSearchDue = ioThread.nanoTime() - nextSearchNanos >= 0;
            if (activity == Activity.IDLE && isSearchDue && takeCheckPermit()) {
                checkFailure(attempt, lease, ioThread.nanoTime());
            }
        });
    }

    private void checkFailure(ConnectionSettings attempt, Lease lease, long failingSinceNanos) {
        BrokerSettings broker = attempt.broker();
        Duration restartTime =
                Collections.min(List.of(RESTART_TIME, broker.link().primaryRetry()));
        beginCheck(Activity.CHECKING_FAILURE, attempt, lease).findReplacement((next, cause) -> {
            Duration remaining = restartTime.minusNanos(ioThread.nanoTime() - failingSinceNanos);
            if (usesFallback(broker) || remaining.compareTo(Duration.ZERO) <= 0) {
                failOver(attempt, next, cause);
                return;
            }
            begin(Activity.AWAITING_RESTART);
            stopAfter(remaining, () -> checkFailure(attempt, lease, failingSinceNanos));
        });
    }

    /**
     * A connection has been closed because the server did not answer a request in time.
     *
     * @param idleSinceNanos when it was accepted, if it has carried no message since; otherwise null
     */
    void stalled(ConnectionSettings connection, @Nullable Long idleSinceNanos, RemoteException cause, Lease lease) {
        ioThread.execute(() -> {
            if (!isCurrent(connection)) {
                return;
            }
            if (activity == Activity.WATCHING_STALL && idleSinceNanos != null) {
                Objects.requireNonNull(check).confirmWatch(idleSinceNanos, next -> leave(connection, next, cause));
            } else if (activity == Activity.IDLE && takeCheckPermit()) {
                beginCheck(Activity.WATCHING_STALL, connection, lease).watchAnother();
                stopAfter(MAX_STALL_WATCH, () -> {});
            }
        });
    }

    /** The server has told a connection or an attempt to use another server. */
    void redirected(ConnectionSettings connection, RemoteException cause, Lease lease) {
        ioThread.execute(() -> {
            if (isCurrent(connection) && activity != Activity.FOLLOWING_REDIRECT && takeCheckPermit()) {
                stop();
                beginCheck(Activity.FOLLOWING_REDIRECT, connection, lease)
                        .findAnother(next -> leave(connection, next, cause));
            }
        });
    }

    /** Leaves a server that may still accept connections, and so would pass the check for a return. */
    private void leave(ConnectionSettings connection, ServerAddress next, RemoteException cause) {
        if (!usesFallback(connection.broker())) {
            failedReturns.incrementAndGet();
        }
        failOver(connection, next, cause);
    }

    private void failOver(ConnectionSettings failed, ServerAddress next, RemoteException cause) {
        String why = describe(failed.server(), cause);
        log.warn(
                "{}: switching to {}, because {} has failed ({})",
                failed.broker().key(),
                next,
                failed.server(),
                why);
        failures.put(failed.server(), why);
        choose(failed.broker(), next);
    }

    /** Checks the primary server if that is due. Call it often while a connection with these settings is open. */
    void poll(ConnectionSettings open, Lease lease) {
        BrokerSettings broker = open.broker();
        if (!usesFallback(broker) || !broker.link().returnsToPrimary()) {
            return;
        }
        ioThread.execute(() -> {
            boolean due = hadOutage || ioThread.nanoTime() - nextPrimaryCheckNanos >= 0;
            if (!due || !usesFallback(broker)) {
                return;
            }
            if (activity == Activity.IDLE) {
                Runnable works = () -> {
                    log.info("{}: returning to the primary server {}", broker.key(), broker.broker());
                    choose(broker, broker.broker());
                };
                beginCheck(Activity.CHECKING_PRIMARY, open, lease)
                        .tryPrimary(works, () -> choose(broker, server(broker)));
            }
        });
    }

    private void choose(BrokerSettings broker, ServerAddress server) {
        // The first failure is not that of a return, so the doubling starts with the second.
        int doublings = Math.min(Math.max(0, failedReturns.get() - 1), MAX_DOUBLINGS);
        Duration configured = broker.link().primaryRetry();
        Duration doubled = Collections.min(List.of(configured.multipliedBy(1L << doublings), MAX_RETURN_INTERVAL));
        nextPrimaryCheckNanos = ioThread.nanoTime()
                + Collections.max(List.of(configured, doubled)).toNanos();
        fallback = server.equals(broker.broker()) ? null : server;
        hadOutage = false;
    }

    private boolean takeCheckPermit() {
        long now = ioThread.nanoTime();
        if (now - nextFailureCheckNanos < 0) {
            return false;
        }
        nextFailureCheckNanos = now + MIN_CHECK_INTERVAL.toNanos();
        return true;
    }

    private void begin(Activity next) {
        if (activity != Activity.IDLE) {
            throw new IllegalStateException("bug: a failover cannot go from " + activity + " to " + next);
        }
        activity = next;
        activities++;
    }

    private ServerCheck beginCheck(Activity next, ConnectionSettings user, Lease lease) {
        begin(next);
        check = new ServerCheck(ioThread, user, lease, checks++, new ServerCheck.Listener() {
            @Override
            public void accepted(ServerAddress server) {
                serverWorks(server);
            }

            @Override
            public void failed(ServerAddress server, RemoteException cause) {
                checkFailed(user.broker(), server, cause);
            }

            @Override
            public boolean usesPings() {
                return usesPings;
            }

            @Override
            public void unanswered() {
                usesPings = !usesPings;
            }

            @Override
            public void noneAccepted() {
                nextSearchNanos = ioThread.nanoTime() + searchBackOff.next().toNanos();
            }

            @Override
            public void ended() {
                check = null;
                activity = Activity.IDLE;
            }
        });
        return check;
    }

    private void checkFailed(BrokerSettings broker, ServerAddress server, RemoteException cause) {
        String why = describe(server, cause);
        if (!why.equals(failures.put(server, why)) && !server.equals(server(broker))) {
            failureLogs
                    .computeIfAbsent(server, any -> new RepeatedWarning(ioThread::nanoTime))
                    .warn(log, "{}: cannot use the server {} ({})", broker.key(), server, why);
        }
    }

    private static String describe(ServerAddress server, RemoteException cause) {
        return String.valueOf(cause.getMessage()).replace(" at " + server, "");
    }

    private void stop() {
        if (check != null) {
            check.cancel();
        }
        activity = Activity.IDLE;
    }

    /** Ends the present activity after the delay, and then runs the task, unless the activity has ended by itself. */
    private void stopAfter(Duration delay, Runnable then) {
        int number = activities;
        ioThread.schedule(delay, () -> {
            if (number == activities && activity != Activity.IDLE) {
                stop();
                then.run();
            }
        });
    }

    /** @param connected whether a connection to the current server is open */
    List<Warning> warnings(BrokerSettings broker, boolean connected) {
        List<Warning> warnings = new ArrayList<>();
        if (connected && usesFallback(broker)) {
            String advice = "Repair the primary server. It is used again as soon as it responds";
            if (!broker.link().returnsToPrimary()) {
                advice = "To return to the primary server, set " + broker.key() + ".primary_retry_s above 0";
            }
            warnings.add(WarningKind.FALLBACK_SERVER.with(
                    "%s uses the fallback server %s instead of %s"
                            .formatted(broker.displayName(), server(broker), broker.broker()),
                    advice));
        }
        List<String> failed = new ArrayList<>();
        for (ServerAddress server : broker.servers()) {
            String why = failures.get(server);
            if (why != null) {
                failed.add(server + " (" + why + ")");
            }
        }
        if (!failed.isEmpty() && broker.servers().size() > 1) {
            warnings.add(WarningKind.SERVER_FAILED.with(
                    broker.displayName() + " cannot use " + String.join(" or ", failed),
                    "Check each server that is named. All of them get the same credentials and TLS settings"));
        }
        return warnings;
    }
}
