package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.mqtt.LargePacketMemory;
import dev.mqttdq.mqtt.LinkMeters;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.Platform;
import dev.mqttdq.mqtt.ProbeDrops;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SessionMember;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.TargetResolver;
import dev.mqttdq.mqtt.VersionStore;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.connection.NioPlatform;
import dev.mqttdq.mqtt.connection.ServerVersions;
import dev.mqttdq.mqtt.packet.Will;
import dev.mqttdq.mqtt.shared.SharedConnection;
import dev.mqttdq.mqtt.shared.SharedPublisher;
import dev.mqttdq.mqtt.shared.SharedSubscriber;
import dev.mqttdq.mqtt.transport.TlsClients;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.stereotype.Component;

/**
 * Creates all connections to brokers, and the loops that use them, on one {@link Platform}. A <i>user</i> is a
 * publisher or subscriber, and several may share one connection. A broker has an <i>exact</i> client ID if its
 * {@code clientid} is set; all its users then share the one connection with that ID.
 */
@Component
public final class Network implements AutoCloseable {

    private final Platform platform;

    private final HeapShare held = new HeapShare(MemoryBudget.OF_PROCESS.bufferBytes(), 16L << 20);

    private final TlsClients tls;
    private final BrokerConnection.Services services;
    private final Map<String, IoThread> bridgeThreads = new ConcurrentHashMap<>();

    /** The shared connections by server and exact client ID, or by remote and index among its connections. */
    private final Map<List<Object>, SharedConnection> shared = new ConcurrentHashMap<>();

    /** The watches by the broker's key and server. */
    private final Map<List<String>, BrokerWatch> watches = new ConcurrentHashMap<>();

    private final Map<List<String>, ProbeDrops> probeDrops = new ConcurrentHashMap<>();

    private final List<Consumer<BrokerSettings>> outageListeners = new CopyOnWriteArrayList<>();

    private int runId;

    /** Creates a network without SSL bundles. */
    public Network() {
        this(new NioPlatform());
    }

    /** Creates a network without SSL bundles. */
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
        // Separate from the loans of outgoing messages, so that a slow remote does not delay storing.
        LargePacketMemory largePackets = new LargePacketMemory(MemoryBudget.OF_PROCESS.bufferBytes());
        services = new BrokerConnection.Services(
                platform,
                new TargetResolver(platform.blockingTasks(), tls),
                new ServerVersions(),
                largePackets,
                new LinkMeters());
    }

    TlsClients tls() {
        return tls;
    }

    /** Call it before connecting. */
    public void storeVersionsIn(VersionStore store) {
        services.versions().storeIn(store);
    }

    public LinkMeters meters() {
        return services.meters();
    }

    public Platform platform() {
        return platform;
    }

    TargetResolver resolver() {
        return services.resolver();
    }

    /** The random source for jitter and identifiers. */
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

    /** Creates a loop for the source session of a bridge, which receives and stores its messages. */
    public SerialLoop ingressLoop(String bridge, LongSupplier nanoTime) {
        return new SerialLoop(platform.nextIngressThread(), "bridge", bridge, "ingress", nanoTime, platform.waiter());
    }

    /** The I/O threads, round-robin. */
    public IoThread nextIoThread() {
        return new IoThread(platform.nextIoThread());
    }

    /**
     * The one I/O thread of all connectors of a bridge, and so of the connection that they share. With several threads,
     * each message and each acknowledgement would wake a second one, which at a low rate costs more than the sending.
     */
    public IoThread ioThreadOf(String bridge) {
        return bridgeThreads.computeIfAbsent(bridge, any -> nextIoThread());
    }

    /**
     * One I/O thread. A user whose loop runs on the thread of its connection receives events without a handover.
     */
    public final class IoThread {

        private final EventLoop thread;

        private IoThread(EventLoop thread) {
            this.thread = thread;
        }

        /**
         * A loop on this thread, whose log lines carry the bridge's name; its tasks must be short, because others share
         * the thread.
         */
        public SerialLoop loopOfBridge(String bridge, String role, LongSupplier nanoTime) {
            return new SerialLoop(thread, "bridge", bridge, role, nanoTime, platform.waiter());
        }

        /** Like {@link #loopOfBridge}, for a message queue. */
        public SerialLoop loopOfQueue(String queue, String role, LongSupplier nanoTime) {
            return new SerialLoop(thread, "queue", queue, role, nanoTime, platform.waiter());
        }

        long nanoTime() {
            return thread.ticker().nanoTime();
        }

        void execute(Runnable task) {
            thread.execute(task);
        }

        void schedule(Duration delay, Runnable task) {
            var unused = thread.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
        }

        BrokerWatch watch(BrokerSettings broker) {
            return watches.computeIfAbsent(
                    watchKey(broker), any -> new BrokerWatch(broker, this, random(), Network.this::reportOutage));
        }

        /**
         * Whether a further connection with a clean start could discard the session in which a bridge subscribes,
         * because the broker has only one session per account.
         */
        boolean wouldEndSourceSession(BrokerSettings broker) {
            LoginLimit limit = watch(broker).loginLimit();
            return limit.appliesTo(broker) && limit.sourceSession() != null;
        }

        /** Creates an unconnected, dedicated connection. */
        BrokerConnection dedicated(
                ConnectionSettings settings,
                ReceiveBudget budget,
                ConnectionListener<? super BrokerConnection> listener,
                MessageListener messages) {

            return new BrokerConnection(settings, services, thread, budget, listener, messages);
        }

        /** Creates an unconnected, dedicated connection that acknowledges no message. */
        BrokerConnection dedicated(ConnectionSettings settings, ConnectionListener<? super BrokerConnection> listener) {
            return dedicated(settings, ReceiveBudget.unlimited(), listener, MessageListener.NONE);
        }

        /**
         * Creates an unconnected connection for subscribing, shared if publishers or other subscribers use the same
         * client ID.
         *
         * @param member null if the client ID is never shared
         */
        public SubscribingConnection subscriber(
                ConnectionSettings settings,
                @Nullable SessionMember member,
                ReceiveBudget budget,
                ConnectionListener<SubscribingConnection> listener,
                MessageListener messages) {
            if (member == null) {
                return dedicated(settings, budget, listener, messages);
            }
            BrokerSettings broker = settings.broker();
            String clientId = settings.clientId();
            BrokerWatch watch = watch(broker);
            ConnectionSettings observed = watch.observing(settings);
            LoginLimit limit = watch.loginLimit();
            limit.subscribing(observed);
            if (limit.appliesTo(broker)) {
                return new SharedSubscriber(
                        withWill(byClientId(broker, clientId), limit), observed, member, budget, listener, messages);
            }
            return clientId.equals(broker.link().clientid()) || member.members().size() > 1
                    ? new SharedSubscriber(byClientId(broker, clientId), observed, member, budget, listener, messages)
                    : dedicated(observed, budget, listener, messages);
        }

        /**
         * Like {@link #subscriber}, for a session at a server that may no longer be the broker's current one. The
         * connection is then separate from those that have the same client ID at the current server.
         */
        public SubscribingConnection formerSubscriber(
                ConnectionSettings settings,
                SessionMember member,
                ReceiveBudget budget,
                ConnectionListener<SubscribingConnection> listener,
                MessageListener messages) {
            BrokerSettings broker = settings.broker();
            if (settings.server().equals(currentServer(broker))) {
                return subscriber(settings, member, budget, listener, messages);
            }
            ConnectionSettings observed = watch(broker).observing(settings);
            if (broker.link().clientid() == null) {
                return dedicated(observed, budget, listener, messages);
            }
            SharedConnection atServer = shared(List.of(settings.server(), settings.clientId()));
            return new SharedSubscriber(atServer, observed, member, budget, listener, messages);
        }

        /**
         * Creates an unconnected connection for publishing, shared if the broker's settings ask for that or the broker
         * requires it.
         */
        public PublishingConnection publisher(
                ConnectionSettings wanted, ConnectionListener<PublishingConnection> listener) {
            BrokerSettings broker = wanted.broker();
            BrokerWatch watch = watch(broker);
            ConnectionSettings settings = watch.observing(wanted);
            String exact = broker.link().clientid();
            if (exact != null) {
                // A clean start would discard the session of a bridge that subscribes with this ID.
                ConnectionSettings device =
                        watch.observing(ConnectionSettings.ofReceiver(broker, exact, broker.sessionExpiry()));
                return new SharedPublisher(byClientId(broker, exact), inSession(device, settings), thread, listener);
            }
            if (watch.loginLimit().appliesTo(broker)) {
                return onOnlyConnection(watch.loginLimit(), settings, listener);
            }
            if (settings.options().has(ConnectionOptions.Feature.SHARE_CLIENT_ID)) {
                SharedConnection ofBridge = shared.computeIfAbsent(
                        List.of(broker.key(), settings.clientId()), any -> new SharedConnection(services, thread));
                return new SharedPublisher(ofBridge, settings, thread, listener);
            }
            int index = pooledIndex(settings);
            if (index >= 0) {
                return new SharedPublisher(shared(pooled(broker, index)), settings, thread, listener);
            }

            return dedicated(settings, listener);
        }

        private PublishingConnection onOnlyConnection(
                LoginLimit limit, ConnectionSettings settings, ConnectionListener<PublishingConnection> listener) {
            ConnectionSettings source = limit.sourceSession();
            return new SharedPublisher(
                    withWill(onlyConnection(settings.broker(), source), limit),
                    source == null ? LoginLimit.withoutSession(settings) : inSession(source, settings),
                    thread,
                    listener);
        }

        /**
         * Creates an unconnected connection for a connection test. It borrows one of the remote's shared connections if
         * that is open with the same settings, but never opens or replaces one. With an exact client ID, the settings
         * must be those in use, if any.
         */
        public PublishingConnection tester(
                ConnectionSettings settings, ConnectionListener<PublishingConnection> listener) {
            BrokerSettings broker = settings.broker();
            if (broker.link().clientid() != null) {
                return publisher(settings, listener);
            }
            LoginLimit limit = loginLimit(broker);
            if (limit != null && onlyConnection(broker, limit.sourceSession()).isConnectedLike(settings)) {
                return onOnlyConnection(limit, settings, listener);
            }
            for (int index = 0; index < broker.connections(); index++) {
                SharedConnection open = shared.get(pooled(broker, index));
                if (open != null && open.isConnectedLike(settings)) {
                    return new SharedPublisher(open, settings, thread, listener);
                }
            }
            return dedicated(settings, listener);
        }
    }

    /**
     * Returns the index of the connection that a user gets in the remote's pool of {@code connections}; -1 if it does
     * not use the pool.
     */
    static int pooledIndex(ConnectionSettings settings) {
        int connections = settings.broker().connections();
        // Without an exact client ID, status messages keep a connection of their own for their will.
        boolean pooled = connections > 0
                && !settings.receiving()
                && settings.will() == null
                && !settings.options().has(ConnectionOptions.Feature.SHARE_CLIENT_ID);
        // The client IDs of a bridge differ in their last digit, which spreads them over the connections.
        return pooled ? Math.floorMod(settings.clientId().hashCode(), connections) : -1;
    }

    /** The settings with which a publisher opens the connection of a subscriber's session. */
    private static ConnectionSettings inSession(ConnectionSettings session, ConnectionSettings publisher) {
        return ConnectionSettings.ofReceiver(publisher.broker(), session.clientId(), session.sessionExpiry())
                .with(session.options()
                        .withMinBytesPerSecond(publisher.options().minBytesPerSecond()))
                .at(publisher.server());
    }

    /** The listener runs on an I/O thread whenever the last open connection to a broker is lost. It must not block. */
    public void addOutageListener(Consumer<BrokerSettings> listener) {
        outageListeners.add(listener);
    }

    private void reportOutage(BrokerSettings broker) {
        outageListeners.forEach(listener -> listener.accept(broker));
    }

    /** Returns the current warnings about a broker, most severe first. */
    public List<Warning> warnings(BrokerSettings broker) {
        BrokerWatch watch = watches.get(watchKey(broker));
        return watch == null ? List.of() : watch.warnings(broker);
    }

    /** Names each fallback server to which one of these brokers is connected, and the servers that have failed. */
    public List<String> fallbackNotices(List<BrokerSettings> brokers) {
        return brokers.stream()
                .flatMap(broker -> warnings(broker).stream())
                .filter(warning -> warning.is(WarningKind.FALLBACK_SERVER) || warning.is(WarningKind.SERVER_FAILED))
                .map(Warning::message)
                .toList();
    }

    /** The server that all connections to this broker use now: its primary, or a fallback. */
    public ServerAddress currentServer(BrokerSettings broker) {
        BrokerWatch watch = watches.get(watchKey(broker));
        return watch == null ? broker.broker() : watch.failover().server(broker);
    }

    /** Continues at the fallback server of an earlier process, unless this one is already connected to the broker. */
    public void restoreServer(BrokerSettings broker, ServerAddress fallback) {
        nextIoThread().watch(broker).failover().restore(fallback);
    }

    public ProbeDrops probeDrops(BrokerSettings broker) {
        return probeDrops.computeIfAbsent(watchKey(broker), any -> new ProbeDrops());
    }

    /**
     * Whether all users of the broker share one connection, because their separate connections displaced each other.
     */
    public boolean allowsOneConnection(BrokerSettings broker) {
        return loginLimit(broker) != null;
    }

    /** Applies the limit of one connection per account that an earlier process has found. Call it before connecting. */
    public void restoreConnectionLimit(BrokerSettings broker, String sourceClientId) {
        if (LoginLimit.mayApplyTo(broker) && broker.address() != null) {
            BrokerWatch watch = nextIoThread().watch(broker);
            watch.loginLimit()
                    .restore(watch.observing(
                            ConnectionSettings.ofReceiver(broker, sourceClientId, broker.sessionExpiry())));
        }
    }

    private static List<String> watchKey(BrokerSettings broker) {
        return List.of(broker.key(), broker.server());
    }

    /** Null unless the broker is known to allow only one connection. */
    private @Nullable LoginLimit loginLimit(BrokerSettings broker) {
        BrokerWatch watch = watches.get(watchKey(broker));
        return watch != null && watch.loginLimit().appliesTo(broker) ? watch.loginLimit() : null;
    }

    /** @param source null if no bridge subscribes at the broker */
    private SharedConnection onlyConnection(BrokerSettings broker, @Nullable ConnectionSettings source) {
        return source == null ? shared(List.of(broker.key())) : byClientId(broker, source.clientId());
    }

    private static SharedConnection withWill(SharedConnection connection, LoginLimit limit) {
        connection.execute(() -> connection.setWill(limit.will()));
        return connection;
    }

    /**
     * Sets the will of the connection that all users share if the broker has an exact client ID, or allows only one
     * connection.
     *
     * @param will null to remove it
     */
    public void setSharedWill(BrokerSettings broker, @Nullable Will will) {
        String exact = broker.link().clientid();
        if (exact != null) {
            SharedConnection connection = byClientId(broker, exact);
            connection.execute(() -> connection.setWill(will));
        } else if (LoginLimit.mayApplyTo(broker)) {
            LoginLimit limit = nextIoThread().watch(broker).loginLimit();
            limit.setWill(will);
            if (limit.isImposed()) {
                withWill(onlyConnection(broker, limit.sourceSession()), limit);
            }
        }
    }

    private SharedConnection byClientId(BrokerSettings broker, String clientId) {
        return shared(List.of(broker.server(), clientId));
    }

    private static List<Object> pooled(BrokerSettings broker, int index) {
        return List.of(broker.key(), index);
    }

    private SharedConnection shared(List<Object> key) {
        return shared.computeIfAbsent(key, any -> new SharedConnection(services, platform.nextIoThread()));
    }

    /** Waits for graceful disconnects, then ends the threads. Stop all sessions first. */
    @Override
    public void close() {
        platform.close();
    }
}
