package dev.mqttdq.mqtt.client;

import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.client.Network.IoThread;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Checks at intervals whether a server accepts MQTT 5 after a fallback to MQTT 3.1.1, because that fallback rests only
 * on an inference. It uses a connection of its own, and does not touch the working one. Belongs to the loop of the
 * publisher or subscriber that owns the working connection.
 */
final class VersionProbe implements ConnectionListener<BrokerConnection> {

    private static final Duration FIRST_INTERVAL = Duration.ofMinutes(1);

    /** The interval doubles up to about an hour, because a broker without MQTT 5 may be behind a metered link. */
    private static final int MAX_DOUBLINGS = 6;

    private final SerialLoop loop;
    private final IoThread ioThread;
    private final ConnectionSettings settings;
    private final Lease lease;
    private final Runnable available;
    private @Nullable Future<?> timer;
    private @Nullable BrokerConnection connection;
    private int attempts;

    /**
     * @param inUse the settings of the working connection
     * @param available runs after each successful check, until {@link #stop}
     */
    VersionProbe(SerialLoop loop, IoThread ioThread, ConnectionSettings inUse, Lease lease, Runnable available) {
        this.lease = lease;
        this.loop = loop;
        this.ioThread = ioThread;
        settings = ConnectionSettings.ofPublisher(
                        inUse.broker(), inUse.version(), inUse.probeClientId(), inUse.keepalive())
                .with(inUse.options().withMarker(null).with(ConnectionOptions.Feature.VERSION_FALLBACK, false));
        this.available = available;
    }

    void start() {
        timer = loop.schedule(FIRST_INTERVAL.multipliedBy(1L << Math.min(attempts, MAX_DOUBLINGS)), () -> {
            if (lease.problem() != null
                    || ioThread.wouldEndSourceSession(settings.broker())
                    || !ioThread.watch(settings.broker()).tryConnect(settings)) {
                start();
                return;
            }
            // Each check starts with the server's next address.
            int rotation = settings.options().rotation() + attempts++;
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
