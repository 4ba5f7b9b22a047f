package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Will;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether a remote allows only one connection for its credentials, and what that connection has to be. Such a broker often has one
 * session for them too, which a publisher's clean start would discard. So publishers use the connection of the source session, if there
 * is one. The limit is checked again at growing intervals. Thread-safe.
 */
final class LoginLimit {

    private static final Logger log = LoggerFactory.getLogger(LoginLimit.class);

    private final Network.IoThread ioThread;
    private final BrokerWatch watch;
    private final BackOff checkIntervals;
    private final AtomicBoolean imposed = new AtomicBoolean();
    private volatile @Nullable ConnectionSettings sourceSession;
    private volatile @Nullable Will will;

    LoginLimit(Network.IoThread ioThread, RandomGenerator random, BrokerWatch watch) {
        this.ioThread = ioThread;
        this.watch = watch;
        checkIntervals = new BackOff(Duration.ofHours(1), Duration.ofDays(1), random);
    }

    /** The local broker has a session for each bridge and queue, and an exact client ID has one connection anyway. */
    static boolean mayApplyTo(BrokerSettings broker) {
        AccessSettings access = broker.access();
        boolean hasCredentials = !broker.username().isEmpty()
                || !broker.password().isEmpty()
                || access.usernameFile() != null
                || access.passwordFile() != null
                || access.authMethod() != null
                || broker.ssl().certfile() != null
                || broker.ssl().bundle() != null;
        return hasCredentials && !broker.isLocal() && broker.link().clientid() == null;
    }

    boolean isImposed() {
        return imposed.get();
    }

    boolean appliesTo(BrokerSettings broker) {
        return isImposed() && mayApplyTo(broker);
    }

    /** Returns false if it was imposed already. */
    boolean impose() {
        boolean first = imposed.compareAndSet(false, true);
        if (first) {
            scheduleCheck(1);
        }
        return first;
    }

    /** A source session is connecting. It is remembered after its bridge stops, because the broker keeps it. */
    synchronized void subscribing(ConnectionSettings settings) {
        sourceSession = settings;
    }

    /** Does nothing once this process has used the source session, because it then knows better. */
    synchronized void restore(ConnectionSettings stored) {
        if (sourceSession == null) {
            sourceSession = stored;
            impose();
        }
    }

    /** Null if there is none at the server of this attempt. */
    @Nullable
    ConnectionSettings sourceSessionFor(ConnectionSettings attempt) {
        return attempt.server().equals(attempt.broker().broker()) ? sourceSession : null;
    }

    @Nullable
    ConnectionSettings sourceSession() {
        return sourceSession;
    }

    /** The settings of a connection for all publishers, without a session that would belong to one of them. */
    static ConnectionSettings withoutSession(ConnectionSettings wanted) {
        // Status messages ask for MQTT 3.1.1, which must not downgrade the bridges.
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

    private void scheduleCheck(int number) {
        ioThread.schedule(checkIntervals.after(number), () -> {
            ConnectionSettings open = watch.anyOpen();
            if (open == null) {
                scheduleCheck(number);
            } else {
                new Check(number, open).connection.connect();
            }
        });
    }

    /**
     * A second connection. It requests the same session expiry and acknowledges nothing, so the session and its QoS 1 and 2 messages
     * survive if it displaces the first. Belongs to the I/O thread.
     */
    private final class Check implements ConnectionListener<BrokerConnection> {

        private final int number;
        private final BrokerSettings broker;
        private final BrokerConnection connection;
        private boolean ended;

        Check(int number, ConnectionSettings open) {
            this.number = number;
            broker = open.broker();
            connection = ioThread.dedicated(
                    open.withClientId(ServerProbe.clientId(open))
                            .withWill(null)
                            .with(open.options().withMarker(null)),
                    ReceiveBudget.unlimited(),
                    this,
                    MessageListener.NONE);
        }

        @Override
        public void connected(BrokerConnection accepted, Connack connack) {
            ioThread.schedule(DisplacementDetector.WINDOW.multipliedBy(2), this::end);
        }

        @Override
        public void disconnected(RemoteException reason) {
            end();
        }

        private void end() {
            if (ended) {
                return;
            }
            ended = true;
            if (watch.endCheck(connection)) {
                imposed.set(false);
                log.info(
                        "{}: {} accepts several connections again; bridges use their own after their next reconnect",
                        broker.key(),
                        broker.called());
            } else {
                scheduleCheck(number + 1);
            }
            connection.disconnect();
        }
    }
}
