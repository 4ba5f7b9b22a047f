package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionObserver;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.client.BrokerWatch.Watched;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Will;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a broker that allows only one connection per account, so that all publishers and subscribers must share one.
 * Such a broker often has only one session per account too, which a publisher's clean start would discard. So
 * publishers use the connection of the <i>source session</i>, in which the bridges subscribe, if there is one. Sharing
 * weakens QoS 2, so the limit is imposed only after a {@link Check} has proved it. Thread-safe.
 */
final class LoginLimit {

    private static final Logger log = LoggerFactory.getLogger(LoginLimit.class);

    /** The longest time that a broker takes to close the earlier connection after it has accepted a second one. */
    private static final Duration WINDOW = Duration.ofSeconds(1);

    /**
     * The pause before a check. It lets the messages in flight complete, and shows that a connection survives without a
     * second one.
     */
    private static final Duration QUIET = Duration.ofSeconds(2);

    private static final Duration MAX_WAIT = Duration.ofSeconds(10);
    private static final Duration COEXISTENCE_VALID = Duration.ofMinutes(5);

    /**
     * A limit that was restored from an earlier process is checked after this time. It may be outdated, or an earlier
     * release may only have guessed it.
     */
    private static final Duration RESTORED_CHECK = Duration.ofSeconds(30);

    private enum Result {
        DISPLACED,
        COEXISTED,
        UNKNOWN
    }

    private final BrokerSettings broker;
    private final Network.IoThread ioThread;
    private final BackOff checkIntervals;
    private final BackOff retryIntervals;
    private final Collection<Watched> connections;
    private long coexistedAtNanos;
    private long nextCheckNanos;
    private int inconclusiveChecks;
    private volatile boolean imposed;
    private volatile boolean hasCoexisted;
    private volatile boolean checking;
    private volatile @Nullable ConnectionSettings sourceSession;
    private volatile @Nullable Will will;

    /** @param connections a synchronized, live view of the connections to the broker */
    LoginLimit(
            BrokerSettings broker, Collection<Watched> connections, Network.IoThread ioThread, RandomGenerator random) {
        this.broker = broker;
        this.connections = connections;
        this.ioThread = ioThread;
        checkIntervals = new BackOff(Duration.ofHours(1), Duration.ofDays(1), random);
        retryIntervals = new BackOff(Duration.ofSeconds(10), Duration.ofHours(1), random);
        nextCheckNanos = ioThread.nanoTime();
        coexistedAtNanos = nextCheckNanos - COEXISTENCE_VALID.toNanos();
    }

    /**
     * Whether the broker has credentials and no fixed {@code clientid}. With a fixed client ID, there is only one
     * connection anyway.
     */
    static boolean mayApplyTo(BrokerSettings broker) {
        AccessSettings access = broker.access();
        boolean hasCredentials = !broker.username().isEmpty()
                || !broker.password().isEmpty()
                || access.usernameFile() != null
                || access.passwordFile() != null
                || access.authMethod() != null
                || broker.ssl().certfile() != null
                || broker.ssl().bundle() != null;
        return hasCredentials && broker.link().clientid() == null;
    }

    boolean isImposed() {
        return imposed;
    }

    boolean appliesTo(BrokerSettings broker) {
        return isImposed() && mayApplyTo(broker);
    }

    /**
     * Whether a clean start with another client ID could discard the session of a bridge, because the broker may keep
     * only one for each account. No broker with a profile does, nor one that has served two connections at once.
     */
    boolean mayHaveOneSession(BrokerSettings broker) {
        boolean isRuledOut = !imposed && (hasCoexisted || broker.profile() != null);
        return sourceSession != null && mayApplyTo(broker) && !isRuledOut;
    }

    /** Whether a check is running, during which nothing else may connect or publish. */
    boolean isChecking() {
        return checking;
    }

    Warning warning() {
        return WarningKind.SINGLE_CONNECTION.with(
                broker.displayName()
                        + " closes a connection when another one with the same credentials opens, so all bridges share one",
                "No action is needed. To share one connection for good, set " + broker.key() + ".clientid");
    }

    private Stream<Watched> logins() {
        return List.copyOf(connections).stream().filter(login -> mayApplyTo(login.settings.broker()));
    }

    private static boolean isEstablished(Watched login, long now) {
        Long acceptedAtNanos = login.acceptedAtNanos;
        return acceptedAtNanos != null && now - acceptedAtNanos > WINDOW.toNanos();
    }

    /** Returns whether another connection of this service may have displaced this one, and starts a check if so. */
    synchronized boolean lost(Watched lost, Disconnect facts) {
        if (!mayApplyTo(lost.settings.broker())) {
            return false;
        }
        long now = ioThread.nanoTime();
        // A takeover of the same client ID is normal.
        List<Watched> others = logins().filter(other -> other.settings.server().equals(lost.settings.server())
                        && !other.settings.clientId().equals(lost.settings.clientId()))
                .toList();
        boolean besideEstablished = others.stream().anyMatch(other -> isEstablished(other, now));
        if (besideEstablished && isEstablished(lost, now)) {
            coexistedAtNanos = now;
            hasCoexisted = true;
        }
        boolean suspected = facts.mayBeTakeover()
                && now - coexistedAtNanos >= COEXISTENCE_VALID.toNanos()
                && (checking || (!others.isEmpty() && !besideEstablished));
        if (suspected && !imposed && !checking && now - nextCheckNanos >= 0) {
            // The check borrows the lost connection's client ID, which the broker's ACL is sure to allow, unless that
            // ID has a persistent session.
            beginCheck(lost.settings.sessionExpiry().isZero() ? lost.settings : null);
        }
        return suspected;
    }

    /** A source session is connecting. It is remembered after its bridge stops, because the broker keeps it. */
    synchronized void subscribing(ConnectionSettings settings) {
        sourceSession = settings;
    }

    /**
     * Imposes a limit that an earlier process has found. It does nothing once this process has used the source session,
     * because its own observations are then more recent.
     */
    synchronized void restore(ConnectionSettings stored) {
        if (sourceSession == null) {
            sourceSession = stored;
            if (!imposed) {
                imposed = true;
                scheduleCheck(RESTORED_CHECK);
            }
        }
    }

    @Nullable
    ConnectionSettings sourceSession() {
        return sourceSession;
    }

    /** The settings of a connection for all publishers, without a session that would belong to one of them. */
    static ConnectionSettings withoutSession(ConnectionSettings wanted) {
        // Status messages ask for MQTT 3.1.1, which must not downgrade the connection that the bridges share with them.
        ConnectionSettings settings = wanted.version() == ProtocolVersion.V4
                ? ConnectionSettings.ofPublisher(
                                wanted.broker(), wanted.broker().protoVer(), wanted.clientId(), wanted.keepalive())
                        .with(wanted.options())
                        .negotiatingVersion()
                : wanted.withSessionExpiry(Duration.ZERO);
        return settings.with(settings.options().withMarker(null).with(ConnectionOptions.Feature.CLEAN_START, false));
    }

    void setWill(@Nullable Will wanted) {
        will = wanted;
    }

    @Nullable
    Will will() {
        return will;
    }

    private void after(Duration delay, Runnable step) {
        ioThread.schedule(delay, () -> {
            synchronized (this) {
                step.run();
            }
        });
    }

    private void scheduleCheck(Duration delay) {
        after(delay, () -> {
            if (imposed && !checking) {
                beginCheck(null);
            }
        });
    }

    /** @param lost the connection whose client ID the second connection borrows; null to use a probe's client ID */
    private void beginCheck(@Nullable ConnectionSettings lost) {
        checking = true;
        String clientId = lost == null ? null : lost.clientId();
        // The pause grows with each inconclusive check, because a slow link may need longer to become idle.
        after(capped(QUIET.multipliedBy(1L + inconclusiveChecks)), () -> {
            List<Watched> open =
                    logins().filter(login -> login.acceptedAtNanos != null).toList();
            ConnectionSettings second = open.size() == 1 ? secondConnection(open.get(0).settings, clientId) : null;
            if (second != null) {
                // This runs outside this object's lock, to avoid a deadlock: the BrokerWatch calls this class while it
                // holds its own.
                ioThread.schedule(Duration.ZERO, () -> openIfAllowed(open.get(0), second, lost));
            } else {
                endCheck(Result.UNKNOWN);
            }
        });
    }

    private static ConnectionSettings secondConnection(ConnectionSettings open, @Nullable String clientId) {
        return open.withClientId(clientId == null || clientId.equals(open.clientId()) ? open.probeClientId() : clientId)
                .withWill(null)
                .with(open.options().withMarker(null).withObserver(ConnectionObserver.NONE));
    }

    /**
     * Opens the second connection, or ends the check if the limit on connects would delay it. All publishers and
     * subscribers wait during a check, so it must be quick.
     */
    private void openIfAllowed(Watched first, ConnectionSettings second, @Nullable ConnectionSettings lost) {
        // The budget of a pooled connection cannot be found by its client ID alone.
        ConnectionSettings charged = second;
        if (lost != null && lost.clientId().equals(second.clientId())) {
            charged = lost;
        }
        boolean allowed = ioThread.watch(broker).tryConnect(charged);
        synchronized (this) {
            if (allowed) {
                new Check(first, second).second.connect();
            } else {
                endCheck(Result.UNKNOWN);
            }
        }
    }

    private static Duration capped(Duration wait) {
        return wait.compareTo(MAX_WAIT) < 0 ? wait : MAX_WAIT;
    }

    private void endCheck(Result result) {
        log.debug("{}: the check for a connection limit ended with {}", broker.key(), result);
        inconclusiveChecks = result == Result.UNKNOWN ? inconclusiveChecks + 1 : 0;
        switch (result) {
            case DISPLACED -> {
                if (!imposed) {
                    log.warn(
                            "{}: {}. {}",
                            broker.key(),
                            warning().message(),
                            warning().advice());
                }
                imposed = true;
                scheduleCheck(checkIntervals.next());
            }
            case COEXISTED -> {
                imposed = false;
                coexistedAtNanos = ioThread.nanoTime();
                checkIntervals.reset();
            }
            case UNKNOWN -> {
                Duration delay = retryIntervals.after(inconclusiveChecks);
                nextCheckNanos = ioThread.nanoTime() + delay.toNanos();
                if (imposed) {
                    scheduleCheck(delay);
                }
            }
        }
        checking = false;
    }

    /**
     * Opens a second connection while the first is idle, to see whether the broker closes the first. It requests the
     * same session expiry and acknowledges nothing, so the session and its QoS 1 and 2 messages survive if it displaces
     * the first. Each step holds the lock of the {@link LoginLimit}.
     */
    private final class Check implements ConnectionListener<BrokerConnection> {
        private final Watched first;
        private final BrokerConnection second;
        private boolean ended;

        Check(Watched first, ConnectionSettings settings) {
            this.first = first;
            second = ioThread.dedicated(settings, this);
        }

        @Override
        public void connected(BrokerConnection accepted, Connack connack) {
            after(WINDOW, this::judge);
        }

        private void judge() {
            Disconnect facts = first.end;
            if (facts == null) {
                after(QUIET, () -> end(connections.contains(first) ? Result.COEXISTED : Result.UNKNOWN));
            } else if (facts.mayBeTakeover() && facts.hadNothingInFlight()) {
                // The second connection must outlive the first one's age, to rule out a link that ends every connection
                // at that age.
                after(imposed ? Duration.ZERO : capped(facts.lifetime().plus(WINDOW)), () -> end(Result.DISPLACED));
            } else {
                end(Result.UNKNOWN);
            }
        }

        @Override
        public void disconnected(RemoteException reason) {
            after(Duration.ZERO, () -> end(Result.UNKNOWN));
        }

        private void end(Result result) {
            if (ended) {
                return;
            }
            ended = true;
            second.disconnect();
            if (imposed && result == Result.COEXISTED && first.connection instanceof BrokerConnection shared) {
                log.info(
                        "{}: {} accepts several connections; the bridges use their own again",
                        broker.key(),
                        broker.displayName());
                // Outside the lock, because that connection calls its observer.
                ioThread.schedule(Duration.ZERO, () -> shared.replace("with separate connections"));
            }
            endCheck(result);
        }
    }
}
