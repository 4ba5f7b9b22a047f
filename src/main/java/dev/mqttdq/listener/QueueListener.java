package dev.mqttdq.listener;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.login.PasswordAuthenticator;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.NoSuchSslBundleException;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.SmartLifecycle;
import org.springframework.security.crypto.factory.PasswordEncoderFactories;

/**
 * The MQTT listener through which clients consume message queues, while the settings enable it. Clients that fail authentication, violate
 * the protocol or stop reading do not affect others, and use no more than {@link Limits} allow.
 *
 * <p>Changed users and rules apply to new connections immediately, and connections that are no longer authorized are closed. A changed port
 * or SSL bundle closes all connections and rebinds. A port that cannot be bound is a {@link #problem}, and is retried.
 *
 * <p>Threads: {@code queue-listener} opens and closes the port; each connection is confined to one {@code queue-listener-io-<i>}; {@code
 * queue-listener-login-<i>} check passwords. Thread-safe.
 */
public final class QueueListener implements SmartLifecycle {

    /** Stops after the queues have quiesced and before they close, so that the last acknowledgements are processed. */
    static final int PHASE = SmartLifecycle.DEFAULT_PHASE - 100;

    private static final Logger log = LoggerFactory.getLogger(QueueListener.class);
    private static final Duration STOP_LIMIT = Duration.ofSeconds(10);

    private final Supplier<Listener> settings;
    private final BooleanSupplier queuesOn;
    private final Environment environment;
    private final ListenerContext context;
    private final Map<String, TlsEngines> engines = new HashMap<>();
    /** The password for peers: shared only with them, and different in each process. */
    private final Secret ofInstances = new Secret(UUID.randomUUID().toString());

    private volatile Access access;
    private volatile @Nullable EventLoop loop;
    private volatile @Nullable String problem;
    private volatile boolean begun;
    private volatile @Nullable ListenerSocket socket;
    private @Nullable Future<?> retry;

    /** The listener's dependencies. What consumers publish goes to the local broker. */
    public record Environment(
            SslBundles bundles,
            MeterRegistry meters,
            LongSupplier nanoTime,
            Network network,
            Supplier<ConnectionSettings> local,
            Limits limits) {}

    /**
     * @param settings supplies the current settings; call {@link #refresh} after a change
     * @param queuesOn whether message queues are enabled, which {@code auto} follows; also needs a refresh after a change
     */
    public QueueListener(
            QueueSubscriptions subscriptions,
            Supplier<Listener> settings,
            BooleanSupplier queuesOn,
            Environment environment) {
        this.settings = settings;
        this.queuesOn = queuesOn;
        this.environment = environment;
        access = new Access(settings.get(), ofInstances);
        Limits limits = environment.limits();
        ListenerReports reports = new ListenerReports(environment.meters(), environment.nanoTime());
        context = new ListenerContext(
                subscriptions,
                () -> access,
                new PasswordAuthenticator(
                        "queue-listener-login",
                        PasswordEncoderFactories.createDelegatingPasswordEncoder(),
                        environment.nanoTime(),
                        limits.refusalDelay()),
                new ConcurrentHashMap<>(),
                new Admission(limits, reports, environment.meters()),
                new UnsentBytes(limits.allUnsentBytes()),
                reports,
                new OfflineSubscriptions(limits.connections(), environment.nanoTime()),
                new LocalPublisher(environment.network(), environment.local(), environment.nanoTime()),
                limits);
        Gauge.builder("mqtt_dq_listener_problem", this, listener -> listener.problem == null ? 0 : 1)
                .description("1 if the listener is enabled but cannot accept connections")
                .register(environment.meters());
    }

    /** The bound port; empty if the listener is closed. */
    public OptionalInt port() {
        ListenerSocket open = socket;
        return open == null ? OptionalInt.empty() : OptionalInt.of(open.port());
    }

    /** The endpoint for peers that know this instance by that host; null while the listener accepts no connections. */
    public @Nullable PeerListenerEndpoint entrance(String host) {
        ListenerSocket open = socket;
        return open == null
                ? null
                : new PeerListenerEndpoint(new ServerAddress(host, open.port()), open.certificates(), ofInstances);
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
     * Applies a change of the settings, or of whether message queues are enabled. Does not block: users and rules apply to new connections
     * immediately, and existing connections and the port are updated asynchronously.
     */
    public synchronized void refresh() {
        access = new Access(settings.get(), ofInstances);
        EventLoop running = loop;
        if (running != null) {
            running.execute(() -> follow(running));
        }
    }

    @Override
    public void start() {
        if (loop == null) {
            loop = new EventLoop("queue-listener", environment.nanoTime());
            refresh();
        }
    }

    private void follow(EventLoop running) {
        Listener wanted = settings.get();
        Switch enabled = wanted.enabled();
        boolean listen = enabled == Switch.ON || enabled == Switch.AUTO && queuesOn.getAsBoolean();
        if (socket != null && !(listen && socket.isFor(wanted))) {
            close(Disconnect.ADMINISTRATIVE_ACTION);
        }
        context.clients().values().forEach(ClientHandler::recheck);
        if (!listen) {
            problem = null;
        } else if (socket == null) {
            open(wanted, running);
        }
        begun = true;
    }

    private void open(Listener wanted, EventLoop running) {
        if (retry != null) {
            retry.cancel(false);
        }
        try {
            String bundle = wanted.sslBundle();
            TlsEngines tls = bundle == null
                    ? null
                    : engines.computeIfAbsent(bundle, name -> new TlsEngines(environment.bundles(), name));
            socket = new ListenerSocket(wanted, tls, context);
            problem = null;
            log.info("Queue listener: listening on port {}{}", wanted.port(), tls == null ? "" : " with TLS");
        } catch (IOException e) {
            cannotOpen(
                    "cannot listen on port " + wanted.port()
                            + (wanted.address() == null ? "" : " of " + wanted.address()) + ": " + reason(e),
                    running);
        } catch (NoSuchSslBundleException | IllegalStateException e) {
            // SSL bundles throw these if their files are invalid.
            cannotOpen("cannot use SSL bundle " + wanted.sslBundle() + ": " + reason(e), running);
        }
    }

    private void cannotOpen(String what, EventLoop running) {
        if (!what.equals(problem)) {
            log.error("Queue listener: {}; retrying every {} s", what, BackOff.STEADY.toSeconds());
        }
        problem = what;
        retry = running.schedule(BackOff.STEADY, () -> follow(running));
    }

    private static String reason(Exception failure) {
        Throwable cause = failure.getCause() == null ? failure : failure.getCause();
        return String.valueOf(cause.getMessage());
    }

    private void close(Disconnect reason) {
        ListenerSocket open = socket;
        if (open != null) {
            socket = null;
            open.close(reason);
            log.info("Queue listener: closed");
        }
    }

    @Override
    public void stop() {
        EventLoop running = loop;
        loop = null;
        if (running == null) {
            return;
        }
        try {
            if (!running.executeAndWait(() -> close(Disconnect.SERVER_SHUTTING_DOWN), STOP_LIMIT)) {
                log.warn("Queue listener: shutdown timed out after {} s", STOP_LIMIT.toSeconds());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            running.close();
            context.publisher().stop();
        }
    }

    @Override
    public boolean isRunning() {
        return loop != null;
    }

    @Override
    public int getPhase() {
        return PHASE;
    }
}
