package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.client.Network.IoThread;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses which of a broker's servers, the primary or a fallback, all its connections use. A failed attempt does not
 * switch servers, because the site's own link may be the cause; it only starts a {@link ServerCheck}. While a fallback
 * server is current, the primary is checked at the interval of {@code primary_retry_s}, and at once after an outage.
 *
 * <p>It has no timers: the {@link SupervisedConnection}s report to it and poll it, so nothing is checked for a broker
 * that is no longer used. Thread-safe; the checks belong to one I/O thread.
 */
final class Failover {

    private static final Logger log = LoggerFactory.getLogger(Failover.class);

    /** Bounds the checks when attempts fail in quick succession, as they do at the local broker. */
    private static final Duration MIN_CHECK_INTERVAL = Duration.ofSeconds(1);

    private final IoThread ioThread;

    /** Null while the primary server is current. */
    private volatile @Nullable ServerAddress fallback;

    /** Whether the fallback server has been unreachable since the last check of the primary. */
    private volatile boolean hadOutage;

    /** The server whose failure has caused the last change; null if that was a return to the primary. */
    private volatile @Nullable ServerAddress failed;

    private volatile boolean hasConnected;

    // These belong to the I/O thread.
    private @Nullable ServerCheck check;
    private boolean checksPrimary;
    private long nextFailureCheckNanos;
    private long nextPrimaryCheckNanos;
    private int checks;

    Failover(IoThread ioThread) {
        this.ioThread = ioThread;
        nextFailureCheckNanos = ioThread.nanoTime();
    }

    ServerAddress server(BrokerSettings broker) {
        ServerAddress current = fallback;
        return current != null && broker.servers().contains(current) ? current : broker.broker();
    }

    private boolean usesFallback(BrokerSettings broker) {
        return !server(broker).equals(broker.broker());
    }

    boolean hasFailed(ServerAddress server) {
        return server.equals(failed);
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
            if (!usesFallback(broker)) {
                // An edit may have removed the fallback server. Adding it again must not make it current.
                fallback = null;
            }
            if (check != null && !checksPrimary && server.equals(server(broker))) {
                check.cancel();
            }
        });
    }

    /** An attempt with these settings has failed. */
    void attemptFailed(ConnectionSettings attempt, Lease lease) {
        ioThread.execute(() -> {
            BrokerSettings broker = attempt.broker();
            if (!attempt.server().equals(server(broker))) {
                return;
            }
            hadOutage = true;
            if (check != null && checksPrimary) {
                check.cancel();
            }
            long now = ioThread.nanoTime();
            if (!isChecking() && now - nextFailureCheckNanos >= 0) {
                nextFailureCheckNanos = now + MIN_CHECK_INTERVAL.toNanos();
                checksPrimary = false;
                check = new ServerCheck(ioThread, attempt, lease, checks++);
                check.findReplacement((next, cause) -> {
                    log.warn(
                            "{}: switching to {}, because {} has failed ({})",
                            broker.key(),
                            next,
                            attempt.server(),
                            cause.getMessage());
                    failed = attempt.server();
                    choose(broker, next);
                });
            }
        });
    }

    /** Checks the primary server if that is due. Call it often while a connection with these settings is open. */
    void poll(ConnectionSettings open, Lease lease) {
        BrokerSettings broker = open.broker();
        if (!usesFallback(broker) || !broker.link().returnsToPrimary()) {
            return;
        }
        ioThread.execute(() -> {
            boolean due = hadOutage || ioThread.nanoTime() - nextPrimaryCheckNanos >= 0;
            if (due && usesFallback(broker) && !isChecking()) {
                checksPrimary = true;
                check = new ServerCheck(ioThread, open, lease, checks++);
                check.tryPrimary(
                        () -> {
                            log.info("{}: returning to the primary server {}", broker.key(), broker.broker());
                            failed = null;
                            choose(broker, broker.broker());
                        },
                        () -> choose(broker, server(broker)));
            }
        });
    }

    private boolean isChecking() {
        return check != null && !check.hasEnded();
    }

    private void choose(BrokerSettings broker, ServerAddress server) {
        nextPrimaryCheckNanos =
                ioThread.nanoTime() + broker.link().primaryRetry().toNanos();
        fallback = server.equals(broker.broker()) ? null : server;
        hadOutage = false;
    }

    /** Empty while the primary server is current. */
    Optional<Warning> warning(BrokerSettings broker) {
        ServerAddress current = server(broker);
        if (current.equals(broker.broker())) {
            return Optional.empty();
        }
        String advice = "Repair the primary server. It is used again as soon as it accepts a connection";
        if (!broker.link().returnsToPrimary()) {
            advice = "To return to the primary server, set " + broker.key() + ".primary_retry_s above 0";
        }
        return Optional.of(WarningKind.FALLBACK_SERVER.with(
                "%s uses the fallback server %s instead of %s"
                        .formatted(broker.displayName(), current, broker.broker()),
                advice));
    }
}
