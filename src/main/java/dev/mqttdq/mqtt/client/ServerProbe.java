package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.client.Network.IoThread;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Checks at intervals whether a better connection is possible: to the primary server while a fallback is in use, or with MQTT 5 after a
 * downgrade. The working connection is not touched: the probe has its own client ID, because the servers may be nodes of one cluster.
 * Belongs to the session's loop.
 */
final class ServerProbe implements ConnectionListener<BrokerConnection> {

    private static final Duration FIRST_MQTT5_INTERVAL = Duration.ofMinutes(1);

    /** The interval doubles up to about an hour, because a broker without MQTT 5 may be behind a metered link. */
    private static final int MQTT5_DOUBLINGS = 6;

    private final EventLoop loop;
    private final IoThread ioThread;
    private final ConnectionSettings settings;
    private final IntFunction<Duration> intervalByAttempts;
    private final Lease lease;
    private final Runnable available;
    private @Nullable Future<?> timer;
    private @Nullable BrokerConnection connection;
    private int attempts;

    /** @param available runs after each successful check, until {@link #stop} */
    private ServerProbe(
            EventLoop loop,
            IoThread ioThread,
            ConnectionSettings settings,
            IntFunction<Duration> intervalByAttempts,
            Lease lease,
            Runnable available) {
        this.lease = lease;
        this.loop = loop;
        this.ioThread = ioThread;
        this.settings = settings;
        this.intervalByAttempts = intervalByAttempts;
        this.available = available;
    }

    static ServerProbe ofPrimary(
            EventLoop loop,
            IoThread ioThread,
            ConnectionSettings inUse,
            Duration interval,
            Lease lease,
            Runnable available) {
        ConnectionSettings settings = probing(inUse, inUse.options().withRotation(0));
        return new ServerProbe(loop, ioThread, settings, attempts -> interval, lease, available);
    }

    /** @param position of the server in use, among the broker's servers */
    static ServerProbe ofMqtt5(
            EventLoop loop,
            IoThread ioThread,
            ConnectionSettings inUse,
            int position,
            Lease lease,
            Runnable available) {
        ConnectionOptions options = inUse.options()
                .with(ConnectionOptions.Feature.VERSION_FALLBACK, false)
                .withRotation(position);
        return new ServerProbe(
                loop,
                ioThread,
                probing(inUse, options),
                attempts -> FIRST_MQTT5_INTERVAL.multipliedBy(1L << Math.min(attempts, MQTT5_DOUBLINGS)),
                lease,
                available);
    }

    private static ConnectionSettings probing(ConnectionSettings inUse, ConnectionOptions options) {
        return ConnectionSettings.ofPublisher(inUse.broker(), inUse.version(), clientId(inUse), inUse.keepalive())
                .with(options.withMarker(null));
    }

    /** The client ID of a second connection beside this one. */
    static String clientId(ConnectionSettings inUse) {
        // MQTT 3.1 allows 23 bytes.
        return inUse.version() == ProtocolVersion.V3
                ? "probe-" + ClientIdHash.of(inUse.clientId())
                : inUse.clientId() + "-probe";
    }

    void start() {
        timer = loop.schedule(intervalByAttempts.apply(attempts), () -> {
            if (lease.problem() != null || ioThread.wouldEndSourceSession(settings.broker())) {
                start();
                return;
            }
            // Each full round of the rotation starts with the server's next address.
            int rotation = settings.options().rotation()
                    + attempts++ * settings.servers().size();
            connection = ioThread.dedicated(
                    settings.with(settings.options().withRotation(rotation)),
                    ReceiveBudget.unlimited(),
                    this,
                    MessageListener.NONE);
            connection.connect();
        });
    }

    void stop() {
        if (timer != null) {
            timer.cancel(false);
        }
        if (connection != null) {
            connection.disconnect();
            connection = null;
        }
    }

    @Override
    public void connected(BrokerConnection accepted, Connack connack) {
        loop.execute(() -> finish(true));
    }

    @Override
    public void disconnected(RemoteException reason) {
        loop.execute(() -> finish(false));
    }

    private void finish(boolean accepted) {
        if (connection == null) {
            return;
        }
        stop();
        start();
        if (accepted) {
            available.run();
        }
    }
}
