package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.Platform;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SessionMember;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.connection.NioPlatform;
import dev.mqttdq.mqtt.connection.ServerVersions;
import dev.mqttdq.mqtt.connection.TargetResolver;
import dev.mqttdq.mqtt.packet.Will;
import dev.mqttdq.mqtt.shared.SharedConnection;
import dev.mqttdq.mqtt.shared.SharedPublisher;
import dev.mqttdq.mqtt.shared.SharedSubscriber;
import dev.mqttdq.mqtt.transport.TlsClients;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.stereotype.Component;

/**
 * Creates all connections to brokers, and the loops that use them, on one {@link Platform}.
 */
@Component
public final class Network implements AutoCloseable {

    private final Platform platform;

    private final HeapShare held = new HeapShare(MemoryBudget.OF_PROCESS.bufferBytes(), 16L << 20);

    private final TlsClients tls;
    private final TargetResolver resolver;
    private final ServerVersions versions = new ServerVersions();
    /** By server and exact client ID, or by remote and index among its connections. */
    private final Map<List<Object>, SharedConnection> shared = new ConcurrentHashMap<>();

    private int runId;

    /** Without SSL bundles. */
    public Network() {
        this(new NioPlatform());
    }

    /** Without SSL bundles. */
    public Network(Platform platform) {
        this(platform, new TlsClients(new DefaultSslBundleRegistry()));
    }

    @Autowired
    public Network(TlsClients tls) {
        this(new NioPlatform(), tls);
    }

    private Network(Platform platform, TlsClients tls) {
        this.platform = platform;
        this.tls = tls;
        resolver = new TargetResolver(platform.blockingTasks(), tls);
    }

    TlsClients tls() {
        return tls;
    }

    public Platform platform() {
        return platform;
    }

    TargetResolver resolver() {
        return resolver;
    }

    /** For jitter and identifiers. */
    public RandomGenerator random() {
        return platform.random();
    }

    /** A random number that identifies this process; never 0. */
    public synchronized int runId() {
        while (runId == 0) {
            runId = random().nextInt();
        }
        return runId;
    }

    /** The memory budget for received messages that are not stored yet. Outgoing messages may take as much again. */
    public HeapShare held() {
        return held;
    }

    /** Completes the future with null unless it has completed within the timeout. */
    public <T> CompletableFuture<T> completeAfter(Duration timeout, CompletableFuture<T> future) {
        Future<?> timer =
                platform.nextIoThread().schedule(() -> future.complete(null), timeout.toNanos(), TimeUnit.NANOSECONDS);
        var unused = future.whenComplete((result, failure) -> timer.cancel(false));
        return future;
    }

    /** A loop for the source session of a bridge. */
    public dev.mqttdq.loop.EventLoop ingressLoop(String bridge, LongSupplier nanoTime) {
        return new dev.mqttdq.loop.EventLoop(
                platform.nextIngressThread(), "bridge", bridge, "ingress", nanoTime, platform.waiter());
    }

    /** The I/O threads, round-robin. */
    public IoThread nextIoThread() {
        return new IoThread(platform.nextIoThread());
    }

    /**
     * One I/O thread. A user whose loop runs on the thread of its connection receives events without a handover.
     */
    public final class IoThread {

        private final EventLoop thread;

        private IoThread(EventLoop thread) {
            this.thread = thread;
        }

        /** A loop on this thread, whose log lines carry the bridge's name; its tasks must be short, because others share the thread. */
        public dev.mqttdq.loop.EventLoop loopOfBridge(String bridge, String role, LongSupplier nanoTime) {
            return new dev.mqttdq.loop.EventLoop(thread, "bridge", bridge, role, nanoTime, platform.waiter());
        }

        /** The same for a message queue. */
        public dev.mqttdq.loop.EventLoop loopOfQueue(String queue, String role, LongSupplier nanoTime) {
            return new dev.mqttdq.loop.EventLoop(thread, "queue", queue, role, nanoTime, platform.waiter());
        }

        /** Creates an unconnected, dedicated connection. */
        BrokerConnection dedicated(
                ConnectionSettings settings,
                ReceiveBudget budget,
                ConnectionListener<? super BrokerConnection> listener,
                MessageListener messages) {

            return new BrokerConnection(settings, platform, resolver, versions, thread, budget, listener, messages);
        }

        /**
         * Creates an unconnected connection for subscribing, shared if publishers or other subscribers use the same client ID.
         *
         * @param member null if the client ID is never shared
         */
        public SubscribingConnection subscriber(
                ConnectionSettings settings,
                @Nullable SessionMember member,
                ReceiveBudget budget,
                ConnectionListener<SubscribingConnection> listener,
                MessageListener messages) {
            String clientId = settings.clientId();
            boolean exact = clientId.equals(settings.broker().link().clientid());
            return member != null && (exact || member.members().size() > 1)
                    ? new SharedSubscriber(
                            byClientId(settings.broker(), clientId), settings, member, budget, listener, messages)
                    : dedicated(settings, budget, listener, messages);
        }

        /** Creates an unconnected connection for publishing, shared if the broker's settings ask for that. */
        public PublishingConnection publisher(
                ConnectionSettings settings, ConnectionListener<PublishingConnection> listener) {
            BrokerSettings broker = settings.broker();
            String exact = broker.link().clientid();
            if (exact != null) {
                // A clean start would discard the session of a bridge that subscribes with this ID.
                ConnectionSettings device = ConnectionSettings.ofReceiver(broker, exact, broker.sessionExpiry());
                ConnectionOptions options = device.options()
                        .withMinBytesPerSecond(settings.options().minBytesPerSecond());
                return new SharedPublisher(byClientId(broker, exact), device.with(options), thread, listener);
            }
            if (settings.options().has(ConnectionOptions.Feature.SHARE_CLIENT_ID)) {
                return new SharedPublisher(
                        shared(List.of(broker.key(), settings.clientId())), settings, thread, listener);
            }
            // Without an exact client ID, status messages keep a connection of their own for their will.
            if (broker.connections() > 0 && settings.will() == null) {
                // The IDs of a bridge differ in their last digit, which spreads them over the connections.
                int index = Math.floorMod(settings.clientId().hashCode(), broker.connections());
                return new SharedPublisher(shared(pooled(broker, index)), settings, thread, listener);
            }
            return dedicated(settings, ReceiveBudget.unlimited(), listener, MessageListener.NONE);
        }

        /**
         * Creates an unconnected connection for a connection test. It borrows one of the remote's {@code connections} if that is open
         * with the same settings, but never opens or replaces one. With an exact client ID, the settings must be those in use, if any.
         */
        public PublishingConnection tester(
                ConnectionSettings settings, ConnectionListener<PublishingConnection> listener) {
            BrokerSettings broker = settings.broker();
            if (broker.link().clientid() != null) {
                return publisher(settings, listener);
            }
            for (int index = 0; index < broker.connections(); index++) {
                SharedConnection open = shared.get(pooled(broker, index));
                if (open != null && open.isConnectedLike(settings)) {
                    return new SharedPublisher(open, settings, thread, listener);
                }
            }
            return dedicated(settings, ReceiveBudget.unlimited(), listener, MessageListener.NONE);
        }
    }

    /**
     * Sets the will of the connection that all users of the broker's exact client ID share. Does nothing for other brokers.
     *
     * @param will null to remove it
     */
    public void setSharedWill(BrokerSettings broker, @Nullable Will will) {
        String exact = broker.link().clientid();
        if (exact != null) {
            SharedConnection connection = byClientId(broker, exact);
            connection.execute(() -> connection.setWill(will));
        }
    }

    private SharedConnection byClientId(BrokerSettings broker, String clientId) {
        return shared(List.of(broker.server(), clientId));
    }

    private static List<Object> pooled(BrokerSettings broker, int index) {
        return List.of(broker.key(), index);
    }

    private SharedConnection shared(List<Object> key) {
        return shared.computeIfAbsent(
                key, any -> new SharedConnection(platform, resolver, versions, platform.nextIoThread()));
    }

    /** A hash of the contents of a broker's files, and of the version of its SSL bundle. Fails if one cannot be read. */
    CompletableFuture<Integer> fingerprint(BrokerSettings broker) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        int all = System.identityHashCode(tls.bundle(broker.ssl()));
                        for (Path file : broker.files()) {
                            all = 31 * all + Arrays.hashCode(RegularFile.read(file));
                        }
                        return all;
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                },
                platform.blockingTasks());
    }

    /** Waits for graceful disconnects, then ends the threads. Stop all sessions first. */
    @Override
    public void close() {
        platform.close();
    }
}
