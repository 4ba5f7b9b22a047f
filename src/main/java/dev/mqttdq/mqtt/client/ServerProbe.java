package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.client.Network.IoThread;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Checks at intervals whether a better connection is possible: to the primary server while a fallback is in use, or
 * with MQTT 5 after a downgrade. The working connection is not touched: the probe has its own client ID, because the
 * servers may be nodes of one cluster. Belongs to the session's loop.
 */
final class ServerProbe implements ConnectionListener<BrokerConnection> {

    private static final Duration FIRST_MQTT5_INTERVAL = Duration.ofMinutes(1);

    /** The interval doubles up to about an hour, because a broker without MQTT 5 may be behind a metered link. */
    private static final int MQTT5_DOUBLINGS = 6;

    private final SerialLoop loop;
    private final IoThread ioThread;
    private final ConnectionSettings settings;
    private final IntFunction<Duration> intervalByAttempts;
    private final Lease lease;
    private final Runnable available;
    private @Nullable Future<?> timer;
    private @Nullable BrokerConnection connection;
    private int attempts;

    /**
     * @param inUse the settings of the working connection, with the rotation of the server to check
     * @param available runs after each successful check, until {@link #stop}
     */
    ServerProbe(
            SerialLoop loop,
            IoThread ioThread,
            ConnectionSettings inUse,
            IntFunction<Duration> intervalByAttempts,
            Lease lease,
            Runnable available) {
        this.lease = lease;
        this.loop = loop;
        this.ioThread = ioThread;
        settings = ConnectionSettings.ofPublisher(inUse.broker(), inUse.version(), clientId(inUse), inUse.keepalive())
                .with(inUse.options().withMarker(null));
        this.intervalByAttempts = intervalByAttempts;
        this.available = available;
    }

    static Duration mqtt5Interval(int attempts) {
        return FIRST_MQTT5_INTERVAL.multipliedBy(1L << Math.min(attempts, MQTT5_DOUBLINGS));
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
            if (lease.problem() != null
                    || ioThread.wouldEndSourceSession(settings.broker())
                    || !ioThread.watch(settings.broker()).tryConnect(settings)) {
                start();
                return;
            }
            // Each full round of the rotation starts with the server's next address.
            int rotation = settings.options().rotation()
                    + attempts++ * settings.servers().size();
            connection = ioThread.dedicated(settings.with(settings.options().withRotation(rotation)), this);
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
