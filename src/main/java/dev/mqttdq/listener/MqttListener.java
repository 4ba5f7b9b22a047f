package dev.mqttdq.listener;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.reload.ConfigurationListener;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Endpoint;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.validation.ListenerResources;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.listener.access.AccessControl;
import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.publish.Destination;
import dev.mqttdq.listener.publish.Routing;
import dev.mqttdq.listener.transport.ConnectionLimit;
import dev.mqttdq.listener.transport.TlsEngines;
import dev.mqttdq.login.PasswordFileUsers;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.mqtt.transport.Certificates;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import dev.mqttdq.response.ListenerView;
import dev.mqttdq.response.queue.ClientActivity;
import dev.mqttdq.startup.DataPath;
import dev.mqttdq.startup.Phases;
import dev.mqttdq.store.catalog.Catalog;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.Order;

/**
 * The MQTT listener through which clients publish and consume, while the settings enable it. Clients that fail
 * authentication, violate the protocol or stop reading do not affect others, and use no more than {@link Limits} allow.
 *
 * <p>Changed users and rules apply to new connections immediately, and connections that are no longer authorized are
 * closed. A changed port is bound before the reload is accepted. A port that cannot be bound at the start is a
 * {@link #problem}, and is retried.
 *
 * <p>Threads: {@code queue-listener} opens and closes the port; {@code queue-listener-io} owns all connections and
 * sessions; {@code queue-listener-sessions} writes the sessions' file; {@code queue-listener-login-<i>} check
 * passwords, and {@code queue-listener-tls} run handshakes. Thread-safe.
 */
public final class MqttListener
        implements SmartLifecycle, DataPath, ConfigurationListener, RuntimeWarnings, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(MqttListener.class);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    /** How long a shutdown waits for wills and QoS 0 messages to be stored. No client would send them again. */
    private static final Duration STORE_GRACE = Duration.ofSeconds(2);

    private static final Duration SAVE_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration STORE_POLL = Duration.ofMillis(10);
    private static final Duration CERTIFICATE_POLL = Duration.ofSeconds(2);

    private final EventLoopGroup ioThread;
    private final SerialLoop io;
    private final SerialLoop sessionWriter;
    private final Supplier<Listener> settings;
    private final BooleanSupplier needed;
    private final Environment environment;
    private final ListenerContext context;
    private final ListenerPorts ports;
    private final Function<Listener, List<Problem>> conflicts;
    /** The password for peers: shared only with them, and different in each process. */
    private final Secret peerPassword = new Secret(UUID.randomUUID().toString());

    private volatile AccessControl access;
    private volatile @Nullable SerialLoop loop;
    private volatile @Nullable String problem;
    private volatile boolean begun;
    private @Nullable Future<?> retry;
    private @Nullable SessionFile sessionFile;
    private boolean hasOpened;

    /** @param packetIdRange called once, before the first connection; may block */
    public record Environment(
            SslBundles bundles,
            MeterRegistry meters,
            LongSupplier nanoTime,
            Routing routing,
            IntSupplier packetIdRange,
            Limits limits,
            ConnectionLimit.Resources resources) {}

    /**
     * @param settings supplies the current settings; call {@link #refresh} after a change
     * @param needed whether a bridge or queue needs the listener, which decides with {@code enabled = auto} whether it
     *     opens; call {@link #refresh} after a change
     * @param conflicts returns a problem for each port that the listener must leave to the web server, which starts
     *     later
     */
    public MqttListener(
            QueueSubscriptions subscriptions,
            Supplier<Listener> settings,
            BooleanSupplier needed,
            Environment environment,
            Function<Listener, List<Problem>> conflicts) {
        this.conflicts = conflicts;
        this.settings = settings;
        this.needed = needed;
        this.environment = environment;
        access = new AccessControl(settings.get(), peerPassword);
        ioThread = new MultiThreadIoEventLoopGroup(
                1, new DefaultThreadFactory("queue-listener-io", true), NioIoHandler.newFactory());
        io = new SerialLoop(ioThread.next(), "queue", "listener", "io", environment.nanoTime(), Waiter.BLOCKING);
        sessionWriter = new SerialLoop("queue-listener-sessions", environment.nanoTime());
        context = ListenerWiring.createContext(
                subscriptions,
                () -> access,
                environment,
                io,
                new SplittableRandom(),
                MemoryBudget.OF_PROCESS.bufferBytes());
        ports = new ListenerPorts(context, ioThread, environment.bundles());
        Gauge.builder("mqtt_dq_listener_problem", this, listener -> listener.problem == null ? 0 : 1)
                .description("1 if the listener is enabled but cannot accept connections")
                .register(environment.meters());
    }

    /** Lets persistent sessions survive a restart. Call it before the start. */
    void storeSessionsIn(Catalog catalog) {
        sessionFile = new SessionFile(catalog);
    }

    /** The bound port; empty if the listener is closed. */
    public OptionalInt port() {
        Integer port = ports.state().port(any -> true);
        return port == null ? OptionalInt.empty() : OptionalInt.of(port);
    }

    /**
     * The address and credentials with which peers connect to this listener under the given host name; null while the
     * listener accepts no connections.
     */
    public @Nullable PeerListenerEndpoint endpoint(String host) {
        ListenerPorts.State state = ports.state();
        TlsEngines tls = state.tls();
        boolean usesTls = tls != null || settings.get().ssl().isEnabled();
        Integer port = state.port(endpoint -> endpoint.tls() == usesTls);
        if (port == null) {
            return null;
        }
        List<String> fingerprints = tls == null ? List.of() : tls.fingerprints();
        return new PeerListenerEndpoint(new ServerAddress(host, port), fingerprints, peerPassword);
    }

    Certificates.Served certificates() {
        TlsEngines tls = ports.state().tls();
        if (tls == null) {
            return Certificates.Served.NONE;
        }
        return tls.state(Instant.now(), context.expiring().warnings());
    }

    /**
     * The broker to which an end-to-end test of a bridge publishes its message. If the bridge's source is the listener,
     * these are the listener's own address and an internal account that can publish only to this bridge.
     *
     * @throws IllegalArgumentException if the source is the listener, and that is closed
     */
    public BrokerSettings sourceOf(BridgeSettings bridge) {
        if (!bridge.source().isListener()) {
            return bridge.source();
        }
        String address = settings.get().address();
        PeerListenerEndpoint own = endpoint(address == null || address.matches("[0.:]+") ? "localhost" : address);
        if (own == null) {
            throw new IllegalArgumentException(
                    "The listener is closed: " + problem().orElse("it is starting"));
        }
        return own.asBroker(new Destination(Destination.Kind.BRIDGE, bridge.name()).username());
    }

    /**
     * Describes the listener and its connections for the REST API. Blocks briefly.
     *
     * @param search a part of the user name or client ID of the connections to list
     */
    public ListenerView view(String search, int limit) {
        List<ListenerView.Connection> all = allConnections();
        Function<ListenerView.Connection, String> name =
                one -> new ClientName(one.username(), one.clientid()).toString();
        return new ListenerView(
                ports.state().port(any -> true),
                problem,
                all.size(),
                context.reports().refusedPublishes(),
                context.reports().lastRefusal(),
                all.stream()
                        .filter(one -> name.apply(one).contains(search))
                        .sorted(Comparator.comparing(name))
                        .limit(limit)
                        .toList(),
                ports.state().port(Endpoint::tls),
                context.reports().refusedLogins(),
                context.reports().recentRefusals().all());
    }

    private List<ListenerView.Connection> allConnections() {
        List<ListenerView.Connection> all = new ArrayList<>();
        CompletableFuture.runAsync(
                        () -> context.sessions().forEachConnection(client -> all.add(client.view())), ioThread)
                .join();
        return all;
    }

    /** Returns the client connections that match, leaving out those of peers. Blocks briefly. */
    public List<ListenerView.Connection> connections(Predicate<ListenerView.Connection> wanted) {
        return allConnections().stream()
                .filter(one -> !ClientName.isInstance(one.username()))
                .filter(wanted)
                .toList();
    }

    /** The latest connection and refusals of the client with this user name or client ID. */
    public ClientActivity activityOf(String name) {
        return context.reports().history().of(name, access.password(name) != null);
    }

    /** Closes a client's connection; false if it is not connected, or is a peer. Blocks briefly. */
    public boolean disconnect(@Nullable String username, String clientId) {
        ClientName name = new ClientName(username, clientId);
        return !name.isInstance()
                && CompletableFuture.supplyAsync(() -> context.sessions().disconnect(name), ioThread)
                        .join();
    }

    boolean hasFreeDescriptor() {
        return context.admission().hasFreeDescriptor();
    }

    @Override
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        problemWarning().ifPresent(warnings::add);
        context.connectionLimit().warning().ifPresent(warnings::add);
        activeFileUsers().ifPresent(users -> warnings.addAll(users.warnings()));
        warnings.addAll(context.storedSessions().warnings());
        return warnings;
    }

    @Override
    public boolean degradesStatus() {
        return problem != null
                || context.connectionLimit().warning().isPresent()
                || activeFileUsers().filter(PasswordFileUsers::locksOutMany).isPresent();
    }

    @Override
    public List<String> unappliedSettings() {
        List<String> unapplied = new ArrayList<>();
        problemWarning().ifPresent(unapplied::add);
        activeFileUsers()
                .filter(PasswordFileUsers::locksOutMany)
                .ifPresent(users -> unapplied.addAll(users.warnings()));
        return unapplied;
    }

    private Optional<String> problemWarning() {
        return problem().map(cause -> "listener: " + cause);
    }

    private Optional<PasswordFileUsers> activeFileUsers() {
        return Optional.ofNullable(access.fileUsers()).filter(users -> port().isPresent());
    }

    /** Whether the first attempt to apply the settings has finished, successfully or not. */
    public boolean hasBegun() {
        return begun;
    }

    /** Why the listener is closed although it is enabled; empty if there is no problem. */
    public Optional<String> problem() {
        return Optional.ofNullable(problem);
    }

    /**
     * Applies a change of the settings, or of whether message queues are enabled. Does not block: users and rules apply
     * to new connections immediately, and existing connections and the port are updated asynchronously.
     */
    public synchronized void refresh() {
        Listener wanted = settings.get();
        // If the settings name a new password file, keep the current access control until openPasswordFile has read
        // that file. Otherwise its users would be refused in the meantime.
        if (wanted.passwordFile() == null) {
            access = new AccessControl(wanted, peerPassword);
        } else if (wanted.passwordFile().equals(access.settings().passwordFile())) {
            access = new AccessControl(wanted, peerPassword, access.fileUsers());
        }
        SerialLoop running = loop;
        if (running != null) {
            running.execute(() -> applySettings(running));
        }
    }

    @Override
    public List<Problem> reserve(Configuration active, Configuration candidate) {
        Listener wanted = candidate.queues().listener();
        if (ListenerResources.opens(candidate) || listens(wanted)) {
            return reserve(active.queues().listener(), wanted);
        }
        return List.of();
    }

    List<Problem> reserve(Listener active, Listener wanted) {
        SerialLoop running = loop;
        if (running == null
                || (wanted.endpoints().equals(active.endpoints())
                        && wanted.ssl().equals(active.ssl()))) {
            return List.of();
        }
        List<Problem> conflicting = conflicts.apply(wanted);
        if (!conflicting.isEmpty()) {
            return conflicting;
        }
        Problem timeout = new Problem(Listener.KEY, null, "timed out opening its ports and certificate files");
        return CompletableFuture.supplyAsync(() -> ports.reserve(active, wanted), running::execute)
                .completeOnTimeout(List.of(timeout), STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
    }

    @Override
    public void configurationChanged(Configuration before, Configuration after, ConfigurationDiff diff) {
        refresh();
    }

    @Override
    public void release() {
        SerialLoop running = loop;
        if (running != null) {
            running.execute(() -> {
                ports.release();
                applySettings(running);
            });
        }
    }

    @Override
    public void start() {
        if (loop == null) {
            SerialLoop running = new SerialLoop("queue-listener", environment.nanoTime());
            loop = running;
            refresh();
            running.execute(() -> running.repeatFromNow(CERTIFICATE_POLL, ports::renewCertificates));
            running.execute(() -> running.repeatFromNow(PasswordFileUsers.POLL_INTERVAL, this::pollPasswordFile));
        }
    }

    private void pollPasswordFile() {
        PasswordFileUsers users = access.fileUsers();
        if (users != null && users.poll()) {
            context.refreshClients();
        }
    }

    private void openPasswordFile(Listener wanted) {
        Path file = wanted.passwordFile();
        Path open = access.fileUsers() == null ? null : access.settings().passwordFile();
        if (file == null || file.equals(open)) {
            return;
        }
        PasswordFileUsers users =
                new PasswordFileUsers(file, name -> settings.get().users().containsKey(name), environment.nanoTime());
        synchronized (this) {
            access = new AccessControl(wanted, peerPassword, users);
        }
        // The settings may have changed during the read.
        refresh();
    }

    private boolean listens(Listener wanted) {
        return wanted.enabled() == Switch.ON || (wanted.enabled() == Switch.AUTO && needed.getAsBoolean());
    }

    private void applySettings(SerialLoop running) {
        if (retry != null) {
            retry.cancel(false);
        }
        if (!isRunning()) {
            return;
        }
        Listener wanted = settings.get();
        openPasswordFile(wanted);
        context.refreshClients();
        boolean listen = listens(wanted);
        List<Problem> problems = listen ? open(wanted) : ports.apply(List.of(), wanted.ssl());
        if (problems.isEmpty()) {
            problem = null;
        } else {
            cannotOpen(problems.stream().map(Problem::allowed).collect(Collectors.joining("; ")), running);
        }
        context.routing()
                .reportPort(
                        listen && problems.isEmpty(),
                        wanted.enabled() == Switch.OFF ? "listener.enabled is false" : problem);
        begun = true;
    }

    private List<Problem> open(Listener wanted) {
        if (!hasOpened) {
            context.sessions().usePacketIdRange(environment.packetIdRange().getAsInt());
            restoreSessions();
            hasOpened = true;
        }
        List<Problem> problems = new ArrayList<>(conflicts.apply(wanted));
        List<Endpoint> free = wanted.endpoints().stream()
                .filter(endpoint ->
                        problems.stream().noneMatch(conflict -> conflict.key().equals(endpoint.key())))
                .toList();
        problems.addAll(ports.apply(free, wanted.ssl()));
        return problems;
    }

    /**
     * Reads the stored sessions, and hands them to the I/O thread. They are restored before the first client connects,
     * because that thread also accepts the connections.
     */
    private void restoreSessions() {
        SessionFile file = sessionFile;
        if (file == null) {
            return;
        }
        SessionFile.Content content = file.read(context.sessions().maxRestored());
        if (!content.sessions().isEmpty()) {
            log.info("Listener: restored {} sessions", content.sessions().size());
        }
        io.execute(() -> {
            context.storedSessions().open(file, content, sessionWriter::execute, context.sessions()::isConnected);
            context.sessions().restore(content.sessions(), context);
        });
    }

    private void cannotOpen(String what, SerialLoop running) {
        if (!what.equals(problem)) {
            log.error("Listener: {}; retrying every {} s", what, BackOff.STEADY.toSeconds());
        }
        problem = what;
        retry = running.schedule(BackOff.STEADY, () -> applySettings(running));
    }

    @Override
    @EventListener(ContextClosedEvent.class)
    @Order(Phases.Shutdown.CONSUMERS)
    public void stop() {
        SerialLoop running = loop;
        loop = null;
        if (running == null) {
            return;
        }
        try {
            if (!running.executeAndWait(() -> ports.close(Disconnect.SERVER_SHUTTING_DOWN), STOP_TIMEOUT)) {
                log.warn("Listener: shutdown timed out after {} s", STOP_TIMEOUT.toSeconds());
            }
            endSessions();
            saveSessions();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            running.close();
        }
    }

    /** Runs before any bridge or queue stops, so that they can still store the wills. */
    @EventListener(ContextClosedEvent.class)
    @Order(Phases.Shutdown.PUBLISHERS)
    void closePublishers() throws InterruptedException {
        if (isRunning()) {
            io.await(context.publishers().closeForShutdown(), STOP_TIMEOUT);
        }
    }

    private void saveSessions() throws InterruptedException {
        CompletableFuture<Void> saved = new CompletableFuture<>();
        io.execute(() -> {
            context.sessions().forgetExpiredSubscriptions();
            context.storedSessions().close().thenRun(() -> saved.complete(null));
        });
        if (!io.await(saved, SAVE_TIMEOUT)) {
            log.warn("Listener: stopping before the last changes of its sessions are stored; check the disk");
        }
    }

    /**
     * Publishes the wills that are still waiting for their Will Delay Interval, because they are not kept across a
     * restart. Then waits briefly for all published messages to be stored, and drops those that still wait.
     */
    private void endSessions() throws InterruptedException {
        CompletableFuture<Void> stored = new CompletableFuture<>();
        io.execute(() -> {
            context.sessions().all().forEach(Session::publishWill);
            io.pollUntil(
                    () -> stored.isDone() || context.budget().usedBytes() == 0,
                    STORE_POLL,
                    () -> stored.complete(null));
        });
        if (!io.await(stored, STORE_GRACE)) {
            stored.cancel(false);
            log.warn("Listener: stopping with published messages that are neither stored nor acknowledged");
        }
        io.executeAndWait(
                () -> {
                    context.sessions()
                            .all()
                            .forEach(session -> session.publishes().close());
                    context.routing().close();
                },
                STOP_TIMEOUT);
    }

    /**
     * Ends the listener's threads. They must outlive {@link #stop}, because bridges and queues submit tasks to them
     * until they have stopped too.
     */
    @Override
    public void close() {
        sessionWriter.close();
        ioThread.shutdownGracefully(0, STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    @Override
    public boolean isRunning() {
        return loop != null;
    }

    @Override
    public int getPhase() {
        return Phases.LISTENER;
    }
}
