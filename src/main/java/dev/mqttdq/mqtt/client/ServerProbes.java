package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.client.Network.IoThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/** Starts the {@link ServerProbe}s that one open connection needs. Belongs to the loop of the connection's user. */
final class ServerProbes {

    private final SerialLoop loop;
    private final IoThread ioThread;
    private final ConnectionLog changes;
    private final Lease lease;
    private final List<ServerProbe> probes = new ArrayList<>();

    ServerProbes(SerialLoop loop, IoThread ioThread, ConnectionLog changes, Lease lease) {
        this.loop = loop;
        this.ioThread = ioThread;
        this.changes = changes;
        this.lease = lease;
    }

    /** The connection leads to a fallback server. */
    void watchPrimary(ConnectionSettings inUse, Runnable available) {
        Duration interval = inUse.broker().link().primaryRetry();
        if (interval != null) {
            start(inUse.with(inUse.options().withRotation(0)), attempts -> interval, available);
        }
    }

    /** A downgrade is an inference about the server, so it is reported and checked again. */
    void watchVersion(
            Object user,
            ConnectionSettings wanted,
            ServerAddress server,
            ProtocolVersion negotiated,
            Runnable available) {
        BrokerSettings broker = wanted.broker();
        String exact = broker.link().clientid();
        // The connection of an exact client ID follows the broker's settings, not those of a publisher.
        ConnectionSettings inUse = exact == null || wanted.receiving()
                ? wanted
                : ConnectionSettings.ofReceiver(broker, exact, Duration.ZERO);
        boolean downgraded = inUse.version() == ProtocolVersion.V5 && negotiated != ProtocolVersion.V5;
        changes.negotiated(user, server, negotiated, downgraded);
        if (downgraded && inUse.options().has(ConnectionOptions.Feature.VERSION_FALLBACK)) {
            int position = Math.max(0, inUse.servers().indexOf(server));
            ConnectionOptions onlyV5 = inUse.options().with(ConnectionOptions.Feature.VERSION_FALLBACK, false);
            start(inUse.with(onlyV5.withRotation(position)), ServerProbe::mqtt5Interval, available);
        }
    }

    private void start(ConnectionSettings target, IntFunction<Duration> intervals, Runnable available) {
        ServerProbe probe = new ServerProbe(loop, ioThread, target, intervals, lease, available);
        probes.add(probe);
        probe.start();
    }

    void stop() {
        probes.forEach(ServerProbe::stop);
        probes.clear();
    }
}
